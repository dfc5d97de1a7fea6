apiVersion: v2
name: mirrorpid
description: Merges and mirrors Apache Kafka clusters, and moves applications between them
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.30.0-0"

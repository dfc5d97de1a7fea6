apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mirrorpid
resources:
  - proxy.yaml
  - mirrors.yaml
images:
  - name: registry.example/mirrorpid
    newTag: 0.12.0

# For Prometheus, which must also find the pods that are not ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mirrorpid.name" . }}-admin
  labels: {{ include "mirrorpid.labels" . }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "mirrorpid.labels" . }}
  ports:
    - {name: admin, port: {{ include "mirrorpid.adminPort" . }}}
{{- with include "mirrorpid.ports" . | fromJsonArray }}
{{- $seen := list }}
{{- range . }}
{{- if has .port $seen }}
{{- fail (printf "port %v is advertised twice, but the Service has one address: give each node a port of its own" .port) }}
{{- end }}
{{- $seen = append $seen .port }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mirrorpid.serviceName" $ }}
  labels: {{ include "mirrorpid.labels" $ }}
  annotations: {{ toJson $.Values.service.annotations }}
spec:
  type: {{ $.Values.service.type }}
  {{- with $.Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- if and $.Values.networkPolicy.enabled (eq $.Values.service.type "LoadBalancer") }}
  # Otherwise the network policy would see a node's address instead of the client's.
  externalTrafficPolicy: Local
  {{- end }}
  {{- end }}
  selector: {{ include "mirrorpid.labels" $ }}
  ports:
    {{- range . }}
    - {name: kafka-{{ .port }}, port: {{ .port }}, targetPort: {{ .target }}}
    {{- end }}
{{- end }}

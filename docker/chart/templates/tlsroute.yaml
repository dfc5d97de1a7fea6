{{- with (.Values.tlsRoute).parentRefs }}
{{- $ports := include "mirrorpid.sharedPorts" $ | fromJsonArray }}
{{- if ne (len $ports) 1 }}
{{- fail "tlsRoute needs sources with {node} in nodes.advertise, which all have one `listen` and advertise one port" }}
{{- end }}
{{- $parents := . }}
{{- /* Gateway API 1.5 allows 16 hostnames in a route. */}}
{{- range $index, $names := chunk 16 (or $.Values.tlsRoute.hostnames (include "mirrorpid.hostnames" $ | fromJsonArray)) }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  name: {{ include "mirrorpid.name" $ }}{{ if $index }}.{{ add1 $index }}{{ end }}
  labels: {{ include "mirrorpid.labels" $ }}
spec:
  parentRefs: {{ toJson $parents }}
  hostnames: {{ toJson $names }}
  rules:
    - backendRefs:
        - {name: {{ include "mirrorpid.serviceName" $ }}, port: {{ (first $ports).port }}}
{{- end }}
{{- end }}

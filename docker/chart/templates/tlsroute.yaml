{{- with (.Values.tlsRoute).parentRefs }}
{{- $ports := include "mirrorpid.sharedPorts" $ | fromJsonArray }}
{{- if ne (len $ports) 1 }}
{{- fail "tlsRoute needs sources with {node} in nodes.advertise, which all have one `listen` and advertise one port" }}
{{- end }}
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  name: {{ include "mirrorpid.name" $ }}
  labels: {{ include "mirrorpid.labels" $ }}
spec:
  parentRefs: {{ toJson . }}
  hostnames: {{ with $.Values.tlsRoute.hostnames }}{{ toJson . }}{{ else }}{{ include "mirrorpid.hostnames" $ }}{{ end }}
  rules:
    - backendRefs:
        - {name: {{ include "mirrorpid.serviceName" $ }}, port: {{ (first $ports).port }}}
{{- end }}

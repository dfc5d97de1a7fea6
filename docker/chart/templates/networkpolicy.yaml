{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- $isExposed := eq $.Values.service.type "LoadBalancer" }}
{{- $ranges := $isExposed | ternary $.Values.service.loadBalancerSourceRanges list }}
{{- if and $.Values.config.sources (not .clientNamespaces) (not $isExposed) }}
{{- fail "networkPolicy.clientNamespaces is empty, so no client could connect: name the clients' namespaces" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "mirrorpid.name" $ }}
  labels: {{ include "mirrorpid.labels" $ }}
spec:
  podSelector:
    matchLabels: {{ include "mirrorpid.labels" $ }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- if $.Values.config.sources }}
    - ports:
        {{- range include "mirrorpid.ports" $ | fromJsonArray }}
        - {port: {{ .target }}}
        {{- end }}
      {{- /* A rule without `from` admits everybody, as a load balancer without source ranges does. */}}
      {{- if or $ranges (not $isExposed) }}
      from:
        {{- range .clientNamespaces }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
        {{- end }}
        {{- range $ranges }}
        - ipBlock: {cidr: {{ trim . | quote }}}
        {{- end }}
      {{- end }}
    {{- end }}
    {{- with .monitoringNamespaces }}
    - from:
        {{- range . }}
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}}
        {{- end }}
      ports:
        - {port: {{ include "mirrorpid.adminPort" $ }}}
    {{- end }}
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
        # OpenShift's DNS pods listen on 5353, and a policy sees the pod's port.
        - {port: 5353, protocol: UDP}
        - {port: 5353, protocol: TCP}
        {{- range include "mirrorpid.egressPorts" $ | fromJsonArray }}
        - {port: {{ . }}}
        {{- end }}
{{- end }}
{{- end }}

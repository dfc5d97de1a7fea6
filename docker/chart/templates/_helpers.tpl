{{- define "mirrorpid.name" -}}
{{ hasPrefix "mirrorpid" .Release.Name | ternary .Release.Name (print "mirrorpid-" .Release.Name) | trunc 57 | trimSuffix "-" }}
{{- end }}

{{- define "mirrorpid.serviceName" -}}
{{ .Values.service.name | default (include "mirrorpid.name" .) }}
{{- end }}

{{- define "mirrorpid.serviceAccountName" -}}
{{ .Values.serviceAccount.name | default (.Values.serviceAccount.create | ternary (include "mirrorpid.name" .) "default") }}
{{- end }}

{{- define "mirrorpid.labels" -}}
{app.kubernetes.io/name: mirrorpid, app.kubernetes.io/component: {{ .Release.Name | quote }}}
{{- end }}

{{- define "mirrorpid.config" -}}
{{- $config := merge (deepCopy .Values.config) (dict "version" 1 "admin" (dict "listen" "0.0.0.0:9464") "log" (dict "format" "json")) }}
{{- /* Helm reads an unquoted `off` as false. */}}
{{- if and (kindIs "bool" $config.state) (not $config.state) }}{{ $_ := set $config "state" "off" }}{{ end }}
{{- range $config.sources }}
{{- if not (or .nodes.map .nodes.advertise) }}
{{- if eq $.Values.service.type "LoadBalancer" }}
{{- fail (printf "source %s needs nodes.advertise: the name under which clients reach the load balancer" .name) }}
{{- end }}
{{- $_ := set .nodes "advertise" (printf "%s.%s.svc" (include "mirrorpid.serviceName" $) $.Release.Namespace) }}
{{- end }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{- define "mirrorpid.adminPort" -}}
{{ (include "mirrorpid.config" . | fromYaml).admin.listen | splitList ":" | last }}
{{- end }}

{{/* A JSON list of {port, target}: where clients connect, and where the pod listens. */}}
{{- define "mirrorpid.ports" -}}
{{- $ports := list }}
{{- range .Values.config.sources }}
{{- $listen := splitList ":" .listen | last | int }}
{{- $ports = append $ports (dict "port" $listen "target" $listen) }}
{{- $first := int .nodes.first_port }}
{{- range until (.nodes.map | empty | ternary (.nodes.count | default 100) 0 | int) }}
{{- $ports = append $ports (dict "port" (add $first .) "target" (add $first .)) }}
{{- end }}
{{- range .nodes.map }}
{{- $node := kindIs "string" . | ternary (dict "advertise" .) . }}
{{- $port := splitList ":" $node.advertise | last | int }}
{{- $ports = append $ports (dict "port" $port "target" ($node.listen_port | default $port | int)) }}
{{- end }}
{{- end }}
{{- toJson $ports }}
{{- end }}

{{/* A JSON list of the bootstrap servers' ports, and of networkPolicy.egressPorts. */}}
{{- define "mirrorpid.egressPorts" -}}
{{- $clusters := list .Values.config.destination ((.Values.config.switch).peer) }}
{{- range .Values.config.mirrors }}{{ $clusters = append $clusters .source }}{{ end }}
{{- range .Values.config.merges }}{{ $clusters = concat $clusters (list .source .listener) }}{{ end }}
{{- $ports := list }}
{{- range compact $clusters }}
{{- range join "," .bootstrap_servers | splitList "," }}
{{- $port := splitList ":" . | last | trim | int }}
{{- if not (or $port $.Values.networkPolicy.egressPorts) }}
{{- fail (printf "the port of %s is unknown: list it in networkPolicy.egressPorts" .) }}
{{- end }}
{{- $ports = append $ports $port }}
{{- end }}
{{- end }}
{{- range .Values.networkPolicy.egressPorts }}{{ $ports = append $ports (int .) }}{{ end }}
{{- $ports | compact | uniq | toJson }}
{{- end }}

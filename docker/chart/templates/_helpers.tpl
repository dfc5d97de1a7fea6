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

{{/* Of a source: not empty if it is routed by name, so that its bootstrap server and all its nodes have one port. */}}
{{- define "mirrorpid.isRoutedByName" -}}
{{ if contains "{node}" (.nodes.advertise | default "") }}true{{ end }}
{{- end }}

{{/* Of a source that is routed by name: the port to which its clients connect. */}}
{{- define "mirrorpid.advertisedPort" -}}
{{- if regexMatch `:\$\{[^}]*\}$` .nodes.advertise }}
{{- fail (printf "the port of source %s is unknown: write it as a number in nodes.advertise" .name) }}
{{- end }}
{{- regexFind ":[0-9]+$" .nodes.advertise | default .listen | splitList ":" | last }}
{{- end }}

{{/* The entries of mirrorpid.ports for the sources that are routed by name, each only once. */}}
{{- define "mirrorpid.sharedPorts" -}}
{{- $ports := list }}
{{- range .Values.config.sources }}
{{- if include "mirrorpid.isRoutedByName" . }}
{{- $port := include "mirrorpid.advertisedPort" . | int }}
{{- $ports = append $ports (dict "port" $port "target" (splitList ":" .listen | last | int)) }}
{{- end }}
{{- end }}
{{- $ports | uniq | toJson }}
{{- end }}

{{/* A JSON list of the names of those sources. A route's wildcard stands for whole labels, up to that with {node}. */}}
{{- define "mirrorpid.hostnames" -}}
{{- $names := list }}
{{- range .Values.config.sources }}
{{- if include "mirrorpid.isRoutedByName" . }}
{{- $host := regexReplaceAll ":[0-9]+$" .nodes.advertise "" }}
{{- $names = append $names (regexReplaceAll `^.*\{node\}[^.]*` $host "*" | lower) }}
{{- range join "," .tls.server_names | splitList "," }}{{ $names = append $names (trim . | lower) }}{{ end }}
{{- end }}
{{- end }}
{{- range $names }}
{{- if not (regexMatch `^(\*\.)?[a-z0-9.-]+$` .) }}
{{- fail (printf "a route cannot have the name %s: list the names in tlsRoute.hostnames" .) }}
{{- end }}
{{- end }}
{{- /* A wildcard also covers names with several more labels, and other wildcards. */}}
{{- $all := dict }}
{{- range $names }}{{ $_ := set $all . true }}{{ end }}
{{- $needed := dict }}
{{- range $name := keys $all }}
{{- $_ := set $needed $name true }}
{{- $labels := splitList "." $name }}
{{- range untilStep 1 (len $labels) 1 }}
{{- $wildcard := slice $labels . | join "." | print "*." }}
{{- if and (ne $wildcard $name) (hasKey $all $wildcard) }}{{ $_ := unset $needed $name }}{{ end }}
{{- end }}
{{- end }}
{{- keys $needed | sortAlpha | toJson }}
{{- end }}

{{/* A JSON list of {port, target}: where clients connect, and where the pod listens. */}}
{{- define "mirrorpid.ports" -}}
{{- $ports := include "mirrorpid.sharedPorts" . | fromJsonArray }}
{{- range .Values.config.sources }}
{{- if include "mirrorpid.isRoutedByName" . }}{{ continue }}{{ end }}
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

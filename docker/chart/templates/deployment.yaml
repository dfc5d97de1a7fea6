apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "mirrorpid.name" . }}
  labels: {{ include "mirrorpid.labels" . }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: {{ include "mirrorpid.labels" . }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels: {{ merge (include "mirrorpid.labels" . | fromYaml) .Values.podLabels | toJson }}
      annotations:
        {{- with omit (.Values.podAnnotations | default dict) "mirrorpid.yaml" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        # The file is part of the pod, so the old pods keep theirs if the new ones refuse a change. An upgrade would
        # overwrite or delete a ConfigMap that they still need.
        mirrorpid.yaml: |
          {{- include "mirrorpid.config" . | nindent 10 }}
    spec:
      serviceAccountName: {{ include "mirrorpid.serviceAccountName" . }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{ toJson . }}
      {{- end }}
      {{- with .Values.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "mirrorpid.labels" $ }}
        {{- end }}
      containers:
        - name: mirrorpid
          image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          {{- with .Values.env }}
          env:
            {{- range $name, $value := . }}
            - {name: {{ quote $name }}, value: {{ quote $value }}}
            {{- end }}
          {{- end }}
          {{- with .Values.secrets.env }}
          envFrom:
            {{- range . }}
            - secretRef: {name: {{ quote . }}, optional: true}
            {{- end }}
          {{- end }}
          ports:
            - {name: admin, containerPort: {{ include "mirrorpid.adminPort" . }}}
            {{- $shared := list }}
            {{- range include "mirrorpid.sharedPorts" . | fromJsonArray }}{{ $shared = append $shared .target }}{{ end }}
            {{- range uniq $shared }}
            - {name: kafka-{{ . }}, containerPort: {{ . }}}
            {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 1
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if .Values.config.sources }}
          lifecycle:
            # The pod keeps serving until every node has removed it from the Service.
            preStop:
              sleep: {seconds: 5}
          {{- end }}
          # `kubectl describe pod` then shows why the program has exited.
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/mirrorpid, readOnly: true}
            {{- range $index, $name := .Values.secrets.files }}
            - {name: secret-{{ $index }}, mountPath: {{ print "/etc/mirrorpid-secrets/" $name | quote }}, readOnly: true}
            {{- end }}
      volumes:
        - name: config
          downwardAPI:
            items:
              - path: mirrorpid.yaml
                fieldRef: {fieldPath: "metadata.annotations['mirrorpid.yaml']"}
        {{- range $index, $name := .Values.secrets.files }}
        - name: secret-{{ $index }}
          secret: {secretName: {{ quote $name }}, defaultMode: 0440}
        {{- end }}

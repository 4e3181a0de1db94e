{{- $plugin := "barman-cloud.cloudnative-pg.io" }}
{{- if not .Values.backup.store }}
{{- fail (print "backup.store: say where the backups go, as in docs/operate/kubernetes.md. For a database that you can "
    "afford to lose, set backup.store: none") }}
{{- end }}
{{- $hasStore := kindIs "map" .Values.backup.store }}
{{- if and .Values.restore.from (not $hasStore) }}
{{- fail "restore.from: set backup.store to the store that has the backups of that database" }}
{{- end }}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: {{ .Release.Name }}
  annotations:
    # `helm uninstall` must not delete the money of all players.
    helm.sh/resource-policy: keep
spec:
  imageName: {{ .Values.image }}
  instances: {{ .Values.instances }}
  primaryUpdateMethod: switchover
  {{- range $name := list "imagePullPolicy" "imagePullSecrets" "priorityClassName" "topologySpreadConstraints" }}
  {{- with get $.Values $name }}
  {{ $name }}: {{ toJson . }}
  {{- end }}
  {{- end }}
  {{- $affinity := dict "podAntiAffinityType" "required" }}
  {{- range $name, $value := pick .Values "nodeSelector" "tolerations" }}
  {{- if $value }}{{ $_ := set $affinity $name $value }}{{ end }}
  {{- end }}
  affinity: {{- mergeOverwrite $affinity (.Values.affinity | default dict) | toYaml | nindent 4 }}
  {{- if or .Values.podLabels .Values.podAnnotations }}
  inheritedMetadata:
    labels: {{ .Values.podLabels | default dict | toJson }}
    annotations: {{ .Values.podAnnotations | default dict | toJson }}
  {{- end }}
  {{- with .Values.serviceAccountAnnotations }}
  serviceAccountTemplate: {metadata: {annotations: {{ toJson . }}}}
  {{- end }}
  storage:
    size: {{ .Values.storage.size }}
    {{- with .Values.storage.class }}
    storageClass: {{ . }}
    {{- end }}
  resources: {{- toYaml .Values.resources | nindent 4 }}
  postgresql:
    parameters: {{- toYaml .Values.parameters | nindent 6 }}
    {{- if gt (int .Values.instances) 1 }}
    # A commit is acknowledged when two servers have it, and only a server that has all of them can take over.
    synchronous: {method: any, number: 1, dataDurability: required, failoverQuorum: true}
    {{- end }}
  bootstrap:
    {{- if .Values.restore.from }}
    recovery:
      source: original
      database: razz
      owner: owner
      {{- with .Values.restore.time }}
      recoveryTarget: {targetTime: {{ . | quote }}}
      {{- end }}
  externalClusters:
    - name: original
      plugin:
        name: {{ $plugin }}
        parameters: {barmanObjectName: {{ .Release.Name }}, serverName: {{ .Values.restore.from }}}
    {{- else }}
    initdb:
      database: razz
      owner: owner
      # The same roles as in ../../../roles.sql.
      postInitSQL:
        - ALTER ROLE owner CREATEROLE
        - CREATE ROLE razz_dealer NOLOGIN
        - CREATE ROLE razz_cashier NOLOGIN
    {{- end }}
  managed:
    roles:
      - name: dealer
        login: true
        inRoles: [razz_dealer, razz_cashier]
        passwordSecret: {name: {{ .Values.login }}}
  {{- if $hasStore }}
  plugins:
    - name: {{ $plugin }}
      isWALArchiver: true
      parameters: {barmanObjectName: {{ .Release.Name }}}
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata:
  name: {{ .Release.Name }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  configuration: {{- toYaml .Values.backup.store | nindent 4 }}
  retentionPolicy: {{ .Values.backup.retention }}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata:
  name: {{ .Release.Name }}
spec:
  cluster: {name: {{ .Release.Name }}}
  schedule: {{ .Values.backup.schedule | quote }}
  immediate: true
  backupOwnerReference: self
  method: plugin
  pluginConfiguration: {name: {{ $plugin }}}
  {{- end }}
{{- if .Values.monitoring.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  {{- with .Values.monitoring.labels }}
  labels: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    matchLabels: {cnpg.io/cluster: {{ .Release.Name }}}
  podMetricsEndpoints:
    - port: metrics
{{- end }}

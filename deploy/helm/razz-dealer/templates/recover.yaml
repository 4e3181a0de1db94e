{{- /* After a restore, this job stops play and voids the open hands: after the migration, and before any dealer. */}}
{{- $args := list }}
{{- with .Values.stopPlay }}
{{- $args = list "--stop-play" "--request-id" . }}
{{- end }}
{{- with .Values.voidDealtBefore }}
{{- if (mustToDate "2006-01-02T15:04:05Z07:00" .).After now }}
{{- fail "voidDealtBefore: the time is in the future, so a later upgrade would void live hands. Use the current time" }}
{{- end }}
{{- $args = concat $args (list "--void-dealt-before" .) }}
{{- end }}
{{- if $args }}
{{- $pod := dict "root" . "component" "migrate" "login" .Values.database.login "asDealer" true }}
{{- $annotations := dict "helm.sh/hook" "pre-install,pre-upgrade" "helm.sh/hook-weight" "1"
    "helm.sh/hook-delete-policy" "before-hook-creation" }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "razz.name" . }}-recover
  {{- include "razz.metadata" (list . nil $annotations) | nindent 2 }}
spec:
  backoffLimit: 3
  # The job stays for a day, because its log lists the voided hands.
  ttlSecondsAfterFinished: 86400
  template:
    metadata: {{- include "razz.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "razz.podSpec" $pod | nindent 6 }}
      restartPolicy: Never
      {{- with .Values.extraInitContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: recover
          {{- include "razz.container" $pod | nindent 10 }}
          args: {{ prepend $args "recover" | toJson }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            {{- include "razz.env" $pod | nindent 12 }}
            - name: RAZZ_KEYS
              valueFrom: {secretKeyRef: {name: {{ .Values.keys }}, key: razz.key}}
            {{- range $name, $value := .Values.settings }}
            {{- if hasPrefix "RAZZ_DATABASE_" $name }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
            {{- end }}
          {{- with include "razz.volumeMounts" $pod | trim }}
          volumeMounts: {{- nindent 12 . }}
          {{- end }}
      {{- with include "razz.volumes" $pod | trim }}
      volumes: {{- nindent 8 . }}
      {{- end }}
{{- end }}

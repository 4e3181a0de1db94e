{{- if (.Values.audit).enabled }}
{{- $audit := .Values.audit }}
{{- $claim := required "audit.volumeClaim: name a PersistentVolumeClaim for the state file" $audit.volumeClaim }}
{{- /* The alerts look for names that begin with `razz`. The name of a CronJob has at most 52 characters. */}}
{{- $prefix := hasPrefix "razz" .Release.Name | ternary .Release.Name (print "razz-" .Release.Name) }}
{{- if gt (len $prefix) 38 }}
{{- fail (printf "audit: %s is too long for the name of a CronJob. It can have 38 characters" $prefix) }}
{{- end }}
{{- /* With --reuse-values, the settings can be absent. */}}
{{- $nightly := $audit.nightly | default "0 2 * * *" }}
{{- $monthly := $audit.monthly | default "0 4 1 * *" }}
{{- range $job, $schedule := dict "first" $monthly "monthly" $monthly "nightly" $nightly }}
{{- with $ }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $prefix }}-audit-{{ $job }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  {{- if eq $job "first" }}
  # Only for `kubectl create job --from`. Without a state file, it accepts whatever history the database has.
  suspend: true
  {{- end }}
  schedule: {{ quote $schedule }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  failedJobsHistoryLimit: 7
  jobTemplate:
    spec:
      backoffLimit: 0
      # A run that hangs must fail before the next night.
      activeDeadlineSeconds: 72000
      template:
        metadata:
          labels:
            {{- include "labels" . | nindent 12 }}
            app.kubernetes.io/component: audit
        spec:
          {{- with .Values.image.pullSecrets }}
          imagePullSecrets: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "podSecurity" . | nindent 12 }}
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
          automountServiceAccountToken: false
          enableServiceLinks: false
          restartPolicy: Never
          {{- if eq $job "monthly" }}
          # The copy fails if the file is gone, where --full would start anew. The image has no `test`.
          initContainers:
            - name: state-exists
              image: {{ include "image" . }}
              command: [/usr/local/bin/install, --mode=600, /state/audit.state, /state/before-monthly.state]
              securityContext: {{- include "containerSecurity" . | nindent 16 }}
              resources: {{- toYaml .Values.resources | nindent 16 }}
              volumeMounts:
                - {name: state, mountPath: /state}
          {{- end }}
          containers:
            - name: audit
              image: {{ include "image" . }}
              args: [reconcile, --check-decks, --state, /state/audit.state{{ if ne $job "nightly" }}, --full{{ end }}]
              env:
                {{- include "database" (dict "name" "RAZZ_DATABASE" "database" .Values.database
                    "login" ($audit.login | default .Values.database.login)) | nindent 16 }}
                - name: RAZZ_KEYS
                  valueFrom: {secretKeyRef: {name: {{ .Values.keys }}, key: razz.key}}
                {{- range $name, $value := .Values.settings }}
                {{- if hasPrefix "RAZZ_DATABASE_" $name }}
                - {name: {{ $name }}, value: {{ quote $value }}}
                {{- end }}
                {{- end }}
              securityContext: {{- include "containerSecurity" . | nindent 16 }}
              resources: {{- toYaml .Values.resources | nindent 16 }}
              volumeMounts:
                - {name: database, mountPath: /database, readOnly: true}
                - {name: state, mountPath: /state}
          volumes:
            - name: database
              secret: {secretName: {{ .Values.database.ca }}, items: [{key: ca.crt, path: ca.crt}]}
            - name: state
              persistentVolumeClaim: {claimName: {{ quote $claim }}}
          {{- with .Values.nodeSelector }}
          nodeSelector: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.tolerations }}
          tolerations: {{- toYaml . | nindent 12 }}
          {{- end }}
{{- end }}
{{- end }}
{{- end }}

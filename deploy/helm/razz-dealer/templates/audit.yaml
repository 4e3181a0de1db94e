{{- $fullname := include "razz.name" . }}
{{- if (.Values.audit).enabled }}
{{- $audit := .Values.audit }}
{{- $claim := required "audit.volumeClaim: name a PersistentVolumeClaim for the state file" $audit.volumeClaim }}
{{- /* The alerts look for names that begin with `razz`. The name of a CronJob has at most 52 characters. */}}
{{- $prefix := hasPrefix "razz" $fullname | ternary $fullname (print "razz-" $fullname) }}
{{- if gt (len $prefix) 38 }}
{{- fail (printf "audit: %s is too long for the name of a CronJob. It can have 38 characters" $prefix) }}
{{- end }}
{{- $nightly := $audit.nightly | default "0 2 * * *" }}
{{- $monthly := $audit.monthly | default "0 4 1 * *" }}
{{- $pod := dict "root" . "component" "audit" "login" ($audit.login | default .Values.database.login) }}
{{- range $job, $schedule := dict "first" $monthly "monthly" $monthly "nightly" $nightly }}
{{- with $ }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $prefix }}-audit-{{ $job }}
  {{- include "razz.metadata" (list . nil nil) | nindent 2 }}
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
    metadata: {{- include "razz.metadata" (list . nil nil) | nindent 6 }}
    spec:
      backoffLimit: 0
      # A run that hangs must fail before the next one: after 20 hours, or after 27 days if it checks everything.
      activeDeadlineSeconds: {{ eq $job "nightly" | ternary "72000" "2332800" }}
      template:
        metadata: {{- include "razz.podMetadata" $pod | nindent 10 }}
        spec:
          {{- include "razz.podSpec" $pod | nindent 10 }}
          restartPolicy: Never
          {{- if or (eq $job "monthly") .Values.extraInitContainers }}
          initContainers:
            {{- with .Values.extraInitContainers }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- if eq $job "monthly" }}
            # The copy fails if the file is gone, where --full would start anew. The image has no `test`.
            - name: state-exists
              {{- include "razz.container" $pod | nindent 14 }}
              command: [/usr/local/bin/install, --mode=600, /state/audit.state, /state/before-monthly.state]
              volumeMounts:
                - {name: state, mountPath: /state}
            {{- end }}
          {{- end }}
          containers:
            - name: audit
              {{- include "razz.container" $pod | nindent 14 }}
              args: [reconcile, --check-decks, --state, /state/audit.state{{ if ne $job "nightly" }}, --full{{ end }}]
              {{- with .Values.extraEnvFrom }}
              envFrom: {{- toYaml . | nindent 16 }}
              {{- end }}
              env:
                {{- include "razz.env" $pod | nindent 16 }}
                - name: RAZZ_KEYS
                  valueFrom: {secretKeyRef: {name: {{ .Values.keys }}, key: razz.key}}
                - name: RAZZ_REQUIRE_ALL_DECKS
                  value: {{ eq (toString $audit.requireAllDecks) "false" | ternary "0" "1" | quote }}
                {{- if ne $job "first" }}
                - {name: RAZZ_FAIL_ON_WARNINGS, value: "1"}
                {{- end }}
                {{- range $name, $value := .Values.settings }}
                {{- if hasPrefix "RAZZ_DATABASE_" $name }}
                - {name: {{ $name }}, value: {{ quote $value }}}
                {{- end }}
                {{- end }}
              volumeMounts:
                {{- include "razz.volumeMounts" $pod | trim | nindent 16 }}
                - {name: state, mountPath: /state}
          volumes:
            {{- include "razz.volumes" $pod | trim | nindent 12 }}
            - name: state
              persistentVolumeClaim: {claimName: {{ quote $claim }}}
{{- end }}
{{- end }}
{{- end }}

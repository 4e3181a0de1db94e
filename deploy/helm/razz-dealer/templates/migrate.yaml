{{- /* One job updates the schema before the new dealers start. Another shuts the old ones out when they are gone. */}}
{{- $hooks := dict "migrate" "pre-install,pre-upgrade" }}
{{- if ne (toString .Values.finishUpgrade) "false" }}
{{- $_ := set $hooks "finish" "post-upgrade" }}
{{- end }}
{{- /* The stop needs a finished upgrade. But a stopPlay that stays in the values must not finish a later rolling
upgrade while its old dealers still serve. */}}
{{- $finishFirst := and .Values.stopPlay (not .Values.replicas) (hasKey $hooks "finish") }}
{{- $pod := dict "root" . "component" "migrate" "login" .Values.database.ownerLogin }}
{{- range $job, $hook := $hooks }}
{{- with $ }}
{{- $annotations := dict "helm.sh/hook" $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "razz.name" . }}-{{ $job }}
  {{- include "razz.metadata" (list . nil $annotations) | nindent 2 }}
spec:
  backoffLimit: 5
  {{- if eq $job "finish" }}
  # Helm leaves the job running when it times out. It must not finish an abandoned upgrade days later.
  activeDeadlineSeconds: {{ add ((.Values.migrate).waitSeconds | default 900) (include "razz.gracePeriod" .) }}
  {{- end }}
  template:
    metadata: {{- include "razz.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "razz.podSpec" $pod | nindent 6 }}
      restartPolicy: Never
      {{- with .Values.extraInitContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: migrate
          {{- include "razz.container" $pod | nindent 10 }}
          args: [migrate{{ if or $finishFirst (eq $job "finish") }}, --finish{{ end }}]
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            {{- include "razz.env" $pod | nindent 12 }}
            {{- if eq $job "finish" }}
            # `helm --wait` does not wait for terminating pods. The grace period also covers those that the database
            # cannot see. This is a variable because the image of an earlier release would refuse the option.
            - name: RAZZ_WAIT_FOR_OLD_DEALERS
              value: {{ add (include "razz.gracePeriod" .) (.Values.minReadySeconds | default 0) 5 | quote }}
            {{- end }}
          {{- with include "razz.volumeMounts" $pod | trim }}
          volumeMounts: {{- nindent 12 . }}
          {{- end }}
      {{- with include "razz.volumes" $pod | trim }}
      volumes: {{- nindent 8 . }}
      {{- end }}
{{- end }}
{{- end }}

{{- /* One job updates the schema before the new dealers start. Another shuts the old ones out when they are gone. */}}
{{- $hooks := dict "migrate" "pre-install,pre-upgrade" }}
{{- if ne (toString .Values.finishUpgrade) "false" }}
{{- $_ := set $hooks "finish" "post-upgrade" }}
{{- end }}
{{- /* `--reuse-values` brings the empty defaults of these values from an older chart. */}}
{{- range $name := list "voidDealtBefore" "stopPlay" "restoreTokenKeys" }}
{{- if get $.Values $name }}
{{- fail (print $name ": this value no longer exists. Remove it, or set it to \"\". A restore now uses hold=true "
    "and `razz-dealer recover --resume`: see docs/operate/kubernetes.md#restore") }}
{{- end }}
{{- end }}
{{- /* After a restore, a job holds the room. The upgrade is finished first, because the backup may be old. */}}
{{- if .Values.hold }}
{{- if .Values.replicas }}
{{- fail (print "hold: it needs replicas=0, because it would stop a room that is serving. If the restored database is "
    "already held, set hold=false to start the dealers. See docs/operate/kubernetes.md#restore") }}
{{- end }}
{{- $hooks = dict "migrate" $hooks.migrate "hold" $hooks.migrate }}
{{- end }}
{{- range $job, $hook := $hooks }}
{{- with $ }}
{{- $isHold := eq $job "hold" }}
{{- $login := $isHold | ternary .Values.database.login .Values.database.ownerLogin }}
{{- $pod := dict "root" . "component" "migrate" "login" $login "asDealer" $isHold }}
{{- $annotations := dict "helm.sh/hook" $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- if $isHold }}
{{- $_ := set $annotations "helm.sh/hook-weight" "1" }}
{{- end }}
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
          {{- if $isHold }}
          args: [recover, --hold]
          {{- else }}
          args: [migrate{{ if or .Values.hold (eq $job "finish") }}, --finish{{ end }}]
          {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            {{- include "razz.env" $pod | nindent 12 }}
            {{- range $name, $value := .Values.settings }}
            {{- if and $isHold (hasPrefix "RAZZ_DATABASE_" $name) }}
            - {name: {{ $name }}, value: {{ quote $value }}}
            {{- end }}
            {{- end }}
            {{- if eq $job "finish" }}
            # `helm --wait` does not wait for terminating pods. The grace period also covers those that the database
            # cannot see.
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

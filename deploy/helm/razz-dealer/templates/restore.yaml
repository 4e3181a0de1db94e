{{- /* The operator's own dealer during a restore. It has no service, log key, webhooks or console. */}}
{{- if and .Values.restoreTokenKeys (not .Values.replicas) }}
{{- if not .Values.stopPlay }}
{{- fail "restoreTokenKeys: set stopPlay too, or this dealer would deal hands" }}
{{- end }}
{{- if eq .Values.restoreTokenKeys (.Values.access.tokenKeys | default "") }}
{{- fail "restoreTokenKeys: use a new key, because a restored database accepts tokens that were revoked" }}
{{- end }}
{{- $pod := dict "root" . "component" "restore" "login" .Values.database.login }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "razz.name" . }}-restore
  {{- include "razz.metadata" (list . nil nil) | nindent 2 }}
spec:
  replicas: 1
  selector:
    matchLabels:
      {{- include "selector" . | nindent 6 }}
      app.kubernetes.io/component: restore
  template:
    metadata: {{- include "razz.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "razz.podSpec" $pod | nindent 6 }}
      {{- with .Values.extraInitContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: dealer
          {{- include "razz.container" $pod | nindent 10 }}
          args: [serve, --http-json, --token-keys, /tokens/jwks.json]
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
            - name: RAZZ_LISTEN
              value: 127.0.0.1:50051
          readinessProbe:
            exec: {command: [/usr/local/bin/razz-dealer, health]}
            timeoutSeconds: 3
          volumeMounts:
            {{- include "razz.volumeMounts" $pod | trim | nindent 12 }}
            - {name: tokens, mountPath: /tokens, readOnly: true}
      volumes:
        {{- include "razz.volumes" $pod | trim | nindent 8 }}
        - name: tokens
          secret: {secretName: {{ quote .Values.restoreTokenKeys }}}
{{- end }}

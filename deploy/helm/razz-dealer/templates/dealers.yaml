{{- with .Values.access }}
{{- if not (or .tokenKeys .tokenKeysUrl .clientCa .trustCallers) }}
{{- fail "access: say who may call. Set access.tokenKeys, tokenKeysUrl, clientCa or trustCallers" }}
{{- end }}
{{- if and .tokenKeys .tokenKeysUrl }}
{{- fail "access: set either access.tokenKeys or access.tokenKeysUrl" }}
{{- end }}
{{- if and .clientCa (not .tokenKeys) (not .tokenKeysUrl) (not .probeCertificate) }}
{{- fail "access: without tokenKeys, health probes need a client certificate too. Set access.probeCertificate" }}
{{- end }}
{{- end }}
{{- if and (.Values.console).enabled (not (or .Values.access.tokenKeys .Values.access.tokenKeysUrl)) }}
{{- fail "console: visitors sign in with a token. Set access.tokenKeys or access.tokenKeysUrl" }}
{{- end }}
{{- $tls := not (and (empty .Values.tls.secret) (empty .Values.tls.issuer)) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels: &dealers
      {{- include "selector" . | nindent 6 }}
      app.kubernetes.io/component: dealer
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels:
        {{- include "labels" . | nindent 8 }}
        app.kubernetes.io/component: dealer
    spec:
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext: {{- include "podSecurity" . | nindent 8 }}
      automountServiceAccountToken: false
      # Otherwise a service whose name begins with `razz` would set variables that look like settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: *dealers}
          matchLabelKeys: [pod-template-hash]
        {{- end }}
      {{- if .Values.logKey }}
      # The dealer refuses a key file that others can read, and a mounted secret belongs to root. So it gets a copy.
      initContainers:
        - name: log-key
          image: {{ include "image" . }}
          command: [/usr/local/bin/install, --mode=400, /secret/log.key, /log/log.key]
          securityContext: {{- include "containerSecurity" . | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: log-secret, mountPath: /secret, readOnly: true}
            - {name: log, mountPath: /log}
      {{- end }}
      containers:
        - name: dealer
          image: {{ include "image" . }}
          args: [serve]
          env:
            {{- include "database" (dict "name" "RAZZ_DATABASE" "login" .Values.database.login
                "database" .Values.database) | nindent 12 }}
            # The key file must be readable by its owner only, which a mounted secret is not.
            - name: RAZZ_KEYS
              valueFrom: {secretKeyRef: {name: {{ .Values.keys }}, key: razz.key}}
            {{- if .Values.logKey }}
            - name: RAZZ_TLOG_KEY_FILE
              value: /log/log.key
            {{- end }}
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: OTEL_RESOURCE_ATTRIBUTES
              value: service.instance.id=$(POD)
            - name: RAZZ_LISTEN
              value: 0.0.0.0:50051
            - name: RAZZ_METRICS_LISTEN
              value: 0.0.0.0:9464
            {{- if (.Values.console).enabled }}
            - name: RAZZ_CONSOLE
              value: 0.0.0.0:8080
            - name: TZ
              value: {{ .Values.console.timeZone | default "UTC" | quote }}
            {{- with .Values.console.oldVerifierKeys }}
            - name: RAZZ_OLD_VERIFIER_KEY
              value: {{ join " " . | quote }}
            {{- end }}
            {{- end }}
            {{- if .Values.access.trustCallers }}
            - name: RAZZ_TRUST_CALLERS
              value: "1"
            {{- end }}
            {{- if .Values.access.tokenKeys }}
            - name: RAZZ_TOKEN_KEYS
              value: /tokens/jwks.json
            {{- else if .Values.access.tokenKeysUrl }}
            - name: RAZZ_TOKEN_KEYS
              value: {{ .Values.access.tokenKeysUrl | quote }}
            {{- end }}
            {{- if .Values.access.clientCa }}
            - name: RAZZ_CLIENT_CA
              value: /clients/ca.crt
            {{- end }}
            {{- if .Values.access.probeCertificate }}
            - name: RAZZ_CERTIFICATE
              value: /probe/tls.crt
            - name: RAZZ_CERTIFICATE_KEY
              value: /probe/tls.key
            {{- end }}
            {{- if $tls }}
            - name: RAZZ_TLS_CERTIFICATE
              value: /tls/tls.crt
            - name: RAZZ_TLS_KEY
              value: /tls/tls.key
            {{- end }}
            {{- with .Values.webhooks }}
            {{- $urls := list }}
            {{- $files := list }}
            {{- range $name, $secret := . }}
            - name: WEBHOOK_{{ len $urls }}
              valueFrom: {secretKeyRef: {name: {{ $secret }}, key: url}}
            {{- $urls = append $urls (printf "%s=$(WEBHOOK_%d)" $name (len $urls)) }}
            {{- $files = append $files (printf "%s=/webhooks/%s" $name $name) }}
            {{- end }}
            - name: RAZZ_WEBHOOK_URL
              value: {{ join " " $urls | quote }}
            - name: RAZZ_WEBHOOK_SECRET_FILE
              value: {{ join ":" $files | quote }}
            {{- end }}
            {{- range $name, $value := .Values.settings }}
            - name: {{ $name }}
              value: {{ $value | quote }}
            {{- end }}
          ports:
            - {name: grpc, containerPort: 50051}
            - {name: metrics, containerPort: 9464}
            {{- if (.Values.console).enabled }}
            - {name: console, containerPort: 8080}
            {{- end }}
          # Kubernetes itself can ask for health over gRPC only without TLS.
          livenessProbe:
            {{- if .Values.access.probeCertificate }}
            # The certificate of the probe can expire. That is no reason for a restart.
            tcpSocket: {port: grpc}
            {{- else }}
            exec: {command: [/usr/local/bin/razz-dealer, health, --live]}
            {{- end }}
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            exec: {command: [/usr/local/bin/razz-dealer, health]}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          lifecycle:
            # New connections still arrive until everybody knows that this pod ends.
            preStop: {sleep: {seconds: 5}}
          securityContext: {{- include "containerSecurity" . | nindent 12 }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: database, mountPath: /database, readOnly: true}
            {{- if .Values.logKey }}
            - {name: log, mountPath: /log, readOnly: true}
            {{- end }}
            {{- if .Values.access.tokenKeys }}
            - {name: tokens, mountPath: /tokens, readOnly: true}
            {{- end }}
            {{- if .Values.access.clientCa }}
            - {name: clients, mountPath: /clients, readOnly: true}
            {{- end }}
            {{- if .Values.access.probeCertificate }}
            - {name: probe, mountPath: /probe, readOnly: true}
            {{- end }}
            {{- if $tls }}
            - {name: tls, mountPath: /tls, readOnly: true}
            {{- end }}
            {{- if .Values.webhooks }}
            - {name: webhooks, mountPath: /webhooks, readOnly: true}
            {{- end }}
      volumes:
        - name: database
          secret: {secretName: {{ .Values.database.ca }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- with .Values.logKey }}
        - name: log-secret
          secret: {secretName: {{ . }}, items: [{key: log.key, path: log.key}]}
        - name: log
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        {{- end }}
        {{- with .Values.access.tokenKeys }}
        - name: tokens
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- with .Values.access.clientCa }}
        - name: clients
          secret: {secretName: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with .Values.access.probeCertificate }}
        - name: probe
          secret: {secretName: {{ . }}}
        {{- end }}
        {{- if $tls }}
        - name: tls
          secret: {secretName: {{ .Values.tls.secret | default (printf "%s-tls" .Release.Name) }}}
        {{- end }}
        {{- with .Values.webhooks }}
        - name: webhooks
          projected:
            sources:
              {{- range $name, $secret := . }}
              - secret: {name: {{ $secret }}, items: [{key: secrets, path: {{ $name | quote }}}]}
              {{- end }}
        {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "selector" . | nindent 6 }}
      app.kubernetes.io/component: dealer

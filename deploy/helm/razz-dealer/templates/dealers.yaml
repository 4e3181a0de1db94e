{{- $fullname := include "razz.name" . }}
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
{{- $hasTokens := or .Values.access.tokenKeys .Values.access.tokenKeysUrl }}
{{- $hasPlainOption := include "razz.hasOption" (list . "RAZZ_PLAIN_HTTP") }}
{{- $hasTlsOption := include "razz.hasOption" (list . "RAZZ_TLS_CERTIFICATE") }}
{{- if and $hasTokens (not (or $tls $hasTlsOption .Values.plainHttp $hasPlainOption)) }}
{{- fail (print "tls: tokens would cross the network unencrypted. Set tls.secret or tls.issuer. If a service mesh "
    "encrypts the calls, or you trust the cluster's network, set plainHttp: true") }}
{{- end }}
{{- /* The chart cannot see into extraEnvFrom. If the issuer is not there either, the dealers refuse to start. */}}
{{- $mayHaveIssuer := or (include "razz.hasOption" (list . "RAZZ_TOKEN_ISSUER")) .Values.extraEnvFrom }}
{{- if and .Values.access.tokenKeysUrl (not $mayHaveIssuer) }}
{{- fail (print "access.tokenKeysUrl: a provider can sign other tenants' tokens with the same keys. Set "
    "settings.RAZZ_TOKEN_ISSUER to the `iss` claim of your tokens") }}
{{- end }}
{{- $ca := .Values.trustedCa | default dict }}
{{- if and $ca.secret $ca.configMap }}
{{- fail "trustedCa: set either trustedCa.secret or trustedCa.configMap" }}
{{- end }}
{{- $hasCa := or $ca.secret $ca.configMap }}
{{- $preStop := dig "preStopSeconds" 5 .Values.AsMap | int }}
{{- if ge $preStop (include "razz.gracePeriod" . | int) }}
{{- fail "terminationGracePeriodSeconds: it includes preStopSeconds, so it must be greater" }}
{{- end }}
{{- $host := include "razz.listenHost" . }}
{{- $pod := dict "root" . "component" "dealer" "login" .Values.database.login }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $fullname }}
  {{- include "razz.metadata" (list . nil .Values.deploymentAnnotations) | nindent 2 }}
spec:
  {{- if not (and (.Values.autoscaling).enabled .Values.replicas) }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  revisionHistoryLimit: {{ dig "revisionHistoryLimit" 10 .Values.AsMap }}
  {{- with .Values.minReadySeconds }}
  minReadySeconds: {{ . }}
  {{- end }}
  selector:
    matchLabels: &dealers
      {{- include "selector" . | nindent 6 }}
      app.kubernetes.io/component: dealer
  strategy:
    {{- .Values.strategy | default (dict "rollingUpdate" (dict "maxUnavailable" 0 "maxSurge" 1)) | toYaml | nindent 4 }}
  template:
    metadata: {{- include "razz.podMetadata" $pod | nindent 6 }}
    spec:
      {{- include "razz.podSpec" $pod | nindent 6 }}
      terminationGracePeriodSeconds: {{ include "razz.gracePeriod" . }}
      {{- if not .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: *dealers}
          matchLabelKeys: [pod-template-hash]
        {{- end }}
      {{- end }}
      {{- if or .Values.logKey .Values.extraInitContainers }}
      initContainers:
        {{- with .Values.extraInitContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if .Values.logKey }}
        # The dealer refuses a key file that others can read, and a mounted secret belongs to root. So it gets a copy.
        - name: log-key
          {{- include "razz.container" $pod | nindent 10 }}
          command: [/usr/local/bin/install, --mode=400, /secret/log.key, /log/log.key]
          volumeMounts:
            - {name: log-secret, mountPath: /secret, readOnly: true}
            - {name: log, mountPath: /log}
        {{- end }}
      {{- end }}
      containers:
        - name: dealer
          {{- include "razz.container" $pod | nindent 10 }}
          args: {{ prepend (.Values.extraArgs | default list) "serve" | toJson }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          env:
            {{- include "razz.env" $pod | nindent 12 }}
            # The key file must be readable by its owner only, which a mounted secret is not.
            - name: RAZZ_KEYS
              valueFrom: {secretKeyRef: {name: {{ .Values.keys }}, key: razz.key}}
            {{- if .Values.logKey }}
            - name: RAZZ_TLOG_KEY_FILE
              value: /log/log.key
            {{- end }}
            - name: RAZZ_WITNESS_FILE
              value: /witness/witness
            {{- include "razz.resourceAttributes" . | nindent 12 }}
            - name: RAZZ_LISTEN
              value: "{{ $host }}:50051"
            - name: RAZZ_METRICS_LISTEN
              value: "{{ $host }}:9464"
            {{- if (.Values.console).enabled }}
            - name: RAZZ_CONSOLE
              value: "{{ $host }}:8080"
            - name: TZ
              value: {{ .Values.console.timeZone | default "UTC" | quote }}
            {{- with .Values.console.oldVerifierKeys }}
            - name: RAZZ_OLD_VERIFIER_KEY
              value: {{ join " " . | quote }}
            {{- end }}
            {{- end }}
            {{- if and .Values.httpJson (not (.Values.settings).RAZZ_HTTP_JSON) }}
            - name: RAZZ_HTTP_JSON
              value: "1"
            {{- end }}
            {{- if and .Values.plainHttp (not $hasPlainOption) }}
            - name: RAZZ_PLAIN_HTTP
              value: "1"
            {{- end }}
            {{- if $hasCa }}
            - name: SSL_CERT_FILE
              value: /trusted/ca.crt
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
          # This probe connects to the pod's IP address, as clients do. `health` uses loopback, so it would pass even if
          # the dealer listened on the wrong IP family.
          startupProbe:
            tcpSocket: {port: grpc}
            {{- include "razz.override" (list (dict "periodSeconds" 2 "failureThreshold" 60)
                .Values.startupProbe) | nindent 12 }}
          # A held or starting dealer passes this probe and the one above, so `kubectl exec` can run `recover` in it.
          # Kubernetes itself can ask for health over gRPC only without TLS.
          livenessProbe:
            {{- if .Values.access.probeCertificate }}
            # The certificate of the probe can expire. That is no reason for a restart.
            tcpSocket: {port: grpc}
            {{- else }}
            exec: {command: [/usr/local/bin/razz-dealer, health, --live]}
            {{- end }}
            {{- include "razz.override" (list (dict "timeoutSeconds" 5 "failureThreshold" 3)
                .Values.livenessProbe) | nindent 12 }}
          readinessProbe:
            exec: {command: [/usr/local/bin/razz-dealer, health]}
            {{- include "razz.override" (list (dict "periodSeconds" 5 "timeoutSeconds" 3 "failureThreshold" 2)
                .Values.readinessProbe) | nindent 12 }}
          {{- if $preStop }}
          lifecycle:
            # New connections still arrive until everybody knows that this pod ends.
            preStop: {sleep: {seconds: {{ $preStop }}}}
          {{- end }}
          volumeMounts:
            {{- include "razz.volumeMounts" $pod | trim | nindent 12 }}
            - {name: witness, mountPath: /witness}
            {{- if .Values.database.oldCa }}
            - {name: old-database, mountPath: /old-database, readOnly: true}
            {{- end }}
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
            {{- if $hasCa }}
            - {name: trusted, mountPath: /trusted, readOnly: true}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        {{- include "razz.volumes" $pod | trim | nindent 8 }}
        # The witness outlives a restart of the container. On a disk, it would stop the cluster autoscaler from evicting
        # the pod.
        - name: witness
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        {{- with .Values.database.oldCa }}
        # Pods must still start when the old database and its secret have been deleted.
        - name: old-database
          secret: {secretName: {{ quote . }}, optional: true, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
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
          secret: {secretName: {{ .Values.tls.secret | default (printf "%s-tls" $fullname) }}}
        {{- end }}
        {{- with .Values.webhooks }}
        - name: webhooks
          projected:
            sources:
              {{- range $name, $secret := . }}
              - secret: {name: {{ $secret }}, items: [{key: secrets, path: {{ $name | quote }}}]}
              {{- end }}
        {{- end }}
        {{- if $hasCa }}
        - name: trusted
          projected:
            sources:
              - {{ if $ca.secret }}secret{{ else }}configMap{{ end }}:
                  name: {{ or $ca.secret $ca.configMap | quote }}
                  items: [{key: {{ $ca.key | default "ca.crt" | quote }}, path: ca.crt}]
        {{- end }}

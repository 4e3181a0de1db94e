{{/* What the dealers and all jobs have in common. Each template takes a map with the `root` and the `component`:
dealer, migrate or audit. */}}

{{/* The values for a component. Those under `migrate` or `audit` replace the general ones of the same name. */}}
{{- define "razz.podValues" -}}
{{- $values := deepCopy .root.Values.AsMap }}
{{- if eq .component "migrate" }}
{{- $_ := set $values "resources" (fromYaml "{requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 256Mi}}") }}
{{- end }}
{{- include "razz.override" (list $values (get $values .component | default dict)) }}
{{- end }}

{{- define "razz.podMetadata" -}}
{{- $values := include "razz.podValues" . | fromYaml }}
{{- $labels := merge (dict "app.kubernetes.io/component" .component) ($values.podLabels | default dict) }}
{{- include "razz.metadata" (list .root $labels $values.podAnnotations) }}
{{- end }}

{{- define "razz.serviceAccount" -}}
{{- with .root.Values.serviceAccount }}
{{- if .create }}
{{- .name | default (include "razz.name" $.root) }}{{ if eq $.component "migrate" }}-migrate{{ end }}
{{- else }}
{{- .name | default "" }}
{{- end }}
{{- end }}
{{- end }}

{{- define "razz.podSpec" -}}
{{- $values := include "razz.podValues" . | fromYaml }}
{{- $security := dict "runAsNonRoot" true "runAsUser" 10001 "runAsGroup" 10001
    "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if eq .component "audit" }}
{{- $security = merge $security (dict "fsGroup" 10001 "fsGroupChangePolicy" "OnRootMismatch") }}
{{- end -}}
securityContext: {{- include "razz.override" (list $security $values.podSecurityContext) | nindent 2 }}
automountServiceAccountToken: {{ ($values.serviceAccount).automount | default false }}
# Otherwise a service whose name begins with `razz` would set variables that look like settings.
enableServiceLinks: false
{{- include "razz.fields" (dict "imagePullSecrets" $values.image.pullSecrets
    "serviceAccountName" (include "razz.serviceAccount" .)) }}
{{- include "razz.fields" (pick $values "nodeSelector" "tolerations" "affinity" "topologySpreadConstraints"
    "priorityClassName" "runtimeClassName" "schedulerName" "dnsPolicy" "dnsConfig" "hostAliases") }}
{{- end }}

{{/* For every container of the chart, including init containers. */}}
{{- define "razz.container" -}}
{{- $values := include "razz.podValues" . | fromYaml }}
{{- $security := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true
    "capabilities" (dict "drop" (list "ALL")) -}}
image: {{ include "image" .root | quote }}
securityContext: {{- include "razz.override" (list $security $values.securityContext) | nindent 2 }}
{{- include "razz.fields" (dict "imagePullPolicy" $values.image.pullPolicy "resources" $values.resources) }}
{{- end }}

{{/* The secret with the database's CA, if the connection uses one. */}}
{{- define "razz.databaseCa" -}}
{{- $mode := .Values.database.sslmode | default "" }}
{{- if and (eq $mode "verify-ca") (not .Values.database.ca) }}
{{- fail "database.ca: sslmode verify-ca needs a secret with the ca.crt of the database" }}
{{- end }}
{{- if ne $mode "disable" }}{{ .Values.database.ca | default "" }}{{ end }}
{{- end }}

{{/* Also takes the secret `login`. The role and the password stay outside the URL, where characters such as @ and /
would need encoding. The job `finish` recognises the dealers of other images by PGAPPNAME. A job of the component
migrate connects as the owner, unless `asDealer` is set. */}}
{{- define "razz.env" -}}
{{- $database := .root.Values.database -}}
{{- $dealers := printf "razz-dealer-%s" (include "image" .root | sha256sum | trunc 8) -}}
- name: PGUSER
  valueFrom: {secretKeyRef: {name: {{ .login }}, key: username}}
- name: PGPASSWORD
  valueFrom: {secretKeyRef: {name: {{ .login }}, key: password}}
- name: PGAPPNAME
  value: {{ eq .component "audit" | ternary "razz-audit" $dealers }}
- name: {{ and (eq .component "migrate") (not .asDealer) | ternary "RAZZ_OWNER_DATABASE" "RAZZ_DATABASE" }}
  value: postgres://{{ $database.host }}/{{ $database.name }}?sslmode={{ $database.sslmode | default "verify-full" }}
    {{- if include "razz.databaseCa" .root }}&sslrootcert=/database/ca.crt{{ end }}
{{- range .root.Values.extraEnv }}
{{- if regexMatch "^(PG(USER|PASSWORD|APPNAME|SSLMODE)|RAZZ_((OWNER_)?DATABASE|KEYS|(METRICS_)?LISTEN))$" .name }}
{{- fail (printf "extraEnv: the chart controls %s. Use the values database, keys and listenAddress" .name) }}
{{- end }}
{{- if not (and (eq $.component "dealer") (eq .name "OTEL_RESOURCE_ATTRIBUTES")) }}
{{ toYaml (list .) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The dealers' OTEL_RESOURCE_ATTRIBUTES. Takes the root. A container can have the variable only once, so an entry of
that name in extraEnv is renamed and appended. Percent-encoding also hides $(NAME) in a value from Kubernetes. */}}
{{- define "razz.resourceAttributes" -}}
{{- $pairs := list "service.instance.id=$(POD)" }}
{{- range $name, $value := .Values.resourceAttributes }}
{{- if eq $name "service.instance.id" }}
{{- fail "resourceAttributes: the chart sets service.instance.id to the name of each pod. Remove it" }}
{{- end }}
{{- $pairs = append $pairs (printf "%s=%s" $name (urlquery $value | replace "+" "%20")) }}
{{- end }}
{{- $extra := dict }}
{{- range .Values.extraEnv }}
{{- if and (eq .name "OTEL_RESOURCE_ATTRIBUTES") (or .value .valueFrom) }}
{{- $extra = set (deepCopy .) "name" "EXTRA_RESOURCE_ATTRIBUTES" }}
{{- end }}
{{- end -}}
- name: POD
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
{{- with $extra }}
{{- $pairs = append $pairs "$(EXTRA_RESOURCE_ATTRIBUTES)" }}
{{ toYaml (list .) }}
{{- end }}
- name: OTEL_RESOURCE_ATTRIBUTES
  value: {{ join "," $pairs | quote }}
{{- end }}

{{- define "razz.volumeMounts" -}}
{{- if include "razz.databaseCa" .root }}
- {name: database, mountPath: /database, readOnly: true}
{{- end }}
{{- with .root.Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "razz.volumes" -}}
{{- with include "razz.databaseCa" .root }}
- name: database
  secret: {secretName: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- with .root.Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}

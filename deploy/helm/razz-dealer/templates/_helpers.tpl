{{/* `helm upgrade --reuse-values` ignores this chart's values.yaml, and uses that of the installed release. So a value
that was added after the first release can be absent, and the templates repeat its default. */}}

{{- define "razz.name" -}}
{{ .Values.fullnameOverride | default .Release.Name }}
{{- end }}

{{/* Labels that never change, so that they can select pods. */}}
{{- define "selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "labels" -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion | splitList "@" | first -}}
{{ include "selector" . }}
app.kubernetes.io/version: {{ $tag | trunc 63 | trimAll "-_." | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The labels and annotations of an object. Takes the root, and the object's own labels and annotations. */}}
{{- define "razz.metadata" -}}
{{- $root := first . -}}
labels:
  {{- merge (include "labels" $root | fromYaml) (index . 1 | default dict) ($root.Values.commonLabels | default dict)
      | toYaml | nindent 2 }}
{{- with merge dict (index . 2 | default dict) ($root.Values.commonAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The entries of a map that are not empty. */}}
{{- define "razz.fields" -}}
{{- range $name, $value := . }}
{{- if $value }}
{{ toYaml (dict $name $value) }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a map of defaults, and the user's map. Unlike `merge`, it keeps false and 0, and null removes an entry. */}}
{{- define "razz.override" -}}
{{- $result := first . }}
{{- range $name, $value := last . }}
{{- $_ := set $result $name $value }}
{{- if kindIs "invalid" $value }}{{ $_ = unset $result $name }}{{ end }}
{{- end }}
{{- toYaml $result }}
{{- end }}

{{- define "image" -}}
{{ required "image.repository: name the image, such as registry.example/razz-dealer" .Values.image.repository -}}
:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* The host part of every listener. On Linux, [::] accepts IPv4 too, but it needs a pod with IPv6. */}}
{{- define "razz.listenHost" -}}
{{- $policy := .Values.service.ipFamilyPolicy | default "" }}
{{- $required := or (has "IPv6" (.Values.service.ipFamilies | default list)) (eq $policy "RequireDualStack") }}
{{- $address := .Values.listenAddress | default (or $required (eq $policy "PreferDualStack") | ternary "::" "") }}
{{- if and $required (ne $address "::") }}
{{- fail "listenAddress: the service uses IPv6, which 0.0.0.0 does not accept. Remove listenAddress" }}
{{- end }}
{{- eq $address "::" | ternary "[::]" "0.0.0.0" }}
{{- end }}

{{- define "razz.gracePeriod" -}}
{{ .Values.terminationGracePeriodSeconds | default 30 | int }}
{{- end }}

{{/* Takes the root and a variable of `serve`. Not empty if `settings`, `extraEnv` or `extraArgs` sets that option. */}}
{{- define "razz.hasOption" -}}
{{- $values := (first .).Values }}
{{- $variable := last . }}
{{- $option := trimPrefix "RAZZ_" $variable | lower | replace "_" "-" }}
{{- if get ($values.settings | default dict) $variable }}true{{ end }}
{{- range $values.extraEnv }}{{ if and (eq .name $variable) (or .value .valueFrom) }}true{{ end }}{{ end }}
{{- range $values.extraArgs }}{{ if regexMatch (printf "^--%s(=|$)" $option) . }}true{{ end }}{{ end }}
{{- end }}

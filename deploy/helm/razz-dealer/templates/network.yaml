{{- $tls := not (and (empty .Values.tls.secret) (empty .Values.tls.issuer)) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "selector" . | nindent 4 }}
    app.kubernetes.io/component: dealer
  ports:
    - name: grpc
      port: 50051
      targetPort: grpc
      appProtocol: {{ $tls | ternary "https" "kubernetes.io/h2c" }}
{{- if (.Values.console).enabled }}
---
# A service of its own, so that a load balancer for the dealers does not publish the console too.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-console
  labels: {{- include "labels" . | nindent 4 }}
spec:
  selector:
    {{- include "selector" . | nindent 4 }}
    app.kubernetes.io/component: dealer
  ports:
    - name: console
      port: 8080
      targetPort: console
      appProtocol: {{ $tls | ternary "https" "http" }}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "selector" . | nindent 6 }}
      app.kubernetes.io/component: dealer
  policyTypes: [Ingress]
  # A rule with an empty list would let everybody in.
  ingress:
    {{- with .Values.networkPolicy.callers }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: grpc}]
    {{- end }}
    {{- with and (.Values.console).enabled .Values.networkPolicy.visitors }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: console}]
    {{- end }}
    {{- with .Values.networkPolicy.monitoring }}
    - from: {{- toYaml . | nindent 8 }}
      ports: [{port: metrics}]
    {{- end }}
{{- end }}
{{- if .Values.tls.issuer }}
{{- /* `helm upgrade --reuse-values` from an older chart has no such value. */}}
{{- $internal := ne (toString .Values.tls.internalNames) "false" }}
{{- if not (or $internal .Values.tls.names) }}
{{- fail "tls: without internalNames, the certificate needs tls.names" }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  secretName: {{ .Values.tls.secret | default (printf "%s-tls" .Release.Name) }}
  issuerRef: {{- toYaml .Values.tls.issuer | nindent 4 }}
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  dnsNames:
    {{- if $internal }}
    - {{ .Release.Name }}
    - {{ .Release.Name }}.{{ .Release.Namespace }}
    - {{ .Release.Name }}.{{ .Release.Namespace }}.svc
    - {{ .Release.Name }}.{{ .Release.Namespace }}.svc.cluster.local
    {{- if (.Values.console).enabled }}
    - {{ .Release.Name }}-console.{{ .Release.Namespace }}.svc
    {{- end }}
    {{- end }}
    {{- with .Values.tls.names }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

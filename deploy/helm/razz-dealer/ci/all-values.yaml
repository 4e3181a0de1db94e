# Turns on every feature except `hold`, which excludes the dealers. It is for deploy/check and tests/system/chart.
image:
  repository: registry.example/razz-dealer
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
  pullSecrets: [{name: registry}]
database: {host: "db1,[2001:db8::2]:5433", sslmode: verify-ca, oldCa: razz-old-ca}
logKey: razz-log-key
webhooks: {books: razz-webhook-books, fraud_desk: razz-webhook-fraud}
access: {tokenKeys: razz-token-keys, clientCa: razz-clients, probeCertificate: razz-probe}
tls: {issuer: {name: razz-ca, kind: Issuer}, internalNames: true, names: [razz.example]}
console:
  enabled: true
  timeZone: Europe/Berlin
  oldVerifierKeys: [poker.example/razz/1+24e5b570+AcqE0iGKxWIRBuDaLYY1DzwMf4RSjfNUefBcCeT9ZCEe]
audit: {enabled: true, volumeClaim: razz-audit, login: razz-auditor-login, nightly: "@daily", monthly: "0 5 2 * *"}
settings: {RAZZ_CACHE_MIB: "512", RAZZ_DATABASE_TIMEOUT_MS: "30000"}
resourceAttributes: {deployment.environment.name: production, poker.example/room: "Berlin, Mitte"}
monitoring: {enabled: true, labels: {release: prometheus}, runbooks: https://wiki.example/alerts.md}
nodeSelector: {pool: poker}
tolerations: [{key: poker, operator: Exists}]
trustedCa: {configMap: company-cas, key: bundle.pem}
httpJson: true
service:
  type: LoadBalancer
  port: 443
  labels: {exposed: "true"}
  ipFamilyPolicy: RequireDualStack
  loadBalancerSourceRanges: [192.0.2.0/24]
  externalTrafficPolicy: Local
migrate: {waitSeconds: 600, resources: {limits: {memory: 128Mi}}}
commonLabels: {team: poker}
commonAnnotations: {poker.example/owner: platform}
clusterDomain: cluster.example
extraObjects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-extra"}}]
podLabels: {tier: game}
podAnnotations: {poker.example/logs: "true"}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [amd64]}]}]
topologySpreadConstraints:
  - {topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {team: poker}}}
priorityClassName: poker
runtimeClassName: poker
schedulerName: poker
dnsPolicy: ClusterFirst
dnsConfig: {options: [{name: ndots, value: "2"}]}
hostAliases: [{ip: 192.0.2.1, hostnames: [id.example]}]
serviceAccount: {create: true, annotations: {poker.example/identity: dealer}}
podSecurityContext: {runAsUser: 1000680000}
securityContext: {runAsGroup: 2000}
extraEnv: [{name: RAZZ_HTTPS_PROXY, valueFrom: {secretKeyRef: {name: proxy, key: url}}}]
extraEnvFrom: [{configMapRef: {name: razz-settings}}]
extraVolumes: [{name: scratch, emptyDir: {}}]
extraVolumeMounts: [{name: scratch, mountPath: /scratch}]
extraInitContainers:
  - name: proxy
    image: registry.example/proxy:1
    restartPolicy: Always
    securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
extraContainers: [{name: agent, image: "registry.example/agent:1", securityContext: *restricted}]
extraArgs: [--log-json]
deploymentAnnotations: {poker.example/reload: "true"}
strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 2}}
minReadySeconds: 3
revisionHistoryLimit: 0
preStopSeconds: 20
terminationGracePeriodSeconds: 60
startupProbe: {failureThreshold: 90}
livenessProbe: {periodSeconds: 20}
readinessProbe: {timeoutSeconds: 4}
podDisruptionBudget: {minAvailable: 50%}
autoscaling: {enabled: true, maxReplicas: 6}

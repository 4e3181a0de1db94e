# The settings of the dealers. docs/operate/kubernetes.md explains how to install them. Secrets are only named here.

image:
  # Where you have pushed the image, such as registry.example/razz-dealer.
  repository: ""
  # The default is the appVersion of the chart.
  tag: ""
  # Pins the image, as in sha256:0123... The tag is then only a label, so change both when you upgrade.
  digest: ""
  # Always, IfNotPresent or Never. By default, Kubernetes decides.
  pullPolicy: ""
  # Such as [{name: registry}].
  pullSecrets: []

# One dealer can do the work of all, so that the others can fail.
replicas: 2

# Run `migrate --finish` when the old dealers have stopped. It puts the new rules in force, and rules out a rollback.
finishUpgrade: true

# For a restore: runs `migrate --finish` and `recover --hold`. It needs replicas: 0, so it cannot stay set by mistake
# and hold the room again. See docs/operate/kubernetes.md#restore.
hold: false

# Each default belongs to the chart razz-database, installed under that name.
database:
  # HOST or HOST:PORT, with an IPv6 address in brackets. For failover, list several with commas.
  host: razz-database-rw
  name: razz
  # A secret with the username and the password of the dealers. They cannot change records.
  login: razz-dealer-login
  # The same for the owner of the schema. Only the migration job gets it.
  ownerLogin: razz-database-app
  # verify-full, verify-ca, require, prefer, allow or disable. See docs/operate/postgres.md#tls.
  sslmode: verify-full
  # A secret with the ca.crt that has signed the database's certificate. With "", verify-full trusts the public CAs.
  ca: razz-database-ca
  # For a restore: the same for the old database. `recover --old` finds it in /old-database/ca.crt in a dealer's pod.
  oldCa: ""

# A secret with the key file razz.key, which encrypts all decks.
keys: razz-keys

# A secret with the key file log.key, which signs the log. Without it, the log is not signed, and there is no evidence.
# The chart never starts the log: docs/operate/kubernetes.md#the-signed-log has the command.
logKey: ""

# The name of each webhook, and a secret with its `url` and its `secrets`, such as {books: razz-webhook-books}.
webhooks: {}

# Private CAs of your identity provider, webhook receivers, proxy or collector. The public CAs stay trusted. Name a
# secret or a ConfigMap, and its key with the PEM certificates. Restart the dealers when they change.
trustedCa:
  secret: ""
  configMap: ""
  key: ca.crt

# Also accept calls as JSON over HTTP, on the gRPC port (`serve --http-json`).
httpJson: false

# Who may call. Set at least one of tokenKeys, tokenKeysUrl, clientCa and trustCallers.
access:
  # A secret with jwks.json: the public keys that have signed the callers' tokens.
  tokenKeys: ""
  # Or the https URL where your identity provider publishes them. It needs RAZZ_TOKEN_ISSUER in `settings`, where the
  # other options for tokens go too.
  tokenKeysUrl: ""
  # A secret with the ca.crt that has signed the callers' certificates. Needs TLS.
  clientCa: ""
  # A secret with tls.crt and tls.key, signed by clientCa, for the health probes. It needs no role. Renew it in time, or
  # no dealer is ready. Required if you set clientCa without tokens.
  probeCertificate: ""
  # Anyone who can reach the dealers may do anything.
  trustCallers: false

# Accept tokens without TLS, because a service mesh encrypts the calls, or you trust the cluster's network.
plainHttp: false

# With tokens, set `secret` or `issuer`, unless you set plainHttp.
tls:
  # A secret with tls.crt and tls.key.
  secret: ""
  # Lets cert-manager create this secret and renew it, for example {name: razz-ca, kind: Issuer}.
  # docs/operate/kubernetes.md shows how to create this issuer.
  issuer: {}
  # Whether the certificate has the names of the service inside the cluster. Only an authority of your own signs them.
  # For a public one, such as Let's Encrypt, set this to false, and list your public names below.
  internalNames: true
  # More names for the certificate.
  names: []

# The console for browsers, on port 8080 of the service RELEASE-console. It needs tokens, and uses the dealers' TLS.
console:
  enabled: false
  # The zone of its times and days, such as Europe/Berlin.
  timeZone: UTC
  # The verifier keys from before a rotation or a new log. Older evidence needs them. Never list a stolen key.
  oldVerifierKeys: []
  serviceAnnotations: {}

# CronJobs that check the records. Start the first run by hand: see docs/operate/kubernetes.md#audit-jobs.
audit:
  enabled: false
  # Your PersistentVolumeClaim for the state file.
  volumeClaim: ""
  # A secret with the username and the password of a role that only reads. The default is database.login.
  login: ""
  # Whether a deck that the keys do not open is a finding.
  requireAllDecks: true
  # In UTC. The alerts expect at least one run a day, and one a month.
  nightly: "0 2 * * *"
  monthly: "0 4 1 * *"

# The jobs for `migrate`, `migrate --finish` and `hold`. They request 100m CPU and 64Mi, and are limited to 256Mi.
migrate:
  # How long `migrate --finish` waits for old dealers before it fails, on top of their grace period.
  waitSeconds: 900

# Other environment variables, such as RAZZ_CACHE_MIB: "512". `razz-dealer serve --help` lists them.
settings: {}

# OpenTelemetry resource attributes of the dealers, such as {deployment.environment.name: production}. Write plain
# strings: the chart percent-encodes them, and adds the pod's name as service.instance.id.
resourceAttributes: {}

service:
  type: ClusterIP
  port: 50051
  labels: {}
  annotations: {}
  # For IPv6 only, set ipFamilies: [IPv6]. For both, set ipFamilyPolicy: RequireDualStack. The console follows these.
  ipFamilies: []
  ipFamilyPolicy: ""
  # You can also set nodePort, clusterIP, loadBalancerIP, loadBalancerClass, loadBalancerSourceRanges,
  # externalTrafficPolicy, internalTrafficPolicy, trafficDistribution and sessionAffinity.

# The address of the gRPC, console and metrics listeners: "::" for IPv6 and IPv4, or "0.0.0.0", which also works on
# nodes without IPv6. The default is "::" if the service asks for IPv6 or dual stack, and "0.0.0.0" otherwise.
listenAddress: ""

# In each list, [] means nobody.
networkPolicy:
  enabled: true
  # Who can connect to the dealers. The default is every pod in the same namespace.
  callers:
    - podSelector: {}
  # Who can connect to the console, such as your ingress controller. The default is the same.
  visitors:
    - podSelector: {}
  # Who can read their metrics. The default is every pod in the cluster.
  monitoring:
    - namespaceSelector: {}

# For the Prometheus operator: a PodMonitor, and the alerts of ../../alerts.yaml.
monitoring:
  enabled: false
  # Labels by which your Prometheus finds them, such as {release: prometheus}.
  labels: {}
  # Where your team can read docs/operate/alerts.md. Alerts link to it.
  runbooks: ""
  interval: 10s

# --- All objects ---

# The name of the objects. The default is the name of the release.
fullnameOverride: ""
commonLabels: {}
commonAnnotations: {}
# For the names in the certificate.
clusterDomain: cluster.local
# More manifests, such as an Ingress or a GRPCRoute. Their strings can contain templates.
extraObjects: []

# --- All pods, including those of the jobs ---

# To give jobs another value, set it under `migrate` or `audit`. This works for the nine values in this group.
# `migrate` does not inherit the resources.
resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
# By default, the dealers are spread over nodes and zones where possible.
topologySpreadConstraints: []
priorityClassName: ""
runtimeClassName: ""

schedulerName: ""
dnsPolicy: ""
dnsConfig: {}
hostAliases: []

# The chart's own containers never call the Kubernetes API. An account is useful for a service mesh or a cloud identity.
serviceAccount:
  # Creates NAME, and NAME-migrate for the migration jobs. Otherwise all pods use the existing account in `name`.
  create: false
  name: ""
  annotations: {}
  automount: false

# Changes to the defaults, which meet the Pod Security level "restricted" with user and group 10001. null removes a
# field. For a cluster that assigns ids, such as OpenShift: {runAsUser: null, runAsGroup: null, fsGroup: null}.
podSecurityContext: {}
securityContext: {}

# In the format of a pod's env, envFrom, volumes, volumeMounts and initContainers. What they refer to must exist before
# the installation. A sidecar that the jobs need too, such as a database proxy, is an init container with
# restartPolicy: Always.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []

# --- Only the dealers ---

# More arguments for `serve`.
extraArgs: []
extraContainers: []
deploymentAnnotations: {}
# The default is {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}.
strategy: {}
minReadySeconds: 0
revisionHistoryLimit: 10
# A terminating dealer serves this much longer, until load balancers have removed it. The grace period includes this.
preStopSeconds: 5
terminationGracePeriodSeconds: 30

# The timing of the probes, such as {periodSeconds: 10, failureThreshold: 6}.
startupProbe: {}
livenessProbe: {}
readinessProbe: {}

podDisruptionBudget:
  # You can also set minAvailable or maxUnavailable. The default is maxUnavailable: 1.
  enabled: true

# Replaces `replicas`, except that replicas: 0 still stops all dealers. Postgres needs connections for maxReplicas.
autoscaling:
  enabled: false
  minReplicas: 2
  maxReplicas: 4
  targetCPUUtilizationPercentage: 80

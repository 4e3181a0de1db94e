# The settings of the dealers. docs/operate/kubernetes.md explains how to install them. Secrets are only named here.

image:
  # Where you have pushed the image, such as registry.example/razz-dealer.
  repository: ""
  # The default is the appVersion of the chart.
  tag: ""
  pullSecrets: []

# One dealer can do the work of all, so that the others can fail.
replicas: 2

# Run `migrate --finish` at the end of `helm upgrade --wait`. It puts the new rules in force, and rules out a rollback.
finishUpgrade: true

# Each default belongs to the chart razz-database, installed under that name.
database:
  host: razz-database-rw
  name: razz
  # A secret with the username and the password of the dealers. They cannot change records.
  login: razz-dealer-login
  # The same for the owner of the schema. Only the migration job gets it.
  ownerLogin: razz-database-app
  # A secret with the ca.crt that has signed the certificate of the database.
  ca: razz-database-ca

# A secret with the key file razz.key, which encrypts all decks.
keys: razz-keys

# A secret with the key file log.key, which signs the log. Without it, the log is not signed, and there is no evidence.
# The chart never starts the log: docs/operate/kubernetes.md#the-signed-log has the command.
logKey: ""

# The name of each webhook, and a secret with its `url` and its `secrets`, such as {books: razz-webhook-books}.
webhooks: {}

# Who may call. Set at least one of tokenKeys, tokenKeysUrl, clientCa and trustCallers.
access:
  # A secret with jwks.json: the public keys that have signed the callers' tokens.
  tokenKeys: ""
  # Or the https URL where your identity provider publishes them. Put RAZZ_TOKEN_ROLES_CLAIM and the other options for
  # tokens into `settings`.
  tokenKeysUrl: ""
  # A secret with the ca.crt that has signed the callers' certificates. Needs TLS.
  clientCa: ""
  # A secret with tls.crt and tls.key, signed by clientCa, for the health probes. It needs no role. Renew it in time, or
  # no dealer is ready. Required if you set clientCa without tokens.
  probeCertificate: ""
  # Anyone who can reach the dealers may do anything.
  trustCallers: false

tls:
  # A secret with tls.crt and tls.key. Without it, calls are not encrypted.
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

# CronJobs that check the records. Start the first run by hand: see docs/operate/audit-jobs.md#on-kubernetes.
audit:
  enabled: false
  # Your PersistentVolumeClaim for the state file.
  volumeClaim: ""
  # A secret with the username and the password of a role that only reads. The default is database.login.
  login: ""
  # In UTC. The alerts expect at least one run a day, and one a month.
  nightly: "0 2 * * *"
  monthly: "0 4 1 * *"

# Other environment variables, such as RAZZ_CACHE_MIB: "512". `razz-dealer serve --help` lists them.
settings: {}

service:
  type: ClusterIP
  annotations: {}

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

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 1Gi}

nodeSelector: {}
tolerations: []

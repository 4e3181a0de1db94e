# The settings of the database. docs/operate/kubernetes.md explains how to install it.

# To pin it, append @sha256:... and keep the tag, from which CloudNativePG reads the version.
image: ghcr.io/cloudnative-pg/postgresql:18.7-standard-trixie
imagePullPolicy: ""
# Such as [{name: registry}].
imagePullSecrets: []

# One server accepts commits, and two follow it. Each needs a node of its own.
instances: 3

storage:
  # docs/operate/sizing.md has the arithmetic. It can grow later, but not shrink.
  size: 100Gi
  # The default is the standard class of the cluster.
  class: ""

resources:
  requests: {cpu: "2", memory: 4Gi}
  limits: {memory: 4Gi}

# Settings of Postgres. A quarter of the memory for shared_buffers is usual.
parameters:
  shared_buffers: 1GB
  max_wal_size: 4GB
  # Keeps old files of the write-ahead log for reuse. Commits must wait while a new one is created.
  min_wal_size: 1GB

# A secret of the type kubernetes.io/basic-auth, with the username `dealer` and a password.
login: razz-dealer-login

backup:
  # Where backups go: the `configuration` of an ObjectStore of the Barman Cloud plugin. You must set it.
  # For a database that you can afford to lose, set it to `none`.
  # store: {destinationPath: s3://razz-backups/, s3Credentials: ...}

  # How far back you can restore.
  retention: 30d
  # Each night at three. The first field is for seconds.
  schedule: 0 0 3 * * *

# Begins with the data of another database that has used the same store.
restore:
  # The name of that database. The new one needs another name.
  from: ""
  # The moment to go back to, such as 2027-01-31T18:00:00Z. The default is the latest one.
  time: ""

monitoring:
  # Creates a PodMonitor for the Prometheus operator.
  enabled: false
  # Labels by which your Prometheus finds it.
  labels: {}

# CloudNativePG puts these on the pods, and on the other objects that it creates.
podLabels: {}
podAnnotations: {}
# Such as the cloud identity that may write the backups.
serviceAccountAnnotations: {}

nodeSelector: {}
tolerations: []
# In the format of CloudNativePG, such as {topologyKey: topology.kubernetes.io/zone} for one server in each zone.
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

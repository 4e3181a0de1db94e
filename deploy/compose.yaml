# Two dealers behind Envoy that share one Postgres database, and their monitoring.
# docs/operate/containers.md explains how to start it.
name: razz

x-locked-down: &locked-down
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # This log driver deletes old lines. The default one fills the disk.
  logging:
    driver: local

# Monitoring must not use up the dealers' memory.
x-watcher: &watcher
  <<: *locked-down
  restart: unless-stopped
  mem_limit: 1g

x-build: &build
  context: ..
  dockerfile: deploy/Dockerfile
  target: dealer
  # From .env. The Dockerfile has the defaults.
  args: [RUST_IMAGE, RUNTIME_IMAGE, CARGO_PROFILE, CARGO_BUILD_JOBS]

x-dealer: &dealer
  <<: *locked-down
  build: *build
  init: true
  # The memory contains keys and cards. A core dump would write them to the disk.
  ulimits:
    core: 0
    nofile: 65536
  restart: unless-stopped
  # A dealer needs up to 17 seconds to finish its calls, sign the log and send its telemetry.
  stop_grace_period: 30s
  # The image checks only the process. Compose never restarts an unhealthy container, so this check can include the
  # database and the hold. No service may wait for it, because a held dealer stays unhealthy.
  healthcheck:
    test: [CMD, /usr/local/bin/razz-dealer, health]
    interval: 10s
    timeout: 5s
    start_period: 30s
  networks: [calls, database, telemetry]
  # Compose stops a service before its dependencies. Envoy drops its connections at SIGTERM, so it must keep running
  # until the dealers have answered their last calls.
  # No dealer may depend on another: `docker compose run` starts a service's dependencies.
  depends_on:
    envoy:
      condition: service_started
    postgres:
      condition: service_healthy
    collector:
      condition: service_started
      required: false
    keys:
      condition: service_completed_successfully
    migrate:
      condition: service_completed_successfully
    deck-key:
      condition: service_completed_successfully
    log-key:
      condition: service_completed_successfully

x-dealer-settings: &dealer-settings
  RAZZ_LISTEN: 0.0.0.0:50051
  # Nothing here uses TLS. The networks are internal, and the published ports are on 127.0.0.1.
  RAZZ_PLAIN_HTTP: 1
  RAZZ_TOKEN_KEYS: /keys/tokens.json
  RAZZ_DATABASE: postgres://dealer@postgres/razz?sslmode=disable
  # In the URL, characters such as @ and / would need encoding.
  PGPASSWORD: ${DEALER_PASSWORD:?run ./make-passwords first}
  RAZZ_KEY_FILE: /keys/razz.key
  # From .env. Without it, the log is not signed.
  RAZZ_TLOG_KEY_FILE:
  # With this file, a restarted dealer notices that the database has gone back. The image's user owns /data, and
  # therefore a new volume that is mounted there.
  RAZZ_WITNESS_FILE: /data/witness
  RAZZ_METRICS_LISTEN: 0.0.0.0:9464
  # Envoy has a connection of its own for each client. They all come from its address.
  RAZZ_MAX_CONNECTIONS: 4000
  RAZZ_MAX_CONNECTIONS_PER_ADDRESS: 4000
  OTEL_EXPORTER_OTLP_ENDPOINT: http://collector:4317

services:
  dealer-1:
    <<: *dealer
    environment:
      <<: *dealer-settings
      OTEL_RESOURCE_ATTRIBUTES: service.instance.id=dealer-1
    volumes:
      - keys:/keys:ro
      - witness-1:/data

  dealer-2:
    <<: *dealer
    environment:
      <<: *dealer-settings
      OTEL_RESOURCE_ATTRIBUTES: service.instance.id=dealer-2
    volumes:
      - keys:/keys:ro
      - witness-2:/data

  # Sends all calls to dealer-1, and to dealer-2 while that fails.
  envoy:
    <<: *locked-down
    image: ${ENVOY_IMAGE:-envoyproxy/envoy:distroless-v1.40.0}
    restart: unless-stopped
    # It stores what clients do not read.
    mem_limit: 1g
    volumes:
      - ./envoy.yaml:/etc/envoy/envoy.yaml:ro
    networks: [published, calls]
    ports: ["127.0.0.1:${ENVOY_PORT:-50051}:50051"]
    # No health check: the image has no program for it.

  # Runs only with COMPOSE_PROFILES=console in .env. It has no key and cannot reach the database.
  console:
    <<: *locked-down
    profiles: [console]
    build: *build
    command: [console, --connect, "http://envoy:50051", --listen, "0.0.0.0:8080"]
    environment:
      RAZZ_PLAIN_HTTP: 1
      # From .env: the current key and the old ones, with spaces between them.
      RAZZ_VERIFIER_KEY:
      TZ: ${CONSOLE_TIME_ZONE:-UTC}
    init: true
    # It ends at its start if Envoy has not found a dealer yet.
    restart: unless-stopped
    mem_limit: 1g
    networks: [published]
    ports: ["127.0.0.1:${CONSOLE_PORT:-8080}:8080"]
    depends_on: [envoy, dealer-1, dealer-2]
    # The check of the image is for a dealer.
    healthcheck:
      disable: true

  # Runs at each start, and stops when it is done. Creates the key that signs the callers' tokens, if it does not
  # exist. The dealers see only its public part.
  keys:
    <<: *locked-down
    build:
      <<: *build
      target: setup
    command:
      - |
        test -e /tokens/tokens.pem || razz-dealer tokens new-key /tokens/tokens.pem --jwks /keys/tokens.json
    network_mode: none
    volumes:
      - keys:/keys
      - tokens:/tokens

  # Runs at each start, and stops when it is done. Updates the schema, as the role that owns it.
  migrate:
    <<: *locked-down
    build: *build
    command: [migrate]
    environment:
      RAZZ_OWNER_DATABASE: postgres://owner@postgres/razz?sslmode=disable
      PGPASSWORD: ${OWNER_PASSWORD:?run ./make-passwords first}
    networks: [database]
    depends_on:
      postgres:
        condition: service_healthy
    healthcheck:
      disable: true

  # Runs at each start, and stops when it is done. Creates the key that encrypts decks, but only for a database without
  # any. Otherwise play would go on with a second key, whose decks are lost when somebody copies the first one back.
  deck-key:
    <<: *locked-down
    build:
      <<: *build
      target: setup
    command:
      - |
        set -e
        test ! -e /keys/razz.key || exit 0
        needed=$$(razz-dealer keys list)
        if test -n "$$needed"; then
          echo "The database has encrypted decks, but /keys/razz.key is missing. It needs:"
          echo "$$needed"
          echo "Put the key back from a backup, as in docs/operate/containers.md#restore. If it is lost for good, run:"
          echo "  docker compose run --rm keys 'razz-dealer keys new /keys/razz.key'"
          echo "Open hands can then only be voided, and the hole cards of past hands stay unreadable."
          exit 2
        fi >&2
        razz-dealer keys new /keys/razz.key
    environment:
      RAZZ_DATABASE: postgres://dealer@postgres/razz?sslmode=disable
      PGPASSWORD: ${DEALER_PASSWORD:?run ./make-passwords first}
    volumes:
      - keys:/keys
    networks: [database]
    depends_on:
      migrate:
        condition: service_completed_successfully

  # Runs at each start, and stops when it is done. Creates the key of the log if it does not exist, and starts the log
  # of an unused database. Any other database may be restored or rewritten, so only a person starts its log.
  # The job tries once for each key. Otherwise the owner of the database could empty it, and the next restart would sign
  # a second history. So the reminder is not in the database.
  log-key:
    <<: *locked-down
    build:
      <<: *build
      target: setup
    command:
      - |
        set -e
        key=$${RAZZ_TLOG_KEY_FILE%%:*}
        test -n "$$key" || exit 0
        if ! test -e "$$key"; then
          echo pending >"$$key.start"
          razz-dealer tlog new-key "$$key" --name "$${LOG_NAME:?is not set in .env}"
        fi
        if test -s "$$key.start"; then
          razz-dealer tlog start --if-unused --tlog-key-file "$$key"
          : >"$$key.start"
        fi
    environment:
      LOG_NAME:
      RAZZ_TLOG_KEY_FILE:
      RAZZ_DATABASE: postgres://dealer@postgres/razz?sslmode=disable
      PGPASSWORD: ${DEALER_PASSWORD:?run ./make-passwords first}
    volumes:
      - keys:/keys
    networks: [database]
    depends_on:
      migrate:
        condition: service_completed_successfully
      # If the whole volume is lost, that service fails before this one creates a key.
      deck-key:
        condition: service_completed_successfully

  # Runs only when it is named, as in `docker compose run --rm owner keys rotate deck`. It is for the commands that
  # change a key file, or need both a key and the owner of the schema.
  owner:
    <<: *locked-down
    profiles: [owner]
    build: *build
    command: [--help]
    ulimits:
      core: 0
    environment:
      RAZZ_DATABASE: postgres://owner@postgres/razz?sslmode=disable
      PGPASSWORD: ${OWNER_PASSWORD:?run ./make-passwords first}
      RAZZ_KEY_FILE: /keys/razz.key
      RAZZ_TLOG_KEY_FILE:
    volumes:
      - keys:/keys
    networks: [database]
    depends_on:
      postgres:
        condition: service_healthy
    healthcheck:
      disable: true

  postgres:
    <<: *locked-down
    image: ${POSTGRES_IMAGE:-postgres:18.7-trixie}
    user: postgres
    environment:
      POSTGRES_DB: razz
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?run ./make-passwords first}
      OWNER_PASSWORD: ${OWNER_PASSWORD:?run ./make-passwords first}
      DEALER_PASSWORD: ${DEALER_PASSWORD:?run ./make-passwords first}
    restart: unless-stopped
    stop_grace_period: 2m
    shm_size: 256m
    volumes:
      - database:/var/lib/postgresql
      - ./roles.sql:/docker-entrypoint-initdb.d/roles.sql:ro
    tmpfs: [/tmp, "/var/run/postgresql:mode=1777"]
    networks: [database]
    healthcheck:
      # Use TCP. While the database is being created, the server answers only on its socket.
      # Log in, which pg_isready does not do: after a failed first start, Postgres restarts without running roles.sql.
      test:
        - CMD-SHELL
        - PGPASSWORD="$$DEALER_PASSWORD" psql --host=127.0.0.1 --username=dealer --dbname=razz --command='SELECT 1'
      interval: 5s
      start_period: 1m

  collector:
    <<: *watcher
    image: ${COLLECTOR_IMAGE:-otel/opentelemetry-collector:0.164.0}
    volumes:
      - ./collector.yaml:/etc/otelcol/config.yaml:ro
    networks: [telemetry]
    # No health check: the image has no program for it.

  prometheus:
    <<: *watcher
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.15.0}
    command:
      - --config.file=/etc/prometheus/prometheus.yaml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=30d
      - --storage.tsdb.retention.size=5GB
    volumes:
      - metrics:/prometheus
      - ./prometheus.yaml:/etc/prometheus/prometheus.yaml:ro
      - ./alerts.yaml:/etc/prometheus/alerts.yaml:ro
    networks: [telemetry]
    healthcheck:
      test: [CMD, wget, --quiet, --spider, "http://127.0.0.1:9090/-/ready"]
      interval: 10s
      start_period: 1m

  grafana:
    <<: *watcher
    image: ${GRAFANA_IMAGE:-grafana/grafana:13.2.4}
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?run ./make-passwords first}
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/dashboard.json
      # Grafana would stop its Prometheus plugin for an update, but could not write the new version.
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_PLUGINS_PREINSTALL_AUTO_UPDATE: "false"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_NEWS_NEWS_FEED_ENABLED: "false"
    volumes:
      - ./grafana/datasource.yaml:/etc/grafana/provisioning/datasources/razz.yaml:ro
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/razz.yaml:ro
      - ./grafana/dashboard.json:/etc/grafana/dashboards/dashboard.json:ro
      # Alerts link to it.
      - ../docs/operate/alerts.md:/usr/share/grafana/public/alerts.txt:ro
    # Grafana stores nothing. Everything comes from the files above and from Prometheus.
    tmpfs: [/tmp, "/var/lib/grafana:mode=1777"]
    networks: [published, telemetry]
    ports: ["127.0.0.1:3000:3000"]
    healthcheck:
      test: [CMD, wget, --quiet, --spider, "http://127.0.0.1:3000/api/health"]
      interval: 10s
      start_period: 1m

networks:
  # Only this network can publish ports. The others are internal.
  published:
  calls:
    internal: true
  database:
    internal: true
  telemetry:
    internal: true

volumes:
  database:
  keys:
  tokens:
  witness-1:
  witness-2:
  metrics:

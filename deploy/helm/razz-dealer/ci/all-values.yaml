# Uses every option, for ../../check.
image: {repository: registry.example/razz-dealer, pullSecrets: [{name: registry}]}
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
monitoring: {enabled: true, labels: {release: prometheus}, runbooks: https://wiki.example/alerts.md}
nodeSelector: {pool: poker}
tolerations: [{key: poker, operator: Exists}]

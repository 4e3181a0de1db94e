# Adds a webhook to compose.yaml. docs/operate/containers.md#webhooks explains how.
services:
  dealer-1: &posting
    environment:
      RAZZ_WEBHOOK_URL: ${RAZZ_WEBHOOK_URL:?set it in .env}
      RAZZ_WEBHOOK_SECRET_FILE: ${RAZZ_WEBHOOK_SECRET_FILE:-/keys/webhook.secret}
      RAZZ_WEBHOOK_FROM_NOW:
      RAZZ_WEBHOOK_ALLOW_HTTP:
      RAZZ_WEBHOOK_TIMEOUT_MS:
    networks: [webhooks]
  dealer-2: *posting

networks:
  # The other networks of the dealers have no way out.
  webhooks:

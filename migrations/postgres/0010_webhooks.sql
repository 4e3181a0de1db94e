-- How far each webhook has come. Its URL and its secrets are never stored.
CREATE TABLE webhooks (
    name         text PRIMARY KEY,
    -- The tree of the entries that the receiver has accepted.
    size         bigint NOT NULL CHECK (size >= 0),
    root         bytea NOT NULL CHECK (octet_length(root) = 32),
    -- Where the post ends that was tried and not accepted yet. Every retry has the same entries.
    post_end     bigint CHECK (post_end > size),
    failures     bigint NOT NULL DEFAULT 0,
    -- Only the holder may post before `not_before`. With a holder that is a lease, without one a backoff.
    holder       bytea,
    not_before   timestamptz NOT NULL DEFAULT now(),
    -- NULL if the last accepted post has reached the end of the log.
    behind_since timestamptz
) WITH (fillfactor = 10);

GRANT SELECT, INSERT, UPDATE ON webhooks TO razz_dealer;

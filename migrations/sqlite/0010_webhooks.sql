-- How far each webhook has come. Its URL and its secrets are never stored. Times are in seconds since 1970.
CREATE TABLE webhooks (
    name         TEXT    PRIMARY KEY,
    -- The tree of the entries that the receiver has accepted.
    size         INTEGER NOT NULL CHECK (size >= 0),
    root         BLOB    NOT NULL CHECK (length(root) = 32),
    -- Where the post ends that was tried and not accepted yet. Every retry has the same entries.
    post_end     INTEGER CHECK (post_end > size),
    failures     INTEGER NOT NULL DEFAULT 0,
    -- The end of the backoff.
    not_before   REAL    NOT NULL DEFAULT 0,
    -- NULL if the last accepted post has reached the end of the log.
    behind_since REAL
) STRICT, WITHOUT ROWID;

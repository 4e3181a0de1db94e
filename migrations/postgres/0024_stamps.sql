-- Stamps reveal that a database is a copy, and store that the room is held. Older dealers ignore them.
--
-- The table has no unique key, so that pg_repack skips it: rewriting a row changes its xmin.
CREATE TABLE stamps (
    -- The low 32 bits of the transaction that added the row. They equal its xmin, unless the row was copied.
    xid          bigint NOT NULL,
    database_oid bigint NOT NULL,
    -- The start of the server, in microseconds since 1970.
    server_start bigint NOT NULL,
    -- The hosts, ports and database name in the URL of a dealer that has served. NULL in any other row.
    address      text,
    -- Why the room is held. NULL in any other row.
    lost         text,
    -- When a restore ended a hold, in microseconds since 1970. NULL in any other row.
    released_at  bigint
);
-- Without a key or this setting, a publication of all tables would forbid deleting a row.
ALTER TABLE stamps REPLICA IDENTITY FULL;

GRANT SELECT, INSERT, DELETE ON stamps TO razz_dealer;

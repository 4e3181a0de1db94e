-- The lease with which a platform shows that it is up. It has one row from the first renewal on. Times are in
-- microseconds since 1970. Older dealers would ignore a lapse, so no lease begins before `migrate --finish`.
CREATE TABLE platform_lease (
    only_row       bigint PRIMARY KEY CHECK (only_row = 1),
    -- NULL after the lease has been ended.
    renewed_at     bigint,
    -- The end of the last lapse. NULL if there has been none.
    unbroken_since bigint
);

GRANT SELECT, INSERT, UPDATE ON platform_lease TO razz_dealer;

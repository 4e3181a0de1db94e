-- The lease with which a platform shows that it is up. It has one row from the first renewal on. Times are in
-- microseconds since 1970. Older dealers would ignore a lapse, so they must not open the file.
CREATE TABLE platform_lease (
    only_row       INTEGER PRIMARY KEY CHECK (only_row = 1),
    -- NULL after the lease has been ended.
    renewed_at     INTEGER,
    -- The end of the last lapse. NULL if there has been none.
    unbroken_since INTEGER
) STRICT;

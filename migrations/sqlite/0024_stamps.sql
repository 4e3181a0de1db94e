-- Stamps store that the room is held, and when restores have ended a hold. Each row sets one column.
CREATE TABLE stamps (
    -- 1 if the file was a backup when it was first opened for writing.
    is_copy     INTEGER NOT NULL DEFAULT 0,
    -- Why the room is held.
    lost        TEXT,
    -- When a restore ended a hold, in microseconds since 1970.
    released_at INTEGER
) STRICT;

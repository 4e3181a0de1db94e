DO $$
DECLARE
    shift bigint;
BEGIN
    ALTER TABLE tlog_head DISABLE TRIGGER USER;
    ALTER TABLE tlog_hashes DISABLE TRIGGER USER;
    ALTER TABLE tlog_leaves DISABLE TRIGGER USER;
    DELETE FROM tlog_hashes;
    UPDATE tlog_head SET size = 0, root = sha256('');
    -- Renumber the leaves in two steps, because uniqueness is checked as each row is updated.
    shift := (SELECT max(n) + 1 FROM tlog_leaves);
    UPDATE tlog_leaves SET n = shift + new_n
    FROM (SELECT n AS old_n, row_number() OVER (ORDER BY n) - 1 AS new_n FROM tlog_leaves) AS ranked
    WHERE n = old_n AND old_n <> new_n;
    UPDATE tlog_leaves SET n = n - shift WHERE n >= shift;
    ALTER TABLE tlog_head ENABLE TRIGGER USER;
    ALTER TABLE tlog_hashes ENABLE TRIGGER USER;
    ALTER TABLE tlog_leaves ENABLE TRIGGER USER;
END
$$

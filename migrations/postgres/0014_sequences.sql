-- Logical replication copies rows, but not sequences. If they began again, exports would miss hands, and leaves would
-- enter the signed log in the wrong order. So each session checks them before it takes its first number.

-- Moves a sequence up to the highest number in use. Returns whether it was behind.
CREATE FUNCTION razz_mend_sequence(counter regclass) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = public, pg_temp SET lock_timeout = '100ms' SET jit = off AS $$
DECLARE
    -- A higher number is damage, and would use up the sequence.
    most constant bigint := 2 ^ 62;
    used bigint;
BEGIN
    CASE counter::text
    WHEN 'tlog_queue_id_seq' THEN
        SELECT max(id) INTO used FROM tlog_queue WHERE id < most;
    WHEN 'hand_ends' THEN
        BEGIN
            SELECT max(ended) INTO used FROM hand_players WHERE ended < most;
        EXCEPTION WHEN lock_not_available THEN
            -- Maintenance of an old month must not stop the game. With a value, the planner does not lock that month.
            EXECUTE 'SELECT max(ended) FROM hand_players WHERE ended < $1 AND hand >= $2' INTO used
            USING most, razz_first_id(date_trunc('month', now(), 'UTC'));
        END;
    END CASE;
    IF used IS NULL OR used <= coalesce(pg_sequence_last_value(counter), 0) THEN
        RETURN false;
    END IF;
    -- Another session may have mended it, and taken numbers since. So look again, under a lock.
    PERFORM pg_advisory_xact_lock(hashtext('razz_mend_sequence'));
    PERFORM setval(counter, used) WHERE used > coalesce(pg_sequence_last_value(counter), 0);
    RETURN true;
END
$$;

-- The next number of a sequence. The server's session remembers its last one, so this also works behind a pooler that
-- is switched to another database.
CREATE FUNCTION razz_next(counter regclass) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE
    setting constant text := 'razz.last_of_' || counter::oid;
    last    constant bigint := nullif(current_setting(setting, true), '');
    number  bigint := CASE WHEN last IS NOT NULL THEN nextval(counter) END;
BEGIN
    IF last IS NULL OR number <= last THEN
        PERFORM public.razz_mend_sequence(counter);
        number := nextval(counter);
    END IF;
    RETURN set_config(setting, number::text, false);
END
$$;

CREATE OR REPLACE FUNCTION razz_queue_leaf() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = public, pg_temp AS $$
DECLARE
    queued bytea;
BEGIN
    CASE TG_ARGV[0]
    WHEN 'E' THEN queued := razz_leaf('E', uuid_send(NEW.id), NEW.hands, NEW.last_hash) || uuid_send(NEW.hand);
    WHEN 'T' THEN queued := razz_leaf('T', uuid_send(NEW.table_id), NEW.seq, NEW.hash);
    WHEN 'W' THEN queued := razz_leaf('W', convert_to(NEW.player, 'UTF8'), NEW.seq, NEW.hash);
    END CASE;
    INSERT INTO tlog_queue (id, leaf) OVERRIDING SYSTEM VALUE VALUES (razz_next('tlog_queue_id_seq'), queued);
    RETURN NULL;
END
$$;

REVOKE EXECUTE ON FUNCTION razz_mend_sequence(regclass), razz_next(regclass) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION razz_mend_sequence(regclass), razz_next(regclass) TO razz_dealer;

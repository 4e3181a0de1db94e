-- Moves the hands of an old month to another tablespace while dealers play. See docs/operate/sizing.md.
--
--   psql OWNER_URL -X -v month=2027-01 -v tablespace=cold -f deploy/move-month.sql
--
-- You can stop it at any time, and run it again. `hands` stays, because `keys rewrap` writes there.
\set ON_ERROR_STOP on
\set AUTOCOMMIT on
\set QUIET on
\set SHOW_CONTEXT never
\if :{?month} \else \set month '' \endif
\if :{?tablespace} \else \set tablespace '' \endif
SET search_path = public, pg_temp;
SET timezone = 'UTC';
SET statement_timeout = 0;
SET default_transaction_isolation = 'read committed';
SET client_min_messages = warning;

CREATE PROCEDURE pg_temp.check_request(month text, space text) LANGUAGE plpgsql AS $$
DECLARE
    first timestamptz;
    part  text;
BEGIN
    IF month !~ '^2[0-9]{3}-(0[1-9]|1[0-2])$' THEN
        RAISE 'name a month, as in -v month=2027-01';
    ELSIF NOT EXISTS (SELECT FROM pg_tablespace WHERE spcname = space) THEN
        RAISE 'name a tablespace that exists, as in -v tablespace=cold';
    ELSIF NOT pg_has_role((SELECT relowner FROM pg_class WHERE oid = 'hands'::regclass), 'USAGE') THEN
        RAISE 'connect as the owner of the schema';
    ELSIF NOT pg_try_advisory_lock(hashtext('razz_move_month')) THEN
        RAISE 'another move is running: wait until it ends';
    END IF;
    first := month || '-01';
    IF first + interval '2 months' > now() THEN
        RAISE '% is too recent: choose a month before last month', month;
    END IF;
    FOREACH part IN ARRAY ARRAY['hand_records', 'hands', 'hand_players'] LOOP
        part := part || to_char(first, '_YYYY_MM');
        IF NOT EXISTS (SELECT FROM pg_inherits WHERE inhrelid = to_regclass(part) AND NOT inhdetachpending) THEN
            RAISE 'there is no partition %: choose another month, or attach it again', part;
        END IF;
    END LOOP;
    IF EXISTS (
        SELECT FROM tables
        WHERE hand_open AND hand >= razz_first_id(first) AND hand < razz_first_id(first + interval '1 month')
    ) THEN
        RAISE '% has an open hand: end it first', month;
    END IF;
END
$$;

CREATE PROCEDURE pg_temp.copy_rows(parent text, part text, key text, first timestamptz) LANGUAGE plpgsql AS $$
DECLARE
    copy text := 'moving_' || part;
    one  record;
BEGIN
    EXECUTE format('CREATE TABLE %I (LIKE %I INCLUDING ALL)', copy, parent);
    -- With this constraint, attaching reads no rows.
    EXECUTE format('ALTER TABLE %I ADD CONSTRAINT in_month CHECK (hand >= %L AND hand < %L), OWNER TO %s',
        copy, razz_first_id(first), razz_first_id(first + interval '1 month'),
        (SELECT relowner::regrole FROM pg_class WHERE oid = part::regclass));
    EXECUTE format('CREATE TRIGGER kept BEFORE TRUNCATE ON %I EXECUTE FUNCTION razz_refuse(%L)',
        copy, 'nothing is truncated');
    FOR one IN SELECT acl.* FROM pg_class, aclexplode(relacl) AS acl WHERE oid = part::regclass LOOP
        EXECUTE format('GRANT %s ON %I TO %s %s', one.privilege_type, copy,
            CASE one.grantee WHEN 0 THEN 'PUBLIC' ELSE one.grantee::regrole::text END,
            CASE WHEN one.is_grantable THEN 'WITH GRANT OPTION' END);
    END LOOP;
    -- The order in which `reconcile` reads. A row without a hand is evidence, so it is copied too.
    EXECUTE format('INSERT INTO %I SELECT r.* FROM %I r LEFT JOIN %I USING (hand) ORDER BY table_id, number, hand, %I',
        copy, part, 'hands' || to_char(first, '_YYYY_MM'), key);
END
$$;

-- A snapshot from before the copy would see an empty month after the swap.
CREATE PROCEDURE pg_temp.wait_for_readers(part text) LANGUAGE plpgsql AS $$
DECLARE
    copied xid := (SELECT xmin FROM pg_class WHERE oid = ('moving_' || part)::regclass);
    reader integer;
BEGIN
    FOR attempt IN 1..600 LOOP
        PERFORM pg_stat_clear_snapshot();
        SELECT pid INTO reader FROM pg_stat_activity
        WHERE datname = current_database() AND pid <> pg_backend_pid() AND usesysid IS NOT NULL
            AND age(backend_xmin) >= age(copied);
        IF NOT FOUND THEN RETURN; END IF;
        PERFORM pg_sleep(0.1);
    END LOOP;
    RAISE 'process % has an old snapshot: run this again when all long transactions have ended', reader;
END
$$;

-- Actions queue behind a lock that waits. So each attempt is short, and they get time to catch up.
CREATE PROCEDURE pg_temp.lock_briefly(parent text, part text) LANGUAGE plpgsql AS $$
BEGIN
    SET LOCAL lock_timeout = '500ms';
    FOR attempt IN 1..10 LOOP
        BEGIN
            EXECUTE format('LOCK ONLY %I, %I', parent, part);
            RETURN;
        EXCEPTION WHEN lock_not_available THEN
            PERFORM pg_sleep(1);
        END;
    END LOOP;
    RAISE '% is in use, and stays where it is: run this again when no backup or audit runs', part;
END
$$;

-- One transaction. DETACH CONCURRENTLY would commit alone, and hide the month.
CREATE PROCEDURE pg_temp.swap(parent text, part text, key text) LANGUAGE plpgsql AS $$
DECLARE
    copy    text := 'moving_' || part;
    bounds  text := (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE oid = part::regclass);
    differs boolean;
BEGIN
    EXECUTE format('LOCK %I IN SHARE MODE', part);
    EXECUTE format('LOCK %I', copy);
    EXECUTE format('SELECT count(*) > 0 FROM %I a FULL JOIN %I b USING (hand, %I)
        WHERE ROW(a.*) IS DISTINCT FROM ROW(b.*)', part, copy, key) INTO differs;
    IF differs THEN
        RAISE '% differs from its copy: run `razz-dealer reconcile`, and then this again', part;
    END IF;
    CALL pg_temp.lock_briefly(parent, part);
    EXECUTE format('ALTER TABLE %I DETACH PARTITION %I', parent, part);
    EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I %s', parent, copy, bounds);
    EXECUTE format('ALTER TABLE %I DROP CONSTRAINT in_month', copy);
    EXECUTE format('ALTER TABLE %I RENAME TO %I', part, 'moved_' || part);
    EXECUTE format('ALTER TABLE %I RENAME TO %I', copy, part);
END
$$;

CREATE PROCEDURE pg_temp.clean_up(part text) LANGUAGE plpgsql AS $$
DECLARE
    one text;
BEGIN
    EXECUTE format('DROP TABLE IF EXISTS %I, %I', 'moving_' || part, 'moved_' || part);
    FOR one IN
        SELECT relname FROM pg_index JOIN pg_class ON oid = indexrelid
        WHERE indrelid = part::regclass AND starts_with(relname, 'moving_')
    LOOP
        EXECUTE format('ALTER INDEX %I RENAME TO %I', one, replace(one, 'moving_', ''));
    END LOOP;
END
$$;

CALL pg_temp.check_request(:'month', :'tablespace');
SET default_tablespace = :'tablespace';

-- Each step is a transaction. A partition that has moved already needs only the first.
SELECT format(step, parent, part, key, :'month' || '-01', 'moving_' || part)
FROM (VALUES ('hand_records', 'seq'), ('hand_players', 'seat')) AS parents (parent, key),
    concat(parent, '_', replace(:'month', '-', '_')) AS part,
    unnest(ARRAY[
        'CALL pg_temp.clean_up(%2$L)',
        'CALL pg_temp.copy_rows(%L, %L, %L, %L)',
        'CALL pg_temp.wait_for_readers(%2$L)',
        'VACUUM (FREEZE, ANALYZE) %5$I',
        'CALL pg_temp.swap(%L, %L, %L)',
        'CALL pg_temp.clean_up(%2$L)'
    ]) WITH ORDINALITY AS steps (step, n)
WHERE n = 1 OR NOT EXISTS (
    SELECT FROM pg_class c, pg_database, pg_tablespace t
    WHERE c.oid = to_regclass(part) AND datname = current_database() AND spcname = :'tablespace'
        AND t.oid = coalesce(nullif(reltablespace, 0), dattablespace)
)
ORDER BY parent, n
\gexec
\echo :month is in the tablespace :tablespace

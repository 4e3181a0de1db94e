-- What the disturbances need in the database. None of it has an effect until a disturbance uses it.
CREATE SCHEMA other;
CREATE EXTENSION pg_stat_statements SCHEMA other;

CREATE FUNCTION other.fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';

-- Each of the dealer's tables gets a namesake in the other schema. Writes to the dealer's table fail while the setting
-- test.full is its name or 'all'.
SELECT
    format('CREATE TABLE other.%I ()', relname),
    format($$CREATE TRIGGER fail BEFORE INSERT OR UPDATE ON public.%I FOR EACH ROW
        WHEN (current_setting('test.full', true) IN ('all', %L)) EXECUTE FUNCTION other.fail()$$, relname, relname)
FROM pg_class
WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition \gexec

-- A payment is cancelled, loses its session, or is slow, if the name of its player says so.
CREATE FUNCTION other.disturb_payment() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF NEW.player = 'cancelled' THEN
        PERFORM pg_cancel_backend(pg_backend_pid());
    ELSIF NEW.player = 'terminated' THEN
        PERFORM pg_terminate_backend(pg_backend_pid());
    END IF;

    PERFORM pg_sleep(1);
    RETURN NEW;
END
$$;

CREATE TRIGGER disturb BEFORE INSERT ON public.wallet_records FOR EACH ROW
WHEN (NEW.player ~ '^(cancelled|terminated|slow-.*)$') EXECUTE FUNCTION other.disturb_payment();

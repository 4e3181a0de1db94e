-- The schema of razz-dealer for Postgres 15 or newer. Run it as the owner: `razz-dealer migrate`.
--
-- There are three kinds of streams. Every record holds the effect of one command, and is chained to the record before.
--   a hand     hand_records                 an action adds one row, and touches nothing else
--   a table    tables, table_records        players, settings, and the chips at the table
--   a wallet   wallets, wallet_records      each record is a transfer
--
-- razz_dealer is the role of those who serve. It can add records, but cannot change them or make chips.
-- razz_cashier can also bring chips in and take them out. The usual login is a member of both.
DO $$ BEGIN CREATE ROLE razz_dealer NOLOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END $$;
DO $$ BEGIN CREATE ROLE razz_cashier NOLOGIN; EXCEPTION WHEN duplicate_object THEN NULL; END $$;

-- The oldest version of the schema whose dealers may use this one. A migration that only adds something does not change
-- it, so that old and new dealers can serve together. Every other migration replaces this function.
CREATE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql IMMUTABLE RETURN 1;

CREATE TABLE tables (
    id         uuid PRIMARY KEY,
    created_at timestamptz NOT NULL DEFAULT now(),
    -- The last of its table_records.
    seq        integer NOT NULL,
    hash       bytea NOT NULL CHECK (octet_length(hash) = 32),
    -- For the lobby. The record has all settings.
    small_bet  bigint NOT NULL,
    seat_count smallint NOT NULL CHECK (seat_count BETWEEN 2 AND 8),
    closed     boolean NOT NULL,
    -- The pause after which a dealer deals the next hand without a request, in milliseconds. NULL: it does not.
    deal_after integer,
    -- A player leaves when the hand is over.
    leaving    boolean NOT NULL DEFAULT false,
    -- How many hands were dealt, the latest one, and whether it is neither settled nor voided.
    hands      integer NOT NULL DEFAULT 0,
    hand       uuid,
    hand_open  boolean NOT NULL DEFAULT false,
    -- If that hand has been idle for so long, a dealer must look at it. In milliseconds, 0: never. It is stored here,
    -- because a lookup in `hands` would double the cost of the search for idle hands.
    wake_after integer NOT NULL DEFAULT 0,
    -- The hash of the last record of the latest hand that has ended. The next hand continues its chain.
    last_hash  bytea CHECK (octet_length(last_hash) = 32),
    -- Who sits where.
    p1 text, p2 text, p3 text, p4 text, p5 text, p6 text, p7 text, p8 text,
    -- What each seat holds. During a hand, this is what it held before. The end of the hand adds what it won or lost.
    s1 bigint NOT NULL DEFAULT 0, s2 bigint NOT NULL DEFAULT 0, s3 bigint NOT NULL DEFAULT 0,
    s4 bigint NOT NULL DEFAULT 0, s5 bigint NOT NULL DEFAULT 0, s6 bigint NOT NULL DEFAULT 0,
    s7 bigint NOT NULL DEFAULT 0, s8 bigint NOT NULL DEFAULT 0,
    -- The rake that the house has not collected yet.
    rake       bigint NOT NULL DEFAULT 0,
    -- What was bought in, less what was taken away. Only a transfer changes it, so no dealer can make chips.
    bank       bigint NOT NULL DEFAULT 0,
    CONSTRAINT no_chip_made CHECK (s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8 + rake = bank),
    CONSTRAINT none_below_zero CHECK (least(s1, s2, s3, s4, s5, s6, s7, s8, rake) >= 0),
    CONSTRAINT chip_limit CHECK (bank <= 1000000000000000)
) -- Half of each page is free, so that a hand changes the row within its page and touches no index.
WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0.02);
-- Tables stay for ever, but only few are open. The lobby and the search for idle hands read these. Players may still
-- have to leave a closed table.
CREATE INDEX open_tables ON tables (id) WHERE NOT closed OR leaving;
CREATE INDEX lobby ON tables (created_at, id) WHERE NOT closed;
CREATE INDEX lobby_with_closed ON tables (created_at, id);

CREATE TABLE table_records (
    table_id   uuid NOT NULL REFERENCES tables,
    stored_at  timestamptz NOT NULL DEFAULT now(),
    seq        integer NOT NULL,
    actor      text NOT NULL,
    request_id text NOT NULL,
    hash       bytea NOT NULL CHECK (octet_length(hash) = 32),
    -- The whole table as it then is, without chips and hands.
    bytes      bytea NOT NULL CHECK (octet_length(bytes) <= 262144),
    PRIMARY KEY (table_id, seq),
    -- A request is carried out once.
    CONSTRAINT table_requests UNIQUE (table_id, actor, request_id)
);

-- Everything about hands is partitioned by the id of the hand. That begins with the time at which the hand began, so a
-- lookup uses the partition of one month, however many there are. There is no default partition: it would hide a hand
-- with a wrong time, and it would keep months from being attached and detached.
CREATE TABLE hand_records (
    hand       uuid NOT NULL,
    stored_at  timestamptz NOT NULL DEFAULT now(),
    seq        integer NOT NULL,
    hash       bytea NOT NULL CHECK (octet_length(hash) = 32),
    bytes      bytea NOT NULL CHECK (octet_length(bytes) <= 262144),
    -- The whole concurrency control of actions: of two dealers that act on the same state, one gets this key.
    PRIMARY KEY (hand, seq)
) PARTITION BY RANGE (hand);

CREATE TABLE hands (
    hand       uuid PRIMARY KEY,
    table_id   uuid NOT NULL,
    number     integer NOT NULL,
    -- The deck, encrypted with a key that is not in the database.
    key_id     bytea NOT NULL CHECK (octet_length(key_id) <= 64),
    sealed     bytea NOT NULL CHECK (octet_length(sealed) <= 4096)
) PARTITION BY RANGE (hand);
CREATE INDEX hands_by_table ON hands (table_id, number);
CREATE INDEX hands_by_time ON hands (table_id, hand);

-- Numbers the ends of hands.
CREATE SEQUENCE hand_ends;

-- What each player has put in and won, stored when the hand ends. `won + rake - put_in` adds up to zero in each hand.
CREATE TABLE hand_players (
    hand       uuid NOT NULL,
    put_in     bigint NOT NULL,
    won        bigint NOT NULL,
    rake       bigint NOT NULL,
    -- The number of the hand's end, counted over all tables. Exports read hands in this order.
    ended      bigint NOT NULL,
    seat       smallint NOT NULL,
    player     text NOT NULL,
    PRIMARY KEY (hand, seat)
) PARTITION BY RANGE (hand);
CREATE INDEX hands_by_player ON hand_players (player, hand);
CREATE INDEX hands_by_end ON hand_players (ended);

CREATE TABLE wallets (
    player     text PRIMARY KEY,
    seq        integer NOT NULL,
    hash       bytea NOT NULL CHECK (octet_length(hash) = 32),
    balance    bigint NOT NULL,
    CONSTRAINT balance_too_low CHECK (balance >= 0),
    CONSTRAINT chip_limit CHECK (balance <= 1000000000000000)
) WITH (fillfactor = 70);

CREATE TABLE wallet_records (
    -- Checked at the end of the transaction, because a trigger creates the wallet.
    player     text NOT NULL REFERENCES wallets DEFERRABLE INITIALLY DEFERRED,
    stored_at  timestamptz NOT NULL DEFAULT now(),
    -- What the wallet gains. Below zero: what it loses.
    amount     bigint NOT NULL CHECK (abs(amount) BETWEEN 1 AND 1000000000000000),
    seq        integer NOT NULL,
    -- The other side: a seat of a table, or its rake as seat 0. NULL: the outside.
    seat       smallint CHECK (seat BETWEEN 0 AND 8),
    table_id   uuid REFERENCES tables,
    -- The record of the table that was made together with this one.
    table_seq  integer,
    actor      text NOT NULL,
    request_id text NOT NULL,
    hash       bytea NOT NULL CHECK (octet_length(hash) = 32),
    bytes      bytea NOT NULL CHECK (octet_length(bytes) <= 262144),
    PRIMARY KEY (player, seq),
    -- The transfers of a table in their order. A table record moves chips once.
    CONSTRAINT table_transfers UNIQUE (table_id, table_seq),
    CHECK (num_nulls(table_id, table_seq, seat) IN (0, 3))
);
-- Deposits and withdrawals are carried out once. All other requests count at their table.
CREATE UNIQUE INDEX wallet_requests ON wallet_records (player, actor, request_id) WHERE table_id IS NULL;
-- The transfers of a wallet at one table, and those of a wallet or a table within some time.
CREATE INDEX wallet_tables ON wallet_records (player, table_id, seq) WHERE table_id IS NOT NULL;
CREATE INDEX wallet_times ON wallet_records (player, stored_at);
CREATE INDEX table_times ON wallet_records (table_id, stored_at) WHERE table_id IS NOT NULL;

-- The keys that decks are no longer sealed with.
CREATE TABLE deck_keys (
    key_id     bytea PRIMARY KEY,
    retired    boolean NOT NULL
);

-- Moves the chips of a transfer. Nothing else changes `bank` and `balance`.
CREATE FUNCTION razz_move_chips() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = public, pg_temp AS $$
DECLARE
    gain bigint := NEW.amount;
    at integer := NEW.seat;
BEGIN
    IF at IS NULL THEN
        IF NOT pg_has_role(session_user, 'razz_cashier', 'MEMBER') THEN
            RAISE insufficient_privilege
                USING MESSAGE = 'only a member of razz_cashier can bring chips in or take them out';
        END IF;
    ELSE
        UPDATE tables SET
            bank = bank - gain, rake = rake - gain * (at = 0)::int,
            s1 = s1 - gain * (at = 1)::int, s2 = s2 - gain * (at = 2)::int,
            s3 = s3 - gain * (at = 3)::int, s4 = s4 - gain * (at = 4)::int,
            s5 = s5 - gain * (at = 5)::int, s6 = s6 - gain * (at = 6)::int,
            s7 = s7 - gain * (at = 7)::int, s8 = s8 - gain * (at = 8)::int
        WHERE id = NEW.table_id
            AND NEW.player = CASE at WHEN 0 THEN 'house' ELSE (ARRAY[p1, p2, p3, p4, p5, p6, p7, p8])[at] END;
        IF NOT FOUND THEN
            RAISE EXCEPTION 'the seat belongs to another player' USING ERRCODE = 'RZ001';
        END IF;
    END IF;
    IF NEW.seq = 1 THEN
        INSERT INTO wallets (player, seq, hash, balance) VALUES (NEW.player, 1, NEW.hash, gain);
    ELSE
        UPDATE wallets SET seq = NEW.seq, hash = NEW.hash, balance = balance + gain
        WHERE player = NEW.player AND seq = NEW.seq - 1;
        IF NOT FOUND THEN
            RAISE unique_violation USING MESSAGE = 'the wallet has moved on';
        END IF;
    END IF;
    RETURN NULL;
END
$$;
CREATE TRIGGER move_chips AFTER INSERT ON wallet_records FOR EACH ROW EXECUTE FUNCTION razz_move_chips();

CREATE FUNCTION razz_refuse() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    RAISE EXCEPTION USING MESSAGE = TG_ARGV[0], ERRCODE = 'RZ001';
END
$$;

-- A table only moves forward: one record or one hand at a time. Without a transfer, its chips move only when a hand
-- ends. The condition costs almost nothing, and the function runs only if something is wrong.
CREATE TRIGGER moves_forward BEFORE UPDATE ON tables FOR EACH ROW WHEN (
    NEW.seq NOT IN (OLD.seq, OLD.seq + 1)
    OR NEW.hands NOT IN (OLD.hands, OLD.hands + 1)
    OR NEW.hands > OLD.hands AND (OLD.hand_open OR NOT NEW.hand_open)
    OR NEW.hands = OLD.hands AND (NEW.hand IS DISTINCT FROM OLD.hand OR NEW.hand_open > OLD.hand_open)
    OR NEW.bank = OLD.bank AND (
        NEW.rake < OLD.rake
        OR NEW.hand_open >= OLD.hand_open AND (NEW.s1, NEW.s2, NEW.s3, NEW.s4, NEW.s5, NEW.s6, NEW.s7, NEW.s8)
            <> (OLD.s1, OLD.s2, OLD.s3, OLD.s4, OLD.s5, OLD.s6, OLD.s7, OLD.s8)
    )
) EXECUTE FUNCTION razz_refuse('a table only moves forward, and its chips only when a hand ends');

-- A player keeps their seat as long as they have chips there.
CREATE TRIGGER keeps_players BEFORE UPDATE ON tables FOR EACH ROW WHEN (
    OLD.s1 > 0 AND OLD.p1 IS DISTINCT FROM NEW.p1 OR OLD.s2 > 0 AND OLD.p2 IS DISTINCT FROM NEW.p2
    OR OLD.s3 > 0 AND OLD.p3 IS DISTINCT FROM NEW.p3 OR OLD.s4 > 0 AND OLD.p4 IS DISTINCT FROM NEW.p4
    OR OLD.s5 > 0 AND OLD.p5 IS DISTINCT FROM NEW.p5 OR OLD.s6 > 0 AND OLD.p6 IS DISTINCT FROM NEW.p6
    OR OLD.s7 > 0 AND OLD.p7 IS DISTINCT FROM NEW.p7 OR OLD.s8 > 0 AND OLD.p8 IS DISTINCT FROM NEW.p8
) EXECUTE FUNCTION razz_refuse('a player with chips at the table keeps the seat');

-- Without this, a forged second hand with the same number could make a dealer open the deck of a real one.
CREATE FUNCTION razz_check_hand() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = public, pg_temp AS $$
BEGIN
    PERFORM FROM tables WHERE id = NEW.table_id AND hand = NEW.hand AND hands = NEW.number;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'a new hand is the latest one of its table' USING ERRCODE = 'RZ001';
    END IF;
    RETURN NULL;
END
$$;
CREATE TRIGGER latest_of_its_table AFTER INSERT ON hands FOR EACH ROW EXECUTE FUNCTION razz_check_hand();

-- Records are final, for the owner too.
CREATE TRIGGER final BEFORE UPDATE OR DELETE ON table_records FOR EACH ROW
EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER final BEFORE UPDATE OR DELETE ON wallet_records FOR EACH ROW
EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER final BEFORE UPDATE OR DELETE ON hand_records FOR EACH ROW
EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER final BEFORE UPDATE OR DELETE ON hand_players FOR EACH ROW
EXECUTE FUNCTION razz_refuse('a result is never changed or deleted');
CREATE TRIGGER final BEFORE DELETE ON hands FOR EACH ROW EXECUTE FUNCTION razz_refuse('a hand is never deleted');
CREATE TRIGGER final BEFORE DELETE ON tables FOR EACH ROW EXECUTE FUNCTION razz_refuse('a table is never deleted');
CREATE TRIGGER final BEFORE DELETE ON wallets FOR EACH ROW EXECUTE FUNCTION razz_refuse('a wallet is never deleted');
-- The same deck can be sealed with another key. Nothing else of a hand changes.
CREATE TRIGGER only_the_key BEFORE UPDATE ON hands FOR EACH ROW
WHEN ((NEW.hand, NEW.table_id, NEW.number) <> (OLD.hand, OLD.table_id, OLD.number) OR NEW.key_id = OLD.key_id)
EXECUTE FUNCTION razz_refuse('a deck is only sealed again, with another key');

-- The first id of a hand that begins at this time.
CREATE FUNCTION razz_first_id(t timestamptz) RETURNS uuid LANGUAGE sql IMMUTABLE PARALLEL SAFE RETURN
    (lpad(to_hex((extract(epoch FROM t) * 1000)::bigint), 12, '0') || repeat('0', 20))::uuid;

-- Creates the missing partitions of last month, this month and so many months ahead. Each is created by itself and then
-- attached, so that nobody has to wait. Dealers call this now and then. It runs with the rights of the owner.
CREATE FUNCTION razz_make_months(ahead integer) RETURNS void LANGUAGE plpgsql SECURITY DEFINER
SET search_path = public, pg_temp SET timezone = 'UTC' SET lock_timeout = '2s' AS $$
DECLARE
    parent text;
    part   text;
    first  timestamptz;
BEGIN
    PERFORM pg_advisory_xact_lock(hashtext('razz_make_months'));
    FOR month IN -1..least(ahead, 12) LOOP
        first := date_trunc('month', now()) + make_interval(months => month);
        FOREACH parent IN ARRAY ARRAY['hand_records', 'hands', 'hand_players'] LOOP
            part := parent || to_char(first, '_YYYY_MM');
            CONTINUE WHEN to_regclass(part) IS NOT NULL;
            EXECUTE format('CREATE TABLE %I (LIKE %I INCLUDING ALL)', part, parent);
            EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)',
                parent, part, razz_first_id(first), razz_first_id(first + interval '1 month'));
            EXECUTE format('CREATE TRIGGER kept BEFORE TRUNCATE ON %I EXECUTE FUNCTION razz_refuse(%L)',
                part, 'nothing is truncated');
        END LOOP;
    END LOOP;
END
$$;
DO $$
DECLARE
    one text;
BEGIN
    FOREACH one IN ARRAY ARRAY[
        'tables', 'table_records', 'wallets', 'wallet_records', 'hand_records', 'hands', 'hand_players'
    ] LOOP
        EXECUTE format('CREATE TRIGGER kept BEFORE TRUNCATE ON %I EXECUTE FUNCTION razz_refuse(%L)',
            one, 'nothing is truncated');
    END LOOP;
END
$$;

-- Whoever may execute a trigger function can attach it to a table of their own.
REVOKE EXECUTE ON FUNCTION razz_move_chips(), razz_check_hand(), razz_refuse(), razz_make_months(integer)
    FROM PUBLIC;
GRANT EXECUTE ON FUNCTION razz_make_months(integer) TO razz_dealer;

-- No `stored_at` is granted: that time is always the database's.
GRANT SELECT ON ALL TABLES IN SCHEMA public TO razz_dealer;
GRANT USAGE, SELECT ON SEQUENCE hand_ends TO razz_dealer;
GRANT INSERT (id, seq, hash, small_bet, seat_count, closed) ON tables TO razz_dealer;
GRANT UPDATE (seq, hash, small_bet, seat_count, closed, deal_after, leaving, hands, hand, hand_open, wake_after,
    last_hash, p1, p2, p3, p4, p5, p6, p7, p8, s1, s2, s3, s4, s5, s6, s7, s8, rake) ON tables TO razz_dealer;
GRANT INSERT (table_id, seq, actor, request_id, hash, bytes) ON table_records TO razz_dealer;
GRANT INSERT (hand, seq, hash, bytes) ON hand_records TO razz_dealer;
GRANT INSERT (hand, table_id, number, key_id, sealed) ON hands TO razz_dealer;
GRANT INSERT (hand, seat, player, put_in, won, rake, ended) ON hand_players TO razz_dealer;
GRANT INSERT (player, seq, actor, request_id, amount, table_id, table_seq, seat, hash, bytes)
    ON wallet_records TO razz_dealer;

SELECT razz_make_months(1);

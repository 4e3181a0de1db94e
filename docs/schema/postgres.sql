-- The schema of a new database, written by docs/generate-schema. This file is for reading: do not edit or run it.
-- The comments in migrations/postgres/ give the reasons.
-- The monthly partitions are left out. razz_make_months creates them.
-- Plain queries of these tables can mislead. For an audit, use the views of docs/audit/sql.md.

CREATE TABLE _sqlx_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);
ALTER TABLE ONLY _sqlx_migrations
    ADD CONSTRAINT _sqlx_migrations_pkey PRIMARY KEY (version);
GRANT SELECT ON TABLE _sqlx_migrations TO razz_dealer;

CREATE TABLE deck_keys (
    key_id bytea NOT NULL,
    retired boolean NOT NULL
);
ALTER TABLE ONLY deck_keys
    ADD CONSTRAINT deck_keys_pkey PRIMARY KEY (key_id);
GRANT SELECT ON TABLE deck_keys TO razz_dealer;

CREATE SEQUENCE hand_ends
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
GRANT SELECT,USAGE ON SEQUENCE hand_ends TO razz_dealer;

-- Warning: A count includes voided hands, and a plain sum mixes currencies.
CREATE TABLE hand_players (
    hand uuid NOT NULL,
    put_in bigint NOT NULL,
    won bigint NOT NULL,
    rake bigint NOT NULL,
    ended bigint NOT NULL,
    seat smallint NOT NULL,
    player text NOT NULL
)
PARTITION BY RANGE (hand);
ALTER TABLE ONLY hand_players
    ADD CONSTRAINT hand_players_pkey PRIMARY KEY (hand, seat);
CREATE INDEX hands_by_end ON ONLY hand_players USING btree (ended);
CREATE INDEX hands_by_player ON ONLY hand_players USING btree (player, hand);
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON hand_players FOR EACH ROW EXECUTE FUNCTION razz_refuse('a result is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON hand_players FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT ON TABLE hand_players TO razz_dealer;
GRANT INSERT (hand, put_in, won, rake, ended, seat, player) ON TABLE hand_players TO razz_dealer;

-- Warning: bytes is protobuf, and can contain a seed. Reports do not use stored_at.
CREATE TABLE hand_records (
    hand uuid NOT NULL,
    stored_at timestamp with time zone DEFAULT now() NOT NULL,
    seq integer NOT NULL,
    hash bytea NOT NULL,
    bytes bytea NOT NULL,
    CONSTRAINT hand_records_bytes_check CHECK ((octet_length(bytes) <= 262144)),
    CONSTRAINT hand_records_hash_check CHECK ((octet_length(hash) = 32))
)
PARTITION BY RANGE (hand);
ALTER TABLE ONLY hand_records
    ADD CONSTRAINT hand_records_pkey PRIMARY KEY (hand, seq);
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON hand_records FOR EACH ROW EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON hand_records FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT ON TABLE hand_records TO razz_dealer;
GRANT INSERT (hand, seq, hash, bytes) ON TABLE hand_records TO razz_dealer;

CREATE TABLE hands (
    hand uuid NOT NULL,
    table_id uuid NOT NULL,
    number integer NOT NULL,
    key_id bytea NOT NULL,
    sealed bytea NOT NULL,
    CONSTRAINT hands_key_id_check CHECK ((octet_length(key_id) <= 64)),
    CONSTRAINT hands_sealed_check CHECK ((octet_length(sealed) <= 4096))
)
PARTITION BY RANGE (hand);
ALTER TABLE ONLY hands
    ADD CONSTRAINT hands_pkey PRIMARY KEY (hand);
CREATE INDEX hands_by_table ON ONLY hands USING btree (table_id, number);
CREATE INDEX hands_by_time ON ONLY hands USING btree (table_id, hand);
CREATE TRIGGER final BEFORE DELETE ON hands FOR EACH ROW EXECUTE FUNCTION razz_refuse('a hand is never deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON hands FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
CREATE TRIGGER latest_of_its_table AFTER INSERT ON hands FOR EACH ROW EXECUTE FUNCTION razz_check_hand();
CREATE TRIGGER only_the_key BEFORE UPDATE ON hands FOR EACH ROW WHEN ((((new.hand <> old.hand) OR (new.table_id <> old.table_id) OR (new.number <> old.number)) OR (new.key_id = old.key_id))) EXECUTE FUNCTION razz_refuse('a deck is only sealed again, with another key');
GRANT SELECT ON TABLE hands TO razz_dealer;
GRANT INSERT (hand, table_id, number, key_id, sealed) ON TABLE hands TO razz_dealer;

CREATE TABLE pending_suspensions (
    id text DEFAULT gen_random_uuid() NOT NULL,
    player text NOT NULL
);
ALTER TABLE ONLY pending_suspensions
    ADD CONSTRAINT pending_suspensions_pkey PRIMARY KEY (id);
GRANT SELECT,INSERT,DELETE ON TABLE pending_suspensions TO razz_dealer;

CREATE TABLE platform_lease (
    only_row bigint NOT NULL,
    renewed_at bigint,
    unbroken_since bigint,
    CONSTRAINT platform_lease_only_row_check CHECK ((only_row = 1))
);
ALTER TABLE ONLY platform_lease
    ADD CONSTRAINT platform_lease_pkey PRIMARY KEY (only_row);
GRANT SELECT,INSERT,UPDATE ON TABLE platform_lease TO razz_dealer;

CREATE TABLE report_cursor (
    version bigint NOT NULL,
    generation bigint NOT NULL,
    size bigint NOT NULL,
    root bytea NOT NULL,
    unreadable bigint NOT NULL,
    only_row bigint NOT NULL,
    CONSTRAINT report_cursor_only_row_check CHECK ((only_row = 1))
);
ALTER TABLE ONLY report_cursor
    ADD CONSTRAINT report_cursor_pkey PRIMARY KEY (only_row);
GRANT SELECT ON TABLE report_cursor TO razz_dealer;
GRANT UPDATE (size, root, unreadable) ON TABLE report_cursor TO razz_dealer;

CREATE TABLE report_hands (
    n bigint NOT NULL,
    at bigint NOT NULL,
    table_seq bigint NOT NULL,
    number bigint NOT NULL,
    table_id bytea NOT NULL,
    hand bytea NOT NULL,
    currency text NOT NULL COLLATE pg_catalog."C",
    facts bytea NOT NULL
);
ALTER TABLE ONLY report_hands
    ADD CONSTRAINT report_hands_pkey PRIMARY KEY (n);
CREATE INDEX report_hands_by_table ON report_hands USING btree (table_id, table_seq);
CREATE INDEX report_hands_by_time ON report_hands USING btree (currency, at, n);
GRANT SELECT,INSERT ON TABLE report_hands TO razz_dealer;

CREATE TABLE report_openings (
    n bigint NOT NULL,
    table_seq bigint NOT NULL,
    table_id bytea NOT NULL
);
ALTER TABLE ONLY report_openings
    ADD CONSTRAINT report_openings_pkey PRIMARY KEY (n);
CREATE INDEX report_openings_by_table ON report_openings USING btree (table_id, table_seq);
GRANT SELECT,INSERT ON TABLE report_openings TO razz_dealer;

-- Warning: A plain sum is six times the rake, which is stored for the room, each table and each player, both by day and
-- by quarter of an hour.
CREATE TABLE report_rake (
    currency text NOT NULL COLLATE pg_catalog."C",
    kind bigint NOT NULL,
    is_day boolean NOT NULL,
    start bigint NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    rake bigint NOT NULL,
    hands bigint NOT NULL
)
WITH (fillfactor='70');
ALTER TABLE ONLY report_rake
    ADD CONSTRAINT report_rake_pkey PRIMARY KEY (currency, kind, is_day, start, name);
GRANT SELECT,INSERT ON TABLE report_rake TO razz_dealer;
GRANT UPDATE (rake, hands) ON TABLE report_rake TO razz_dealer;

CREATE TABLE report_seats (
    currency text NOT NULL COLLATE pg_catalog."C",
    player text NOT NULL COLLATE pg_catalog."C",
    n bigint NOT NULL,
    at bigint NOT NULL,
    table_id bytea NOT NULL,
    table_seq bigint NOT NULL,
    kind bigint NOT NULL,
    chips bigint NOT NULL
);
ALTER TABLE ONLY report_seats
    ADD CONSTRAINT report_seats_pkey PRIMARY KEY (currency, player, n);
CREATE INDEX report_seats_by_table ON report_seats USING btree (table_id, table_seq);
CREATE INDEX report_seats_by_time ON report_seats USING btree (currency, at);
GRANT SELECT,INSERT ON TABLE report_seats TO razz_dealer;

-- Warning: A plain sum counts each amount many times, because it is stored for the room and each player, and for
-- several lengths of time.
CREATE TABLE report_totals (
    currency text NOT NULL COLLATE pg_catalog."C",
    player text NOT NULL COLLATE pg_catalog."C",
    span bigint NOT NULL,
    start bigint NOT NULL,
    figure bigint NOT NULL,
    billions bigint NOT NULL,
    units bigint NOT NULL,
    entries bigint NOT NULL
)
WITH (fillfactor='70');
ALTER TABLE ONLY report_totals
    ADD CONSTRAINT report_totals_pkey PRIMARY KEY (currency, player, span, start, figure);
CREATE INDEX report_totals_by_time ON report_totals USING btree (currency, span, start);
GRANT SELECT,INSERT ON TABLE report_totals TO razz_dealer;
GRANT UPDATE (billions, units, entries) ON TABLE report_totals TO razz_dealer;

CREATE TABLE staff_records (
    number bigint NOT NULL,
    stored_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    kind text NOT NULL,
    subject text NOT NULL,
    reason text NOT NULL,
    caller text NOT NULL,
    request_id text NOT NULL,
    request_hash bytea NOT NULL,
    case_id text DEFAULT ''::text NOT NULL,
    case_kind text,
    CONSTRAINT staff_records_request_hash_check CHECK ((octet_length(request_hash) = 32))
);
ALTER TABLE ONLY staff_records
    ADD CONSTRAINT staff_records_pkey PRIMARY KEY (number);
ALTER TABLE ONLY staff_records
    ADD CONSTRAINT staff_requests UNIQUE (subject, request_id);
CREATE INDEX revocations ON staff_records USING btree (number) WHERE (kind = ANY (ARRAY['revoke'::text, 'restore'::text]));
CREATE INDEX staff_records_by_subject ON staff_records USING btree (subject, number);
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON staff_records FOR EACH ROW EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON staff_records FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT ON TABLE staff_records TO razz_dealer;
GRANT INSERT (number, kind, subject, reason, caller, request_id, request_hash, case_id, case_kind) ON TABLE staff_records TO razz_dealer;

CREATE TABLE stamps (
    xid bigint NOT NULL,
    database_oid bigint NOT NULL,
    server_start bigint NOT NULL,
    address text,
    lost text,
    released_at bigint
);

ALTER TABLE ONLY stamps REPLICA IDENTITY FULL;
GRANT SELECT,INSERT,DELETE ON TABLE stamps TO razz_dealer;

CREATE TABLE table_records (
    table_id uuid NOT NULL,
    stored_at timestamp with time zone DEFAULT now() NOT NULL,
    seq integer NOT NULL,
    actor text NOT NULL,
    request_id text NOT NULL,
    hash bytea NOT NULL,
    bytes bytea NOT NULL,
    CONSTRAINT table_records_bytes_check CHECK ((octet_length(bytes) <= 262144)),
    CONSTRAINT table_records_hash_check CHECK ((octet_length(hash) = 32))
);
ALTER TABLE ONLY table_records
    ADD CONSTRAINT table_records_pkey PRIMARY KEY (table_id, seq);
ALTER TABLE ONLY table_records
    ADD CONSTRAINT table_requests UNIQUE (table_id, actor, request_id);
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON table_records FOR EACH ROW EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON table_records FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
CREATE TRIGGER tlog AFTER INSERT ON table_records FOR EACH ROW EXECUTE FUNCTION razz_queue_leaf('T');
ALTER TABLE ONLY table_records
    ADD CONSTRAINT table_records_table_id_fkey FOREIGN KEY (table_id) REFERENCES tables(id);
GRANT SELECT ON TABLE table_records TO razz_dealer;
GRANT INSERT (table_id, seq, actor, request_id, hash, bytes) ON TABLE table_records TO razz_dealer;

-- Warning: The stacks exclude the result of an open hand. rake is only the uncollected rake.
CREATE TABLE tables (
    id uuid NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    seq integer NOT NULL,
    hash bytea NOT NULL,
    small_bet bigint NOT NULL,
    seat_count smallint NOT NULL,
    closed boolean NOT NULL,
    deal_after integer,
    leaving boolean DEFAULT false NOT NULL,
    hands integer DEFAULT 0 NOT NULL,
    hand uuid,
    hand_open boolean DEFAULT false NOT NULL,
    wake_after integer DEFAULT 0 NOT NULL,
    last_hash bytea,
    p1 text,
    p2 text,
    p3 text,
    p4 text,
    p5 text,
    p6 text,
    p7 text,
    p8 text,
    s1 bigint DEFAULT 0 NOT NULL,
    s2 bigint DEFAULT 0 NOT NULL,
    s3 bigint DEFAULT 0 NOT NULL,
    s4 bigint DEFAULT 0 NOT NULL,
    s5 bigint DEFAULT 0 NOT NULL,
    s6 bigint DEFAULT 0 NOT NULL,
    s7 bigint DEFAULT 0 NOT NULL,
    s8 bigint DEFAULT 0 NOT NULL,
    rake bigint DEFAULT 0 NOT NULL,
    bank bigint DEFAULT 0 NOT NULL,
    currency text DEFAULT ''::text NOT NULL,
    frees_seats boolean DEFAULT false NOT NULL,
    guests text,
    CONSTRAINT chip_limit CHECK ((bank <= '1000000000000000'::bigint)),
    CONSTRAINT no_chip_made CHECK ((((((((((s1 + s2) + s3) + s4) + s5) + s6) + s7) + s8) + rake) = bank)),
    CONSTRAINT none_below_zero CHECK ((LEAST(s1, s2, s3, s4, s5, s6, s7, s8, rake) >= 0)),
    CONSTRAINT tables_hash_check CHECK ((octet_length(hash) = 32)),
    CONSTRAINT tables_last_hash_check CHECK ((octet_length(last_hash) = 32)),
    CONSTRAINT tables_seat_count_check CHECK (((seat_count >= 2) AND (seat_count <= 8)))
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0.02');
ALTER TABLE tables
    ADD CONSTRAINT currency_name CHECK (((currency = ''::text) OR (currency ~ '^[a-z0-9_-]{1,40}$'::text))) NOT VALID;
ALTER TABLE tables
    ADD CONSTRAINT seats_name_no_currency CHECK ((strpos(concat(p1, p2, p3, p4, p5, p6, p7, p8), ' '::text) = 0)) NOT VALID;
ALTER TABLE ONLY tables
    ADD CONSTRAINT tables_pkey PRIMARY KEY (id);
CREATE INDEX lobby ON tables USING btree (created_at, id) WHERE (NOT closed);
CREATE INDEX lobby_by_currency ON tables USING btree (currency, created_at, id) WHERE (currency <> ''::text);
CREATE INDEX lobby_in_default_currency ON tables USING btree (currency, created_at, id) WHERE (currency = ''::text);
CREATE INDEX lobby_with_closed ON tables USING btree (created_at, id);
CREATE INDEX open_lobby_by_currency ON tables USING btree (currency, created_at, id) WHERE (NOT closed);
CREATE INDEX open_tables ON tables USING btree (id) WHERE ((NOT closed) OR leaving);
CREATE INDEX tables_by_player ON tables USING gin (array_remove(ARRAY[p1, p2, p3, p4, p5, p6, p7, p8], NULL::text)) WITH (fastupdate=off);
CREATE TRIGGER final BEFORE DELETE ON tables FOR EACH ROW EXECUTE FUNCTION razz_refuse('a table is never deleted');
CREATE TRIGGER keeps_currency BEFORE UPDATE OF currency ON tables FOR EACH ROW WHEN ((new.currency <> old.currency)) EXECUTE FUNCTION razz_refuse('a table keeps its currency');
CREATE TRIGGER keeps_players BEFORE UPDATE ON tables FOR EACH ROW WHEN ((((old.s1 > 0) AND (old.p1 IS DISTINCT FROM new.p1)) OR ((old.s2 > 0) AND (old.p2 IS DISTINCT FROM new.p2)) OR ((old.s3 > 0) AND (old.p3 IS DISTINCT FROM new.p3)) OR ((old.s4 > 0) AND (old.p4 IS DISTINCT FROM new.p4)) OR ((old.s5 > 0) AND (old.p5 IS DISTINCT FROM new.p5)) OR ((old.s6 > 0) AND (old.p6 IS DISTINCT FROM new.p6)) OR ((old.s7 > 0) AND (old.p7 IS DISTINCT FROM new.p7)) OR ((old.s8 > 0) AND (old.p8 IS DISTINCT FROM new.p8)))) EXECUTE FUNCTION razz_refuse('a player with chips at the table keeps the seat');
CREATE TRIGGER kept BEFORE TRUNCATE ON tables FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
CREATE TRIGGER moves_forward BEFORE UPDATE ON tables FOR EACH ROW WHEN ((((new.seq <> old.seq) AND (new.seq <> (old.seq + 1))) OR ((new.hands <> old.hands) AND (new.hands <> (old.hands + 1))) OR ((new.hands > old.hands) AND (old.hand_open OR (NOT new.hand_open))) OR ((new.hands = old.hands) AND ((new.hand IS DISTINCT FROM old.hand) OR (new.hand_open > old.hand_open))) OR ((new.bank = old.bank) AND ((new.rake < old.rake) OR ((new.hand_open >= old.hand_open) AND ((new.s1 <> old.s1) OR (new.s2 <> old.s2) OR (new.s3 <> old.s3) OR (new.s4 <> old.s4) OR (new.s5 <> old.s5) OR (new.s6 <> old.s6) OR (new.s7 <> old.s7) OR (new.s8 <> old.s8))))))) EXECUTE FUNCTION razz_refuse('a table only moves forward, and its chips only when a hand ends');
CREATE TRIGGER tlog AFTER UPDATE OF hand_open ON tables FOR EACH ROW WHEN ((old.hand_open AND (NOT new.hand_open))) EXECUTE FUNCTION razz_queue_leaf('E');
GRANT SELECT ON TABLE tables TO razz_dealer;
GRANT INSERT (id, seq, hash, small_bet, seat_count, closed, currency, frees_seats, guests) ON TABLE tables TO razz_dealer;
GRANT UPDATE (seq, hash, small_bet, seat_count, closed, deal_after, leaving, hands, hand, hand_open, wake_after, last_hash, p1, p2, p3, p4, p5, p6, p7, p8, s1, s2, s3, s4, s5, s6, s7, s8, rake, frees_seats, guests) ON TABLE tables TO razz_dealer;

CREATE TABLE tlog_hashes (
    n bigint NOT NULL,
    level smallint NOT NULL,
    hash bytea NOT NULL,
    CONSTRAINT tlog_hashes_hash_check CHECK ((octet_length(hash) = 32)),
    CONSTRAINT tlog_hashes_level_check CHECK ((level >= 1))
);
ALTER TABLE ONLY tlog_hashes
    ADD CONSTRAINT tlog_hashes_pkey PRIMARY KEY (level, n);
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON tlog_hashes FOR EACH ROW EXECUTE FUNCTION razz_refuse('a hash of the log is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON tlog_hashes FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT,INSERT ON TABLE tlog_hashes TO razz_dealer;

CREATE TABLE tlog_head (
    one boolean DEFAULT true NOT NULL,
    size bigint NOT NULL,
    root bytea NOT NULL,
    checkpoint text,
    CONSTRAINT tlog_head_one_check CHECK (one),
    CONSTRAINT tlog_head_root_check CHECK ((octet_length(root) = 32))
)
WITH (fillfactor='10');
ALTER TABLE ONLY tlog_head
    ADD CONSTRAINT tlog_head_pkey PRIMARY KEY (one);
CREATE TRIGGER final BEFORE DELETE ON tlog_head FOR EACH ROW EXECUTE FUNCTION razz_refuse('the log only grows');
CREATE TRIGGER kept BEFORE TRUNCATE ON tlog_head FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
CREATE TRIGGER moves_forward BEFORE UPDATE ON tlog_head FOR EACH ROW WHEN (((new.size < old.size) OR ((new.size = old.size) AND (new.root <> old.root)))) EXECUTE FUNCTION razz_refuse('the log only grows');
GRANT SELECT ON TABLE tlog_head TO razz_dealer;
GRANT UPDATE (size, root, checkpoint) ON TABLE tlog_head TO razz_dealer;

CREATE TABLE tlog_leaves (
    n bigint NOT NULL,
    leaf bytea NOT NULL,
    CONSTRAINT tlog_leaves_n_check CHECK ((n >= 0))
);
ALTER TABLE ONLY tlog_leaves
    ADD CONSTRAINT tlog_leaves_pkey PRIMARY KEY (n);
CREATE INDEX tlog_keys ON tlog_leaves USING btree (razz_leaf_key(leaf));
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON tlog_leaves FOR EACH ROW EXECUTE FUNCTION razz_refuse('a leaf is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON tlog_leaves FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT ON TABLE tlog_leaves TO razz_dealer;

CREATE TABLE tlog_queue (
    id bigint NOT NULL,
    leaf bytea NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', vacuum_truncate='false');
ALTER TABLE tlog_queue ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME tlog_queue_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
ALTER TABLE ONLY tlog_queue
    ADD CONSTRAINT tlog_queue_pkey PRIMARY KEY (id);
CREATE TRIGGER kept BEFORE TRUNCATE ON tlog_queue FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT ON TABLE tlog_queue TO razz_dealer;

CREATE TABLE tournament_clocks (
    currency text NOT NULL,
    start_time bigint NOT NULL,
    version bigint NOT NULL,
    pause_time bigint,
    paused_for bigint NOT NULL,
    alive_at bigint,
    copied bigint DEFAULT 0 NOT NULL,
    play_stop bigint DEFAULT 0 NOT NULL
);
ALTER TABLE ONLY tournament_clocks
    ADD CONSTRAINT tournament_clocks_pkey PRIMARY KEY (currency, start_time);
CREATE INDEX active_clocks ON tournament_clocks USING btree (currency) WHERE ((alive_at IS NOT NULL) OR (copied < version));
CREATE INDEX active_or_stopped_clocks ON tournament_clocks USING btree (currency) WHERE ((alive_at IS NOT NULL) OR (copied < version) OR (play_stop <> 0));
GRANT SELECT,INSERT,UPDATE ON TABLE tournament_clocks TO razz_dealer;

-- Warning: A space and the currency can follow the id in player. A plain sum of amount mixes currencies, and mixes
-- payments with buy-ins and cash-outs.
CREATE TABLE wallet_records (
    player text NOT NULL,
    stored_at timestamp with time zone DEFAULT now() NOT NULL,
    amount bigint NOT NULL,
    seq integer NOT NULL,
    seat smallint,
    table_id uuid,
    table_seq integer,
    actor text NOT NULL,
    request_id text NOT NULL,
    hash bytea NOT NULL,
    bytes bytea NOT NULL,
    purpose smallint,
    CONSTRAINT wallet_records_amount_check CHECK (((abs(amount) >= 1) AND (abs(amount) <= '1000000000000000'::bigint))),
    CONSTRAINT wallet_records_bytes_check CHECK ((octet_length(bytes) <= 262144)),
    CONSTRAINT wallet_records_check CHECK ((num_nulls(table_id, table_seq, seat) = ANY (ARRAY[0, 3]))),
    CONSTRAINT wallet_records_hash_check CHECK ((octet_length(hash) = 32)),
    CONSTRAINT wallet_records_seat_check CHECK (((seat >= 0) AND (seat <= 8)))
);
ALTER TABLE ONLY wallet_records
    ADD CONSTRAINT table_transfers UNIQUE (table_id, table_seq);
ALTER TABLE ONLY wallet_records
    ADD CONSTRAINT wallet_records_pkey PRIMARY KEY (player, seq);
CREATE INDEX razz_payment_currencies ON wallet_records USING btree (split_part(player, ' '::text, 2), stored_at, player, seq) WHERE (seat IS NULL);
CREATE INDEX razz_payment_times ON wallet_records USING btree (stored_at, player, seq) WHERE (seat IS NULL);
CREATE INDEX table_times ON wallet_records USING btree (table_id, stored_at) WHERE (table_id IS NOT NULL);
CREATE UNIQUE INDEX wallet_requests ON wallet_records USING btree (player, actor, request_id) WHERE (table_id IS NULL);
CREATE INDEX wallet_tables ON wallet_records USING btree (player, table_id, seq) WHERE (table_id IS NOT NULL);
CREATE INDEX wallet_times ON wallet_records USING btree (player, stored_at);
CREATE TRIGGER final BEFORE DELETE OR UPDATE ON wallet_records FOR EACH ROW EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON wallet_records FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
CREATE TRIGGER move_chips AFTER INSERT ON wallet_records FOR EACH ROW EXECUTE FUNCTION razz_move_chips();
CREATE TRIGGER tlog AFTER INSERT ON wallet_records FOR EACH ROW EXECUTE FUNCTION razz_queue_leaf('W');
ALTER TABLE ONLY wallet_records
    ADD CONSTRAINT wallet_records_player_fkey FOREIGN KEY (player) REFERENCES wallets(player) DEFERRABLE INITIALLY DEFERRED;
ALTER TABLE ONLY wallet_records
    ADD CONSTRAINT wallet_records_table_id_fkey FOREIGN KEY (table_id) REFERENCES tables(id);
GRANT SELECT ON TABLE wallet_records TO razz_dealer;
GRANT INSERT (player, amount, seq, seat, table_id, table_seq, actor, request_id, hash, bytes, purpose) ON TABLE wallet_records TO razz_dealer;

-- Warning: A space and the currency can follow the id in player. A plain sum of balance mixes currencies, includes the
-- house and the prize pool, and omits chips at seats.
CREATE TABLE wallets (
    player text NOT NULL,
    seq integer NOT NULL,
    hash bytea NOT NULL,
    balance bigint NOT NULL,
    CONSTRAINT balance_too_low CHECK ((balance >= 0)),
    CONSTRAINT chip_limit CHECK ((balance <= '1000000000000000'::bigint)),
    CONSTRAINT wallets_hash_check CHECK ((octet_length(hash) = 32))
)
WITH (fillfactor='70');
ALTER TABLE ONLY wallets
    ADD CONSTRAINT wallets_pkey PRIMARY KEY (player);
CREATE INDEX wallets_by_currency ON wallets USING btree (split_part(player, ' '::text, 2), player) WHERE (strpos(player, ' '::text) > 0);
CREATE INDEX wallets_by_owner ON wallets USING btree (split_part(player, ' '::text, 1), player) WHERE (strpos(player, ' '::text) > 0);
CREATE INDEX wallets_in_default_currency ON wallets USING btree (player) WHERE (strpos(player, ' '::text) = 0);
CREATE TRIGGER final BEFORE DELETE ON wallets FOR EACH ROW EXECUTE FUNCTION razz_refuse('a wallet is never deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON wallets FOR EACH STATEMENT EXECUTE FUNCTION razz_refuse('nothing is truncated');
GRANT SELECT ON TABLE wallets TO razz_dealer;

CREATE TABLE webhooks (
    name text NOT NULL,
    size bigint NOT NULL,
    root bytea NOT NULL,
    post_end bigint,
    failures bigint DEFAULT 0 NOT NULL,
    holder bytea,
    not_before timestamp with time zone DEFAULT now() NOT NULL,
    behind_since timestamp with time zone,
    CONSTRAINT webhooks_check CHECK ((post_end > size)),
    CONSTRAINT webhooks_root_check CHECK ((octet_length(root) = 32)),
    CONSTRAINT webhooks_size_check CHECK ((size >= 0))
)
WITH (fillfactor='10');
ALTER TABLE ONLY webhooks
    ADD CONSTRAINT webhooks_pkey PRIMARY KEY (name);
GRANT SELECT,INSERT,UPDATE ON TABLE webhooks TO razz_dealer;

CREATE FUNCTION razz_check_hand() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
BEGIN
    PERFORM FROM tables WHERE id = NEW.table_id AND hand = NEW.hand AND hands = NEW.number;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'a new hand is the latest one of its table' USING ERRCODE = 'RZ001';
    END IF;
    RETURN NULL;
END
$$;
REVOKE ALL ON FUNCTION razz_check_hand() FROM PUBLIC;

CREATE FUNCTION razz_clear_reports(new_version bigint, old_generation bigint) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '500ms'
    AS $$
BEGIN
    -- Every statement that uses the cursor and another table locks the cursor first.
    LOCK report_cursor;
    UPDATE report_cursor SET version = new_version, generation = generation + 1, size = 0, root = '', unreadable = 0
    WHERE generation = old_generation;
    IF FOUND THEN
        TRUNCATE report_hands, report_seats, report_rake, report_totals, report_openings;
    END IF;
END
$$;
REVOKE ALL ON FUNCTION razz_clear_reports(new_version bigint, old_generation bigint) FROM PUBLIC;
GRANT ALL ON FUNCTION razz_clear_reports(new_version bigint, old_generation bigint) TO razz_dealer;

CREATE FUNCTION razz_first_id(t timestamp with time zone) RETURNS uuid
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN ((lpad(to_hex(((EXTRACT(epoch FROM t) * (1000)::numeric))::bigint), 12, '0'::text) || repeat('0'::text, 20)))::uuid;

CREATE FUNCTION razz_leaf(letter text, id bytea, n bigint, hash bytea) RETURNS bytea
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN ((((convert_to(letter, 'UTF8'::name) || set_byte('\x00'::bytea, 0, octet_length(id))) || id) || int8send(n)) || hash);

CREATE FUNCTION razz_leaf_key(leaf bytea) RETURNS bytea
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN SUBSTRING(leaf FROM 1 FOR (10 + get_byte(leaf, 1)));

CREATE FUNCTION razz_make_months(ahead integer) RETURNS void
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET lock_timeout TO '2s'
    AS $$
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
REVOKE ALL ON FUNCTION razz_make_months(ahead integer) FROM PUBLIC;
GRANT ALL ON FUNCTION razz_make_months(ahead integer) TO razz_dealer;

CREATE FUNCTION razz_mend_sequence(counter regclass) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET lock_timeout TO '100ms'
    SET jit TO 'off'
    AS $_$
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
$_$;
REVOKE ALL ON FUNCTION razz_mend_sequence(counter regclass) FROM PUBLIC;
GRANT ALL ON FUNCTION razz_mend_sequence(counter regclass) TO razz_dealer;

CREATE FUNCTION razz_move_chips() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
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
            AND NEW.player = CASE at WHEN 0 THEN 'house' ELSE (ARRAY[p1, p2, p3, p4, p5, p6, p7, p8])[at] END
                || CASE currency WHEN '' THEN '' ELSE ' ' || currency END;
        IF NOT FOUND THEN
            RAISE EXCEPTION 'the seat belongs to another player, or the table has another currency'
                USING ERRCODE = 'RZ001';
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
REVOKE ALL ON FUNCTION razz_move_chips() FROM PUBLIC;

CREATE FUNCTION razz_next(counter regclass) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
DECLARE
    setting constant text := 'razz.last_of_' || counter::oid;
    last    constant bigint := nullif(current_setting(setting, true), '');
    number  bigint := CASE WHEN last IS NOT NULL THEN nextval(counter) END;
BEGIN
    IF last IS NULL OR number <= last THEN
        PERFORM razz_mend_sequence(counter);
        number := nextval(counter);
    END IF;
    RETURN set_config(setting, number::text, false);
END
$$;
REVOKE ALL ON FUNCTION razz_next(counter regclass) FROM PUBLIC;
GRANT ALL ON FUNCTION razz_next(counter regclass) TO razz_dealer;

CREATE FUNCTION razz_oldest_dealer() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    RETURN 28;
COMMENT ON FUNCTION razz_oldest_dealer() IS 'The oldest schema whose dealers may use this database. `razz-dealer migrate --finish` raises it.';

CREATE FUNCTION razz_queue_leaf() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    AS $$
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
REVOKE ALL ON FUNCTION razz_queue_leaf() FROM PUBLIC;

CREATE FUNCTION razz_refuse() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
BEGIN
    RAISE EXCEPTION USING MESSAGE = TG_ARGV[0], ERRCODE = 'RZ001';
END
$$;
REVOKE ALL ON FUNCTION razz_refuse() FROM PUBLIC;

CREATE FUNCTION razz_tlog_append(most integer) RETURNS bigint
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'public', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
DECLARE
    moved bigint;
BEGIN
    IF NOT pg_try_advisory_xact_lock(hashtext('razz_tlog')) THEN
        RETURN 0;
    END IF;
    WITH taken AS (
        DELETE FROM tlog_queue WHERE id = ANY (ARRAY(SELECT id FROM tlog_queue ORDER BY id LIMIT most))
        RETURNING id, leaf
    )
    INSERT INTO tlog_leaves (n, leaf)
    SELECT (SELECT coalesce(max(n), -1) FROM tlog_leaves) + row_number() OVER (ORDER BY id), leaf FROM taken;
    GET DIAGNOSTICS moved = ROW_COUNT;
    RETURN moved;
END
$$;
REVOKE ALL ON FUNCTION razz_tlog_append(most integer) FROM PUBLIC;
GRANT ALL ON FUNCTION razz_tlog_append(most integer) TO razz_dealer;

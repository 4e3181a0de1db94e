-- Optional read-only views for auditors: see docs/audit/sql.md. They store nothing, and the dealer never uses them.
-- Create the role razz_analyst first. Run this file after `migrate`, and again after each upgrade and restore:
--
--   psql OWNER_URL -X -f deploy/views.sql
--
-- No view may return a stored record, because records contain seeds at tables with `open_decks`.
-- No view may read the tables report_*, because a reader of them makes `report rebuild` fail.
\set ON_ERROR_STOP on
\set QUIET on

BEGIN;
-- The owner's pg_dump fails if another role, such as a superuser, owns the views.
SELECT pg_get_userbyid(relowner) AS owner FROM pg_class WHERE oid = 'public.hands'::regclass \gset
SET LOCAL ROLE :"owner";
SET LOCAL search_path = razz_views, pg_temp;
SET LOCAL lock_timeout = '2s';
SET LOCAL client_min_messages = warning;

CREATE SCHEMA IF NOT EXISTS razz_views;
COMMENT ON SCHEMA razz_views IS 'Amounts are whole chips. The views verify nothing: `razz-dealer reconcile` does.';

-- PART 1: Functions that decode records. They read no table.
-- Those in PL/pgSQL fix their search_path, so that a reader's own types and functions never receive a record.

-- Returns the number of a field in proto/razz/record/v1. Postgres evaluates this once, when it plans a query.
CREATE OR REPLACE FUNCTION field(name text) RETURNS integer LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN CASE name
    WHEN 'seat' THEN 1 -- in every message of a hand that has a seat
    WHEN 'AntePosted.amount' THEN 2
    WHEN 'CardDealt.card' THEN 3
    WHEN 'CommonCardDealt.card' THEN 2
    WHEN 'DealtIn.player_id' THEN 2
    WHEN 'DealtIn.stack' THEN 3
    WHEN 'ExcessReturned.amount' THEN 2
    WHEN 'HandOpened.dealt_in' THEN 4
    WHEN 'HandRecord.origin' THEN 2
    WHEN 'HandRecord.events' THEN 3
    WHEN 'HandShown.cards' THEN 2
    WHEN 'HandVoided.reason' THEN 1
    WHEN 'Origin.at_us' THEN 1
    WHEN 'Origin.actor' THEN 2
    WHEN 'Origin.request_hash' THEN 4
    WHEN 'Origin.caller' THEN 6
    WHEN 'PotAwarded.pot' THEN 1
    WHEN 'PotAwarded.amount' THEN 2
    WHEN 'PotAwarded.shares' THEN 4
    WHEN 'Share.chips' THEN 2
    WHEN 'ShownCard.card' THEN 2
    WHEN 'TimedOut.away' THEN 2
    WHEN 'Transfer.reference' THEN 9
    WHEN 'Wager.to' THEN 2
    WHEN 'Wager.all_in' THEN 3
    WHEN 'WalletRecord.origin' THEN 2
    WHEN 'WalletRecord.transfer' THEN 3
    WHEN 'WalletRecord.balance' THEN 4
END;

-- Splits a protobuf message into `numbers` and `bytes` by field number. `list` gets the values of the field `repeated`.
CREATE OR REPLACE FUNCTION fields(
    message bytea, repeated integer = 0, OUT numbers bigint[], OUT bytes bytea[], OUT list bytea[]
) LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE SET search_path FROM CURRENT AS $$
DECLARE
    varint_type constant integer := 0;
    bytes_type constant integer := 2;
    at integer := 0;
    shift integer := 0;
    value bigint := 0;
    field_number integer;
    wire_type integer;
BEGIN
    -- Each field starts with two varints: its tag, and its value or length. A varint has seven bits in each byte.
    WHILE at < length(message) LOOP
        value := value | ((get_byte(message, at) & 127)::bigint << shift);
        shift := shift + 7;
        at := at + 1;
        CONTINUE WHEN get_byte(message, at - 1) > 127;

        IF field_number IS NULL THEN
            field_number := value >> 3;
            wire_type := value & 7;
            EXIT WHEN field_number NOT BETWEEN 1 AND 127;
        ELSIF wire_type = varint_type THEN
            numbers[field_number] := value;
            field_number := NULL;
        ELSE
            EXIT WHEN wire_type <> bytes_type OR value NOT BETWEEN 0 AND length(message) - at;
            bytes[field_number] := substr(message, at + 1, value::integer);
            IF field_number = repeated THEN
                list := list || bytes[field_number];
            END IF;
            at := at + value;
            field_number := NULL;
        END IF;
        value := 0;
        shift := 0;
    END LOOP;

    IF field_number IS NOT NULL OR shift > 0 THEN
        RAISE 'a record is unreadable: run `razz-dealer reconcile`';
    END IF;
END $$;

-- These four read one field by its name. Protobuf omits zeros, false and empty strings, which are NULL here.
CREATE OR REPLACE FUNCTION number_in(message bytea, name text) RETURNS bigint LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (fields(message)).numbers[field(name)];

CREATE OR REPLACE FUNCTION bytes_in(message bytea, name text) RETURNS bytea LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (fields(message)).bytes[field(name)];

CREATE OR REPLACE FUNCTION text_in(message bytea, name text) RETURNS text LANGUAGE sql STABLE PARALLEL SAFE
RETURN convert_from(bytes_in(message, name), 'UTF8');

CREATE OR REPLACE FUNCTION list_in(message bytea, name text) RETURNS bytea[] LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN (fields(message, field(name))).list;

CREATE OR REPLACE FUNCTION time_of(origin bytea) RETURNS timestamptz LANGUAGE sql STABLE PARALLEL SAFE
RETURN timestamptz 'epoch' + number_in(origin, 'Origin.at_us') * interval '1 microsecond';

CREATE OR REPLACE FUNCTION card(number bigint) RETURNS text LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN substr('A23456789TJQK', number::integer / 4 + 1, 1) || substr('cdhs', number::integer % 4 + 1, 1);

-- Returns a record unchanged, or fails if its format is newer than this file.
CREATE OR REPLACE FUNCTION known(record bytea) RETURNS bytea
LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE SET search_path FROM CURRENT AS $$
DECLARE
    format_tag constant integer := 8;
    newest_format constant integer := 7;
BEGIN
    IF get_byte(record, 0) = format_tag AND get_byte(record, 1) BETWEEN 1 AND newest_format THEN
        RETURN record;
    END IF;
    RAISE 'a record has an unknown format: run the views.sql of the newest dealer';
END $$;

-- Returns the type of a HandEvent, which follows from the number of its only field, and the message in that field.
CREATE OR REPLACE FUNCTION decode_event(event bytea, OUT type text, OUT body bytea)
LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE SET search_path FROM CURRENT AS $$
DECLARE
    bodies constant bytea[] := (fields(event)).bytes;
    field_number constant integer := array_upper(bodies, 1);
BEGIN
    body := bodies[field_number];
    type := CASE field_number
        WHEN 1 THEN 'card'
        WHEN 2 THEN 'fold'
        WHEN 3 THEN 'check'
        WHEN 4 THEN 'call'
        WHEN 5 THEN 'bring_in'
        WHEN 6 THEN 'complete'
        WHEN 7 THEN 'bet'
        WHEN 8 THEN 'raise'
        WHEN 9 THEN 'ante'
        WHEN 10 THEN 'bet_returned'
        WHEN 11 THEN 'show_offered'
        WHEN 12 THEN 'show'
        WHEN 13 THEN 'muck'
        WHEN 14 THEN 'pot'
        WHEN 15 THEN 'settled'
        WHEN 16 THEN 'opened'
        WHEN 17 THEN 'common_card'
        WHEN 18 THEN 'timed_out'
        WHEN 19 THEN 'voided'
        WHEN 20 THEN 'time_bank'
        WHEN 21 THEN 'clock_restarted'
        WHEN 22 THEN 'cut'
        WHEN 23 THEN 'deck_cut'
    END;
    IF type IS NULL THEN
        RAISE 'a record has an unknown event: run the views.sql of the newest dealer';
    END IF;
END $$;

-- Lists the events in the records of one hand. Each player of the hand and each winner of a pot gets a further row.
CREATE OR REPLACE FUNCTION stored_events(records bytea[])
RETURNS TABLE (seq integer, origin bytea, type text, body bytea) LANGUAGE sql STABLE PARALLEL SAFE
BEGIN ATOMIC
    SELECT record.seq, origin, part.type, part.body
    FROM unnest(records) WITH ORDINALITY AS record (bytes, seq),
        bytes_in(known(record.bytes), 'HandRecord.origin') AS origin,
        unnest(list_in(known(record.bytes), 'HandRecord.events')) WITH ORDINALITY AS stored (bytes, number),
        decode_event(stored.bytes) AS event,
        LATERAL (
            SELECT event.type, event.body, 0
            UNION ALL
            SELECT 'dealt_in', * FROM unnest(list_in(event.body, 'HandOpened.dealt_in')) WITH ORDINALITY
            WHERE event.type = 'opened'
            UNION ALL
            SELECT 'pot_won', * FROM unnest(list_in(event.body, 'PotAwarded.shares')) WITH ORDINALITY
            WHERE event.type = 'pot'
        ) AS part (type, body, number)
    ORDER BY record.seq, stored.number, part.number;
END;

-- Lists the public events of one hand. It never returns salts, proofs, cuts, deck positions or a seed.
CREATE OR REPLACE FUNCTION events_of(records bytea[]) RETURNS TABLE (
    event_number integer, seq integer, "time" timestamptz, street integer, type text, seat integer, player_id text,
    chips bigint, total_bet bigint, all_in boolean, timed_out boolean, away boolean, cards text, pot integer,
    actor text, caller_name text
) LANGUAGE plpgsql STABLE PARALLEL SAFE ROWS 70
SET search_path FROM CURRENT SET jit = off SET plan_cache_mode = force_generic_plan AS $$
DECLARE
    origin bytea;
    body bytea;
    previous_seq integer := 0;
    is_away boolean; -- NULL unless the dealer takes the next action for a player
    players text[]; -- indexed by seat, like the arrays below
    starting_stacks bigint[];
    street_bets bigint[];
    card_counts integer[];
BEGIN
    event_number := 0;
    street := 3;

    FOR seq, origin, type, body IN SELECT * FROM stored_events(records) LOOP
        IF seq > previous_seq THEN
            "time" := time_of(origin);
            actor := text_in(origin, 'Origin.actor');
            caller_name := text_in(origin, 'Origin.caller');
            previous_seq := seq;
        END IF;
        CONTINUE WHEN type IN ('opened', 'show_offered', 'deck_cut');

        seat := CASE WHEN type NOT IN ('pot', 'common_card', 'settled', 'voided') THEN number_in(body, 'seat') END;
        pot := CASE WHEN type = 'pot_won' THEN pot END;
        chips := NULL;
        total_bet := NULL;
        all_in := NULL;
        cards := NULL;

        CASE type
            WHEN 'dealt_in' THEN
                chips := number_in(body, 'DealtIn.stack');
                starting_stacks[seat] := chips;
                players[seat] := text_in(body, 'DealtIn.player_id');
            WHEN 'ante' THEN
                chips := number_in(body, 'AntePosted.amount');
                CONTINUE WHEN chips IS NULL; -- The table has no ante.
                all_in := chips = starting_stacks[seat];
            WHEN 'card' THEN
                card_counts[seat] := coalesce(card_counts[seat], 0) + 1;
                street := greatest(street, card_counts[seat]);
                street_bets := NULL;
                cards := card(number_in(body, 'CardDealt.card'));
                CONTINUE WHEN cards IS NULL; -- The card was dealt face down.
            WHEN 'common_card' THEN
                street := 7;
                street_bets := NULL;
                cards := card(number_in(body, 'CommonCardDealt.card'));
            WHEN 'timed_out' THEN
                is_away := number_in(body, 'TimedOut.away') IS NOT NULL;
                CONTINUE;
            WHEN 'fold', 'check' THEN
                total_bet := coalesce(street_bets[seat], 0);
            WHEN 'call', 'bring_in', 'complete', 'bet', 'raise' THEN
                total_bet := number_in(body, 'Wager.to');
                chips := total_bet - coalesce(street_bets[seat], 0);
                street_bets[seat] := total_bet;
                all_in := number_in(body, 'Wager.all_in') IS NOT NULL;
            WHEN 'bet_returned' THEN
                chips := number_in(body, 'ExcessReturned.amount');
            WHEN 'show' THEN
                SELECT string_agg(card(number_in(shown.bytes, 'ShownCard.card')), ' ' ORDER BY shown.number) INTO cards
                FROM unnest(list_in(body, 'HandShown.cards')) WITH ORDINALITY AS shown (bytes, number);
            WHEN 'pot' THEN
                pot := coalesce(number_in(body, 'PotAwarded.pot'), 0);
                chips := coalesce(number_in(body, 'PotAwarded.amount'), 0);
            WHEN 'pot_won' THEN
                chips := coalesce(number_in(body, 'Share.chips'), 0);
            WHEN 'muck', 'time_bank', 'clock_restarted', 'cut', 'settled', 'voided' THEN
                NULL;
        END CASE;

        event_number := event_number + 1;
        player_id := players[seat];
        timed_out := is_away IS FALSE;
        away := is_away IS TRUE;
        is_away := NULL;
        RETURN NEXT;
    END LOOP;
END $$;

-- A withdrawal can imitate everything of a seizure except this request hash: see src/record/request_hashes.rs.
CREATE OR REPLACE FUNCTION seizure_hash(wallet text, chips bigint) RETURNS bytea LANGUAGE sql STABLE PARALLEL SAFE
RETURN sha256('razz.request.v1'
    || int8send(length('SeizeChips')) || 'SeizeChips'
    || int8send(octet_length(wallet)) || convert_to(wallet, 'UTF8')
    || int8send(length(int8send(chips))) || int8send(chips)
    || int8send(length('seizure')) || 'seizure');

-- Returns the id in a wallet's key, where the character U+007F stands for the space in `prize pool`.
CREATE OR REPLACE FUNCTION owner_of(wallet text) RETURNS text LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN replace(split_part(wallet, ' ', 1), chr(127), ' ');

-- PART 2: The views.

CREATE OR REPLACE VIEW balances AS
SELECT player_id, currency, sum(in_wallet)::bigint AS in_wallet, sum(at_seats)::bigint AS at_seats,
    sum(in_wallet + at_seats)::bigint AS total
FROM (
    SELECT owner_of(player), split_part(player, ' ', 2), balance, 0 FROM public.wallets
    UNION ALL
    SELECT player, currency, 0, stack
    FROM public.tables,
        unnest(ARRAY[p1, p2, p3, p4, p5, p6, p7, p8], ARRAY[s1, s2, s3, s4, s5, s6, s7, s8]) AS seats (player, stack)
    WHERE bank > 0 AND stack > 0
) AS chips (player_id, currency, in_wallet, at_seats)
GROUP BY player_id, currency;
COMMENT ON VIEW balances IS 'Chips now, by player and currency. The player `house` holds the collected rake, and '
    '`prize pool` the entries of tournaments.';
COMMENT ON COLUMN balances.currency IS 'Empty for the default currency. Never add up different currencies.';
COMMENT ON COLUMN balances.at_seats IS 'Includes bets in open hands, and excludes winnings that are not yet settled.';

CREATE OR REPLACE VIEW transfers AS
SELECT owner_of(player) AS player_id, split_part(player, ' ', 2) AS currency, seq, stored_at AS time,
    CASE
        WHEN seat = 0 THEN 'rake'
        WHEN seat > 0 AND amount < 0 THEN 'buy_in'
        WHEN seat > 0 THEN 'cash_out'
        WHEN purpose > 0 THEN
            (ARRAY['bonus', 'refund', 'prize', 'returned_entry', 'entry', 'fee', 'correction', 'guarantee'])[purpose]
        WHEN amount > 0 THEN 'deposit'
        WHEN bytes_in(origin, 'Origin.request_hash') = seizure_hash(player, -amount) THEN 'seizure'
        ELSE 'withdrawal'
    END AS type,
    amount, coalesce(number_in(bytes, 'WalletRecord.balance'), 0) AS balance, table_id, nullif(seat, 0) AS seat,
    text_in(bytes_in(bytes, 'WalletRecord.transfer'), 'Transfer.reference') AS reference,
    request_id, actor, text_in(origin, 'Origin.caller') AS caller_name
FROM public.wallet_records, LATERAL (SELECT bytes_in(bytes, 'WalletRecord.origin') AS origin) AS decoded
WHERE known(bytes) IS NOT NULL; -- This checks the format even if a query selects no decoded column.
COMMENT ON VIEW transfers IS 'One row for each change of a wallet. The key is player_id, currency, seq.';
COMMENT ON COLUMN transfers.type IS
    'deposit, withdrawal, seizure, buy_in, cash_out or rake. Or bonus, refund, prize, returned_entry, entry, fee, '
    'correction or guarantee, which have a row in each of their two wallets.';
COMMENT ON COLUMN transfers.amount IS 'What the wallet gained. Negative if it lost chips.';
COMMENT ON COLUMN transfers.balance IS 'The wallet after this transfer, without chips at seats. Do not sum it.';
COMMENT ON COLUMN transfers.caller_name IS 'From the token or certificate. NULL for players, or without either.';

-- A hand's id begins with its start time. As in the reports, its end is the time in its last record, not `stored_at`.
CREATE OR REPLACE VIEW hands AS
SELECT h.hand AS hand_id, h.table_id, h.number AS hand_number, t.currency,
    to_timestamp(('x' || left(replace(h.hand::text, '-', ''), 12))::bit(48)::bigint / 1000.0) AS start_time,
    CASE WHEN status <> 'open' THEN time END AS end_time, status, void_reason
FROM public.hands AS h
JOIN public.tables AS t ON t.id = h.table_id
LEFT JOIN LATERAL (
    SELECT time_of(record.bytes[field('HandRecord.origin')]) AS time,
        CASE WHEN event.type IN ('settled', 'voided') THEN event.type ELSE 'open' END AS status,
        CASE WHEN event.type = 'voided' THEN text_in(event.body, 'HandVoided.reason') END AS void_reason
    FROM (SELECT bytes FROM public.hand_records WHERE hand = h.hand ORDER BY seq DESC LIMIT 1) AS last,
        fields(known(last.bytes), field('HandRecord.events')) AS record,
        decode_event(record.list[cardinality(record.list)]) AS event
    -- A new feature of a whole hand raises only the format of its first record.
    WHERE (SELECT known(bytes) FROM public.hand_records WHERE hand = h.hand ORDER BY seq LIMIT 1) IS NOT NULL
    OFFSET 0 -- This keeps the planner from decoding the record again for each use of a column.
) AS ending ON true;
COMMENT ON VIEW hands IS 'One row for each hand. Its status is open, settled or voided.';
COMMENT ON COLUMN hands.hand_id IS 'Sorts by start. To skip months: hand_id >= public.razz_first_id(''2027-01-01'').';
COMMENT ON COLUMN hands.start_time IS 'Rounded down to a millisecond. It filters much faster than end_time.';
COMMENT ON COLUMN hands.end_time IS 'When the hand was settled or voided. Reports count it at this time.';

CREATE OR REPLACE VIEW hand_results AS
SELECT hand_id, table_id, hand_number, currency, start_time, end_time,
    seat, player AS player_id, put_in AS paid_in, won, rake, won - put_in AS net
FROM hands JOIN public.hand_players ON hand = hand_id
WHERE status = 'settled';
COMMENT ON VIEW hand_results IS 'One row for each player of each settled hand. Open and voided hands are left out.';
COMMENT ON COLUMN hand_results.rake IS 'This player''s share of the rake. Do not subtract it from won or net.';

CREATE OR REPLACE VIEW balance_changes AS
SELECT time, player_id, currency, type, amount AS in_wallet, CASE WHEN seat > 0 THEN -amount ELSE 0 END AS at_seats,
    table_id, NULL::uuid AS hand_id
FROM transfers
UNION ALL
SELECT end_time, player_id, currency, 'hand', 0, net, table_id, hand_id FROM hand_results;
COMMENT ON VIEW balance_changes IS 'Transfers and results together. Sum the rows before a time for the balances then.';

-- Open hands are excluded before decoding, because a reader's own condition could run before an outer WHERE.
CREATE OR REPLACE VIEW hand_events AS
SELECT hand_id, table_id, hand_number, currency, start_time, status, event.*
FROM hands,
    events_of(ARRAY(
        SELECT bytes FROM public.hand_records WHERE hand = hand_id AND status <> 'open' ORDER BY seq
    )) AS event;
COMMENT ON VIEW hand_events IS 'The public events of ended hands, without a spectator delay. Order by event_number. '
    'Each hand is decoded when read, so filter by hand_id, table_id or start_time.';
COMMENT ON COLUMN hand_events.status IS 'settled or voided. The bets of a voided hand were refunded.';
COMMENT ON COLUMN hand_events.type IS 'dealt_in, cut, ante, card, common_card, bring_in, complete, bet, raise, call, '
    'check, fold, time_bank, clock_restarted, bet_returned, show, muck, pot, pot_won, settled or voided.';
COMMENT ON COLUMN hand_events.chips IS 'Paid, returned or won. For dealt_in the stack, and for pot its size with rake.';
COMMENT ON COLUMN hand_events.timed_out IS 'The dealer took this action for a player who ran out of time.';
COMMENT ON COLUMN hand_events.away IS 'The dealer took this action at once, for a player who was leaving or absent.';
COMMENT ON COLUMN hand_events.pot IS '0 is the main pot, and side pots start at 1.';
COMMENT ON COLUMN hand_events.actor IS 'Who sent the command that led to this event: platform, player:ID or dealer.';

-- Grant only SELECT: a write through a view would have the privileges of the owner.
GRANT USAGE ON SCHEMA razz_views TO razz_analyst;
GRANT SELECT ON ALL TABLES IN SCHEMA razz_views TO razz_analyst;

-- PART 3: Warnings on the dealer's own tables. docs/generate-schema copies them to docs/schema/.

COMMENT ON TABLE public.wallets IS 'A space and the currency can follow the id in player. A plain sum of balance '
    'mixes currencies, includes the house and the prize pool, and omits chips at seats.';
COMMENT ON TABLE public.wallet_records IS 'A space and the currency can follow the id in player. A plain sum of amount '
    'mixes currencies, and mixes payments with buy-ins and cash-outs.';
COMMENT ON TABLE public.tables IS 'The stacks exclude the result of an open hand. rake is only the uncollected rake.';
COMMENT ON TABLE public.hand_players IS 'A count includes voided hands, and a plain sum mixes currencies.';
COMMENT ON TABLE public.hand_records IS 'bytes is protobuf, and can contain a seed. Reports do not use stored_at.';
COMMENT ON TABLE public.report_rake IS 'A plain sum is six times the rake, which is stored for the room, '
    'each table and each player, both by day and by quarter of an hour.';
COMMENT ON TABLE public.report_totals IS 'A plain sum counts each amount many times, because it is stored for the '
    'room and each player, and for several lengths of time.';

COMMIT;

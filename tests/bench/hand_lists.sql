-- Makes the partitions of one month and fills them with hands: at 2,000 tables, with three of 20,000 players each.
-- For a superuser, because no made-up hand would pass the triggers. Their records are left out: lists read only few
-- of them.
CREATE OR REPLACE FUNCTION bench_month(ago integer, hands integer) RETURNS void LANGUAGE plpgsql
SET session_replication_role = replica SET timezone = 'UTC' SET synchronous_commit = off AS $$
DECLARE
    first  timestamptz := date_trunc('month', now()) - make_interval(months => ago);
    month  interval := first + interval '1 month' - first;
    suffix text := to_char(first, '_YYYY_MM');
    parent text;
BEGIN
    FOREACH parent IN ARRAY ARRAY['hand_records', 'hands', 'hand_players'] LOOP
        EXECUTE format('DROP TABLE IF EXISTS %I', parent || suffix);
        EXECUTE format('CREATE TABLE %I (LIKE %I INCLUDING ALL EXCLUDING INDEXES)', parent || suffix, parent);
    END LOOP;
    EXECUTE format($sql$
        INSERT INTO %I (hand, table_id, number, key_id, sealed)
        SELECT (left(razz_first_id($1 + n * $2 / $3)::text, 13) || substr(md5(n::text || $4), 1, 20))::uuid,
            md5((n %% 2000)::text)::uuid, ((200 - $4) * $3 + n) / 2000, '\x00', '\x00'
        FROM generate_series(0, $3 - 1) AS n
    $sql$, 'hands' || suffix) USING first, month, hands, ago;
    EXECUTE format($sql$
        INSERT INTO %I (hand, seat, player, put_in, won, rake, ended)
        SELECT hand, seat, 'player' || (hashtext(hand::text || seat) & 1048575) %% 20000, 0, 0, 0, ended
        FROM (SELECT hand, nextval('hand_ends') AS ended FROM %I) AS ended, generate_series(1, 3) AS seat
    $sql$, 'hand_players' || suffix, 'hands' || suffix);
    -- This makes the indexes too.
    FOREACH parent IN ARRAY ARRAY['hand_records', 'hands', 'hand_players'] LOOP
        EXECUTE format('ALTER TABLE %I ATTACH PARTITION %I FOR VALUES FROM (%L) TO (%L)',
            parent, parent || suffix, razz_first_id(first), razz_first_id(first + interval '1 month'));
    END LOOP;
END
$$;

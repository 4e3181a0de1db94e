-- Advances the report cursor and adds a batch of rows. Each insert joins `moved`, so it waits for the lock on the
-- cursor row, and adds nothing if another dealer advanced the cursor first.
WITH moved AS (
    UPDATE report_cursor SET size = $3, root = $4, unreadable = unreadable + $5
    WHERE generation = $1 AND size = $2
    RETURNING size
), new_hands AS (
    INSERT INTO report_hands (n, at, table_id, table_seq, currency, hand, number, facts)
    SELECT added.* FROM moved, unnest($6, $7, $8, $9, $10, $11, $12, $13) AS added
), new_seats AS (
    INSERT INTO report_seats (n, at, table_id, table_seq, currency, player, kind, chips)
    SELECT added.* FROM moved, unnest($14, $15, $16, $17, $18, $19, $20, $21) AS added
), new_sums AS (
    INSERT INTO report_rake AS stored (currency, kind, is_day, start, name, rake, hands)
    SELECT added.* FROM moved, unnest($22, $23, $24, $25, $26, $27, $28) AS added
    ON CONFLICT (currency, kind, is_day, start, name) DO UPDATE
    SET rake = least(stored.rake, 9223372036854775807 - excluded.rake) + excluded.rake,
        hands = stored.hands + excluded.hands
), new_totals AS (
    INSERT INTO report_totals AS stored (currency, player, span, start, figure, billions, units, entries)
    SELECT added.* FROM moved, unnest($29, $30, $31, $32, $33, $34, $35, $36) AS added
    ON CONFLICT (currency, player, span, start, figure) DO UPDATE
    SET billions = stored.billions + excluded.billions, units = stored.units + excluded.units,
        entries = stored.entries + excluded.entries
), new_openings AS (
    INSERT INTO report_openings (n, table_id, table_seq)
    SELECT added.* FROM moved, unnest($37, $38, $39) AS added
)
SELECT size FROM moved

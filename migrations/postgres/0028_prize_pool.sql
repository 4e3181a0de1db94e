-- Record format 7 has payments to the house, and the prize pool. Older dealers cannot read it, so none is written
-- before `migrate --finish`.
--
-- The column `purpose` of wallet_records gains 3 for a prize, 4 for a returned entry, 5 for an entry, 6 for a fee,
-- 7 for a correction and 8 for a guarantee. The column `figure` of report_totals gains 8 to 13 for them, in that order.
-- The keys of the prize pool's wallets begin with "prize", the character U+007F, and "pool".

-- The same sums are updated every few seconds. If a row's new version fits on its page, Postgres need not write to the
-- indexes. This changes only how pages are filled from now on, and blocks no dealer.
ALTER TABLE report_rake SET (fillfactor = 70);
ALTER TABLE report_totals SET (fillfactor = 70);

-- The deposits and withdrawals of each currency. Migration 23 explains the condition, and the later build.
SET LOCAL lock_timeout = '500ms';
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM wallets) THEN
        CREATE INDEX IF NOT EXISTS razz_payment_currencies
        ON wallet_records (split_part(player, ' ', 2), stored_at, player, seq) WHERE seat IS NULL;
    END IF;
END $$;

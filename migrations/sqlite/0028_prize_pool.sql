-- Record format 7 has payments to the house, and the prize pool.
--
-- The column `purpose` of wallet_records gains 3 for a prize, 4 for a returned entry, 5 for an entry, 6 for a fee,
-- 7 for a correction and 8 for a guarantee. The column `figure` of report_totals gains 8 to 13 for them, in that order.
-- The keys of the prize pool's wallets begin with "prize", the character U+007F, and "pool".

-- The deposits and withdrawals of each currency.
CREATE INDEX payments_by_currency
ON wallet_records (substr(player, instr(player || ' ', ' ') + 1), stored_at, player, seq) WHERE seat IS NULL;

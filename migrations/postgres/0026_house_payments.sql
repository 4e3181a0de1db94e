-- Record format 6 has payments from the house. Older dealers cannot read it, so none is written before
-- `migrate --finish`.

-- This locks wallet_records, but does not rewrite it.
SET LOCAL lock_timeout = '500ms';

-- 1 for a bonus and 2 for a refund, in the house's row and in the player's. NULL in any other transfer.
ALTER TABLE wallet_records ADD COLUMN purpose smallint;
GRANT INSERT (purpose) ON wallet_records TO razz_dealer;

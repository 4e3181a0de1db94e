-- Record format 6 has payments from the house.

-- 1 for a bonus and 2 for a refund, in the house's row and in the player's. NULL in any other transfer.
ALTER TABLE wallet_records ADD COLUMN purpose INTEGER;

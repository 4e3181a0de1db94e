-- Staff records gain a kind for seized chips.

-- The index of all deposits and withdrawals.
CREATE INDEX payments_by_time ON wallet_records (stored_at, player, seq) WHERE seat IS NULL;

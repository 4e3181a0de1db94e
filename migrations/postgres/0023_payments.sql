-- Staff records gain a kind for seized chips. Older dealers do not know it, so none is written before
-- `migrate --finish`.

-- The index of all deposits and withdrawals. Building it in a transaction would block payments, so if there are any,
-- `migrate` builds it concurrently afterwards. The condition equals `table_id IS NULL`, but the planner does not know
-- that, and so cannot prefer this index to `wallet_requests`.
SET LOCAL lock_timeout = '500ms';
DO $$ BEGIN
    IF NOT EXISTS (SELECT FROM wallets) THEN
        CREATE INDEX IF NOT EXISTS razz_payment_times ON wallet_records (stored_at, player, seq) WHERE seat IS NULL;
    END IF;
END $$;

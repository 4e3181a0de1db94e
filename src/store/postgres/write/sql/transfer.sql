-- Adds a transfer to a wallet, unless the wallet has changed since the dealer read it. A trigger moves the chips.
INSERT INTO wallet_records (player, seq, actor, request_id, amount, table_id, table_seq, seat, hash, bytes, purpose)
SELECT $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13
WHERE $1 = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
    AND $2 = coalesce((SELECT hash FROM wallets WHERE player = $3), decode(repeat('00', 32), 'hex'))

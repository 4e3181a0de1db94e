-- A page of wallets in the default currency must not read those of all tournaments. Transfers wait for one scan of the
-- table, and for a sort of what this index holds.
SET LOCAL lock_timeout = '500ms';
CREATE INDEX wallets_in_default_currency ON wallets (player) WHERE strpos(player, ' ') = 0;

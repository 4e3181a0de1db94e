-- The wallets of a player, and those of a currency. The primary key finds those of the default currency. So these
-- indexes begin empty, and the lock lasts for two scans of the table, without a sort.
SET LOCAL lock_timeout = '500ms';
CREATE INDEX wallets_by_owner ON wallets (split_part(player, ' ', 1), player) WHERE strpos(player, ' ') > 0;
CREATE INDEX wallets_by_currency ON wallets (split_part(player, ' ', 2), player) WHERE strpos(player, ' ') > 0;

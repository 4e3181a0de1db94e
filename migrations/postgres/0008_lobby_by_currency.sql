-- The tables of a currency other than the default. There are none yet, so the lock lasts for one scan of the table.
SET LOCAL lock_timeout = '500ms';
CREATE INDEX lobby_by_currency ON tables (currency, created_at, id) WHERE currency <> '';

-- A page of the lobby must not read the tables of other currencies, or closed ones. Writes wait for two scans of the
-- table, and for a sort of what these indexes hold.
SET LOCAL lock_timeout = '500ms';
CREATE INDEX lobby_in_default_currency ON tables (currency, created_at, id) WHERE currency = '';
CREATE INDEX open_lobby_by_currency ON tables (currency, created_at, id) WHERE NOT closed;

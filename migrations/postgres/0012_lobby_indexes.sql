-- A page of the lobby must not read the tables of other currencies, or closed ones. Writes wait for three scans of the
-- table, and for a sort of what these indexes hold.
SET LOCAL lock_timeout = '500ms';
CREATE INDEX lobby_in_default_currency ON tables (currency, created_at, id) WHERE currency = '';
CREATE INDEX open_lobby_by_currency ON tables (currency, created_at, id) WHERE NOT closed;
-- Where a player sits. A hand changes none of these columns, so it still touches no index.
CREATE INDEX tables_by_player ON tables USING gin (array_remove(ARRAY[p1, p2, p3, p4, p5, p6, p7, p8], NULL))
WITH (fastupdate = off);

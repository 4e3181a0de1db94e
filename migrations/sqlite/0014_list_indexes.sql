-- A page of tables or wallets must not read those of other currencies, or closed tables. Schemas 12 and 13 are steps
-- that only Postgres needs.
DROP INDEX tables_by_currency;
CREATE INDEX tables_by_currency ON tables (currency, created_at, id);
CREATE INDEX open_tables_by_currency ON tables (currency, created_at, id) WHERE NOT closed;
CREATE INDEX wallets_in_default_currency ON wallets (player) WHERE instr(player, ' ') = 0;

-- Currencies. The default one is the empty text, and all older data has it. Schemas 7 and 8 are steps that only
-- Postgres needs. Dealers of schema 9 also know record format 4.
--
-- The column `player` of wallets and wallet_records is the key of a wallet: the id of its owner, followed by a space
-- and the currency unless that is the default.

---------------- Tables ----------------

ALTER TABLE tables ADD COLUMN currency TEXT NOT NULL DEFAULT ''
    CONSTRAINT currency_name CHECK (length(CAST(currency AS BLOB)) <= 40 AND currency NOT GLOB '*[^a-z0-9_-]*');
-- A dealer must act on a seat that has no chips: it eliminates the player, or starts the sit-out limit.
ALTER TABLE tables ADD COLUMN frees_seats INTEGER NOT NULL DEFAULT 0 CHECK (frees_seats IN (0, 1));

CREATE INDEX tables_by_currency ON tables (currency, created_at, id) WHERE currency <> '';

-- Otherwise all chips at the table would change their currency.
CREATE TRIGGER tables_keep_currencies BEFORE UPDATE OF currency ON tables WHEN NEW.currency <> OLD.currency
BEGIN
    SELECT RAISE(ABORT, 'a table keeps its currency');
END;

-- The chips of a seat come from the wallet of its player in the currency of the table, and go back there. The rake goes
-- to the house. A seat with a space matches no wallet: otherwise "ann cup" could sit at a table of the default
-- currency, and bring the chips of ann's wallet in "cup".
DROP TRIGGER wallet_records_match_seats;
CREATE TRIGGER wallet_records_match_seats BEFORE INSERT ON wallet_records
WHEN NEW.table_id IS NOT NULL AND NEW.player IS NOT (
    SELECT owner || iif(currency = '', '', ' ' || currency)
    FROM (
        SELECT currency, CASE NEW.seat
            WHEN 0 THEN 'house' WHEN 1 THEN player1 WHEN 2 THEN player2 WHEN 3 THEN player3 WHEN 4 THEN player4
            WHEN 5 THEN player5 WHEN 6 THEN player6 WHEN 7 THEN player7 WHEN 8 THEN player8 END AS owner
        FROM tables WHERE id = NEW.table_id
    )
    WHERE instr(owner, ' ') = 0
)
BEGIN
    SELECT RAISE(ABORT, 'the chips of a seat belong to its player, in the currency of the table');
END;

---------------- Wallets ----------------

-- A key has up to 105 bytes. SQLite cannot change a CHECK, so the table is made again, and so are its triggers. DROP
-- TABLE fires none of them, and the log has leaves only for wallet_records.
CREATE TABLE copied_wallets AS SELECT player, seq, hash, balance FROM wallets;
DROP TABLE wallets;

-- Where each wallet stands.
CREATE TABLE wallets (
    player  TEXT    NOT NULL PRIMARY KEY CHECK (length(CAST(player AS BLOB)) BETWEEN 1 AND 105),
    -- The last of its records.
    seq     INTEGER NOT NULL,
    hash    BLOB    NOT NULL CHECK (length(hash) = 32),
    balance INTEGER NOT NULL,
    -- Nobody spends what they do not have.
    CONSTRAINT balance_too_low CHECK (balance >= 0),
    -- The limit keeps amounts exact in JavaScript.
    CONSTRAINT chip_limit CHECK (balance <= 1000000000000000)
) STRICT, WITHOUT ROWID;

INSERT INTO wallets SELECT player, seq, hash, balance FROM copied_wallets;
DROP TABLE copied_wallets;

-- The wallets of a currency other than the default. The primary key finds those of a player.
CREATE INDEX wallets_by_currency ON wallets (substr(player, instr(player, ' ') + 1), player)
WHERE instr(player, ' ') > 0;

-- Nothing but a transfer changes a balance.
CREATE TRIGGER wallets_begin BEFORE INSERT ON wallets
WHEN NOT EXISTS (
    SELECT 1 FROM wallet_records WHERE player = NEW.player AND seq = 1 AND NEW.seq = 1 AND amount = NEW.balance
)
BEGIN
    SELECT RAISE(ABORT, 'a balance changes by a transfer');
END;

CREATE TRIGGER wallets_follow BEFORE UPDATE ON wallets
WHEN NEW.player <> OLD.player OR NEW.seq <> OLD.seq + 1 OR NOT EXISTS (
    SELECT 1 FROM wallet_records
    WHERE player = NEW.player AND seq = NEW.seq AND hash = NEW.hash AND amount = NEW.balance - OLD.balance
)
BEGIN
    SELECT RAISE(ABORT, 'a balance changes by a transfer');
END;

CREATE TRIGGER wallets_are_kept BEFORE DELETE ON wallets
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;

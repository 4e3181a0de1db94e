-- The schema of a new database, written by docs/generate-schema. This file is for reading: do not edit or run it.
-- The comments in migrations/sqlite/ give the reasons.

CREATE TABLE _sqlx_migrations (
    version BIGINT PRIMARY KEY,
    description TEXT NOT NULL,
    installed_on TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
    success BOOLEAN NOT NULL,
    checksum BLOB NOT NULL,
    execution_time BIGINT NOT NULL
);

CREATE TABLE hand_players (
    hand   BLOB    NOT NULL REFERENCES hands (hand),
    seat   INTEGER NOT NULL CHECK (seat BETWEEN 1 AND 8),
    player TEXT    NOT NULL,
    put_in INTEGER NOT NULL CHECK (put_in >= 0),
    won    INTEGER NOT NULL CHECK (won >= 0),
    -- The player's part of the rake.
    rake   INTEGER NOT NULL CHECK (rake >= 0),
    -- The number of the hand's end, counted over all tables. Exports read hands in this order.
    ended  INTEGER NOT NULL,
    PRIMARY KEY (hand, seat)
) STRICT, WITHOUT ROWID;
CREATE INDEX hand_players_by_end ON hand_players (ended);
CREATE INDEX hand_players_by_player ON hand_players (player, hand);
CREATE TRIGGER hand_players_are_kept BEFORE DELETE ON hand_players
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER hand_players_stay BEFORE UPDATE ON hand_players
BEGIN SELECT RAISE(ABORT, 'a result never changes'); END;

CREATE TABLE hand_records (
    hand      BLOB    NOT NULL CHECK (length(hand) = 16),
    seq       INTEGER NOT NULL CHECK (seq >= 1),
    stored_at INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000000 AS INTEGER)),
    hash      BLOB    NOT NULL CHECK (length(hash) = 32),
    bytes     BLOB    NOT NULL,
    PRIMARY KEY (hand, seq)
) STRICT;
CREATE TRIGGER hand_records_are_kept BEFORE DELETE ON hand_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER hand_records_stay BEFORE UPDATE ON hand_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;

CREATE TABLE hands (
    hand     BLOB    NOT NULL PRIMARY KEY CHECK (length(hand) = 16),
    table_id BLOB    NOT NULL REFERENCES tables (id),
    -- Counts the hands of the table from 1.
    number   INTEGER NOT NULL CHECK (number >= 1),
    -- If the hand has been idle for so long, a dealer must look at it. In milliseconds, 0: never.
    wake_after INTEGER NOT NULL,
    -- The deck is encrypted with a key that is not in this file. This is the id of the key.
    key_id   BLOB    NOT NULL,
    sealed   BLOB    NOT NULL,
    -- A table has each number once.
    UNIQUE (table_id, number)
) STRICT, WITHOUT ROWID;
CREATE INDEX hands_by_key ON hands (key_id);
CREATE INDEX hands_by_table_and_time ON hands (table_id, hand);
CREATE TRIGGER decks_avoid_retired_keys BEFORE UPDATE ON hands
WHEN EXISTS (SELECT 1 FROM old_keys WHERE key_id = NEW.key_id AND retired_at IS NOT NULL)
BEGIN
    SELECT RAISE(ABORT, 'the key is retired');
END;
CREATE TRIGGER decks_leave_old_keys AFTER UPDATE ON hands
BEGIN
    INSERT INTO old_keys (key_id) SELECT OLD.key_id
    WHERE NOT EXISTS (SELECT 1 FROM old_keys WHERE key_id = OLD.key_id);
END;
CREATE TRIGGER hands_are_counted BEFORE INSERT ON hands
WHEN NOT EXISTS (SELECT 1 FROM tables WHERE id = NEW.table_id AND hands = NEW.number - 1 AND NOT hand_open)
BEGIN
    SELECT RAISE(ABORT, 'a hand has the next number of a table without an open hand');
END;
CREATE TRIGGER hands_are_kept BEFORE DELETE ON hands
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER hands_avoid_retired_keys BEFORE INSERT ON hands
WHEN EXISTS (SELECT 1 FROM old_keys WHERE key_id = NEW.key_id AND retired_at IS NOT NULL)
BEGIN
    SELECT RAISE(ABORT, 'the key is retired');
END;
CREATE TRIGGER hands_begin AFTER INSERT ON hands
BEGIN
    UPDATE tables SET hands = NEW.number, hand = NEW.hand, hand_open = 1 WHERE id = NEW.table_id;
END;
CREATE TRIGGER hands_stay BEFORE UPDATE ON hands
WHEN NEW.hand <> OLD.hand OR NEW.table_id <> OLD.table_id OR NEW.number <> OLD.number OR NEW.key_id = OLD.key_id
BEGIN
    SELECT RAISE(ABORT, 'a deck changes only together with its key');
END;

CREATE TABLE old_keys (
    key_id     BLOB    NOT NULL PRIMARY KEY,
    -- Since then, no deck can be sealed with it.
    retired_at INTEGER
) STRICT, WITHOUT ROWID;
CREATE TRIGGER old_keys_are_free BEFORE UPDATE ON old_keys
WHEN NEW.key_id <> OLD.key_id OR OLD.retired_at IS NOT NULL OR EXISTS (SELECT 1 FROM hands WHERE key_id = OLD.key_id)
BEGIN
    SELECT RAISE(ABORT, 'a key is retired once, when no deck needs it');
END;
CREATE TRIGGER old_keys_are_kept BEFORE DELETE ON old_keys
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;

CREATE TABLE pending_suspensions (
    id     TEXT PRIMARY KEY DEFAULT (lower(hex(randomblob(16)))),
    player TEXT NOT NULL
) STRICT, WITHOUT ROWID;

CREATE TABLE platform_lease (
    only_row       INTEGER PRIMARY KEY CHECK (only_row = 1),
    -- NULL after the lease has been ended.
    renewed_at     INTEGER,
    -- The end of the last lapse. NULL if there has been none.
    unbroken_since INTEGER
) STRICT;

CREATE TABLE report_cursor (
    -- The version of the contents. A dealer rebuilds older ones, and leaves newer ones alone.
    version    INTEGER NOT NULL,
    -- How often the reports were discarded.
    generation INTEGER NOT NULL,
    size       INTEGER NOT NULL,
    root       BLOB NOT NULL,
    unreadable INTEGER NOT NULL,
    only_row   INTEGER PRIMARY KEY CHECK (only_row = 1)
) STRICT;

CREATE TABLE report_hands (
    n          INTEGER PRIMARY KEY,
    at         INTEGER NOT NULL,
    -- The latest record of the table at the deal. It tells which sessions the hand belongs to.
    table_seq  INTEGER NOT NULL,
    number     INTEGER NOT NULL,
    table_id   BLOB NOT NULL,
    hand       BLOB NOT NULL,
    currency   TEXT NOT NULL,
    facts      BLOB NOT NULL
) STRICT;
CREATE INDEX report_hands_by_table ON report_hands (table_id, table_seq);
CREATE INDEX report_hands_by_time ON report_hands (currency, at, n);

CREATE TABLE report_openings (
    n          INTEGER PRIMARY KEY,
    table_seq  INTEGER NOT NULL,
    table_id   BLOB NOT NULL
) STRICT;
CREATE INDEX report_openings_by_table ON report_openings (table_id, table_seq);

CREATE TABLE report_rake (
    currency   TEXT NOT NULL,
    kind       INTEGER NOT NULL,
    is_day     INTEGER NOT NULL,
    start      INTEGER NOT NULL,
    name       TEXT NOT NULL,
    rake       INTEGER NOT NULL,
    hands      INTEGER NOT NULL,
    PRIMARY KEY (currency, kind, is_day, start, name)
) STRICT, WITHOUT ROWID;

CREATE TABLE report_seats (
    currency   TEXT NOT NULL,
    player     TEXT NOT NULL,
    n          INTEGER NOT NULL,
    at         INTEGER NOT NULL,
    table_id   BLOB NOT NULL,
    table_seq  INTEGER NOT NULL,
    kind       INTEGER NOT NULL,
    chips      INTEGER NOT NULL,
    PRIMARY KEY (currency, player, n)
) STRICT, WITHOUT ROWID;
CREATE INDEX report_seats_by_table ON report_seats (table_id, table_seq);
CREATE INDEX report_seats_by_time ON report_seats (currency, at, kind, chips);

CREATE TABLE report_totals (
    currency   TEXT NOT NULL,
    player     TEXT NOT NULL,
    span       INTEGER NOT NULL,
    start      INTEGER NOT NULL,
    figure     INTEGER NOT NULL,
    -- The amount is billions * 10^9 + units, so that it can exceed 64 bits.
    billions   INTEGER NOT NULL,
    units      INTEGER NOT NULL,
    -- The number of amounts that were added.
    entries    INTEGER NOT NULL,
    PRIMARY KEY (currency, player, span, start, figure)
) STRICT, WITHOUT ROWID;
CREATE INDEX report_totals_by_time ON report_totals (currency, span, start);

CREATE TABLE staff_records (
    -- Without gaps.
    number       INTEGER PRIMARY KEY,
    stored_at    INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000000 AS INTEGER)),
    -- suspend, freeze (which also blocks withdrawals), reinstate, revoke, restore, pause or resume.
    kind         TEXT    NOT NULL,
    -- A player, the name of a caller, or a table.
    subject      TEXT    NOT NULL,
    reason       TEXT    NOT NULL,
    caller       TEXT    NOT NULL,
    request_id   TEXT    NOT NULL,
    request_hash BLOB    NOT NULL CHECK (length(request_hash) = 32), case_id TEXT NOT NULL DEFAULT '', case_kind TEXT,
    UNIQUE (subject, request_id)
) STRICT;
CREATE INDEX revocations ON staff_records (number) WHERE kind IN ('revoke', 'restore');
CREATE INDEX staff_records_by_subject ON staff_records (subject, number);
CREATE TRIGGER staff_records_are_kept BEFORE DELETE ON staff_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER staff_records_stay BEFORE UPDATE ON staff_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;

CREATE TABLE stamps (
    -- 1 if the file was a backup when it was first opened for writing.
    is_copy     INTEGER NOT NULL DEFAULT 0,
    -- Why the room is held.
    lost        TEXT,
    -- When a restore ended a hold, in microseconds since 1970.
    released_at INTEGER
) STRICT;

CREATE TABLE table_records (
    table_id   BLOB    NOT NULL CHECK (length(table_id) = 16),
    seq        INTEGER NOT NULL CHECK (seq >= 1),
    stored_at  INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000000 AS INTEGER)),
    -- Who asked for it, and the id of the request.
    actor      TEXT    NOT NULL,
    request_id TEXT    NOT NULL,
    hash       BLOB    NOT NULL CHECK (length(hash) = 32),
    bytes      BLOB    NOT NULL,
    PRIMARY KEY (table_id, seq),
    -- A repeated request is not carried out again.
    UNIQUE (table_id, actor, request_id)
) STRICT;
CREATE TRIGGER table_records_are_kept BEFORE DELETE ON table_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER table_records_stay BEFORE UPDATE ON table_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;
CREATE TRIGGER tlog_tables AFTER INSERT ON table_records
BEGIN
    INSERT INTO tlog_leaves VALUES (
        (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves),
        unhex('5410' || hex(NEW.table_id) || printf('%016x', NEW.seq) || hex(NEW.hash))
    );
END;

CREATE TABLE tables (
    id         BLOB    NOT NULL PRIMARY KEY CHECK (length(id) = 16),
    created_at INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000000 AS INTEGER)),
    -- The last of its records.
    seq        INTEGER NOT NULL,
    hash       BLOB    NOT NULL CHECK (length(hash) = 32),
    -- Copies from that record, to search by.
    small_bet  INTEGER NOT NULL CHECK (small_bet > 0),
    seat_count INTEGER NOT NULL CHECK (seat_count BETWEEN 2 AND 8),
    closed     INTEGER NOT NULL CHECK (closed IN (0, 1)),
    -- The pause after which a dealer deals the next hand without a request, in milliseconds. NULL: it does not.
    deal_after INTEGER,
    -- A player leaves when the hand is over.
    leaving    INTEGER NOT NULL CHECK (leaving IN (0, 1)),
    -- How many hands were dealt, the latest one, and whether it is open.
    hands      INTEGER NOT NULL DEFAULT 0,
    hand       BLOB,
    hand_open  INTEGER NOT NULL DEFAULT 0 CHECK (hand_open IN (0, 1)),
    -- The hash of the last record of the latest hand that is over. The next hand is chained to it.
    last_hash  BLOB    CHECK (length(last_hash) = 32),
    -- Who sits in seats 1 to 8.
    player1 TEXT, player2 TEXT, player3 TEXT, player4 TEXT, player5 TEXT, player6 TEXT, player7 TEXT, player8 TEXT,
    -- What the seats hold. An open hand does not change this. Its end does.
    chips1 INTEGER NOT NULL DEFAULT 0 CHECK (chips1 >= 0), chips2 INTEGER NOT NULL DEFAULT 0 CHECK (chips2 >= 0),
    chips3 INTEGER NOT NULL DEFAULT 0 CHECK (chips3 >= 0), chips4 INTEGER NOT NULL DEFAULT 0 CHECK (chips4 >= 0),
    chips5 INTEGER NOT NULL DEFAULT 0 CHECK (chips5 >= 0), chips6 INTEGER NOT NULL DEFAULT 0 CHECK (chips6 >= 0),
    chips7 INTEGER NOT NULL DEFAULT 0 CHECK (chips7 >= 0), chips8 INTEGER NOT NULL DEFAULT 0 CHECK (chips8 >= 0),
    -- The rake that the house has not collected yet.
    rake       INTEGER NOT NULL DEFAULT 0 CHECK (rake >= 0),
    -- What was bought in, less what was taken away. The limit keeps amounts exact in JavaScript.
    bank       INTEGER NOT NULL DEFAULT 0 CONSTRAINT chip_limit CHECK (bank <= 1000000000000000),
    -- The record that changed the bank last, so that no transfer counts twice.
    bank_seq   INTEGER NOT NULL DEFAULT 0, currency TEXT NOT NULL DEFAULT ''
    CONSTRAINT currency_name CHECK (length(CAST(currency AS BLOB)) <= 40 AND currency NOT GLOB '*[^a-z0-9_-]*'), frees_seats INTEGER NOT NULL DEFAULT 0 CHECK (frees_seats IN (0, 1)), guests TEXT,
    -- The chips at the table are those that were brought there.
    CONSTRAINT no_chip_is_made CHECK (
        chips1 + chips2 + chips3 + chips4 + chips5 + chips6 + chips7 + chips8 + rake = bank
    ),
    -- Chips in a seat belong to somebody.
    CONSTRAINT chips_have_owners CHECK (
        (player1 IS NOT NULL OR chips1 = 0) AND (player2 IS NOT NULL OR chips2 = 0)
        AND (player3 IS NOT NULL OR chips3 = 0) AND (player4 IS NOT NULL OR chips4 = 0)
        AND (player5 IS NOT NULL OR chips5 = 0) AND (player6 IS NOT NULL OR chips6 = 0)
        AND (player7 IS NOT NULL OR chips7 = 0) AND (player8 IS NOT NULL OR chips8 = 0)
    )
) STRICT, WITHOUT ROWID;
CREATE INDEX open_tables ON tables (id) WHERE NOT closed OR leaving;
CREATE INDEX open_tables_by_age ON tables (created_at, id) WHERE NOT closed;
CREATE INDEX open_tables_by_currency ON tables (currency, created_at, id) WHERE NOT closed;
CREATE INDEX tables_by_age ON tables (created_at, id);
CREATE INDEX tables_by_currency ON tables (currency, created_at, id);
CREATE INDEX tables_with_open_hands ON tables (id) WHERE hand_open;
CREATE TRIGGER tables_are_kept BEFORE DELETE ON tables
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER tables_bank BEFORE UPDATE OF bank, bank_seq ON tables
WHEN NEW.bank_seq <= OLD.bank_seq OR NOT EXISTS (
    SELECT 1 FROM wallet_records
    WHERE table_id = NEW.id AND table_seq = NEW.bank_seq AND amount = OLD.bank - NEW.bank
)
BEGIN
    SELECT RAISE(ABORT, 'chips come to a table and leave it by a transfer');
END;
CREATE TRIGGER tables_begin BEFORE INSERT ON tables
WHEN NEW.bank <> 0 OR NEW.hands <> 0 OR NEW.hand_open
    OR NOT EXISTS (SELECT 1 FROM table_records WHERE table_id = NEW.id AND seq = NEW.seq AND hash = NEW.hash)
BEGIN
    SELECT RAISE(ABORT, 'a table begins with its first record');
END;
CREATE TRIGGER tables_begin_hands BEFORE UPDATE OF hands, hand, hand_open, last_hash ON tables
WHEN NEW.hand_open AND (
    OLD.hand_open OR NEW.hands <> OLD.hands + 1
    OR NOT EXISTS (SELECT 1 FROM hands WHERE hand = NEW.hand AND table_id = NEW.id AND number = NEW.hands)
)
BEGIN
    SELECT RAISE(ABORT, 'a table gets a hand together with the deck');
END;
CREATE TRIGGER tables_end_hands BEFORE UPDATE OF hands, hand, hand_open, last_hash ON tables
WHEN NOT NEW.hand_open AND (
    NOT OLD.hand_open OR NEW.hands <> OLD.hands OR NEW.hand <> OLD.hand
    OR NEW.last_hash IS NOT (SELECT hash FROM hand_records WHERE hand = OLD.hand ORDER BY seq DESC LIMIT 1)
)
BEGIN
    SELECT RAISE(ABORT, 'a hand ends with its last record');
END;
CREATE TRIGGER tables_follow BEFORE UPDATE OF id, created_at, seq, hash ON tables
WHEN NEW.id <> OLD.id OR NEW.created_at <> OLD.created_at OR NEW.seq <> OLD.seq + 1
    OR NOT EXISTS (SELECT 1 FROM table_records WHERE table_id = NEW.id AND seq = NEW.seq AND hash = NEW.hash)
BEGIN
    SELECT RAISE(ABORT, 'a table moves to its next record');
END;
CREATE TRIGGER tables_keep_currencies BEFORE UPDATE OF currency ON tables WHEN NEW.currency <> OLD.currency
BEGIN
    SELECT RAISE(ABORT, 'a table keeps its currency');
END;
CREATE TRIGGER tables_pay BEFORE UPDATE OF
    chips1, chips2, chips3, chips4, chips5, chips6, chips7, chips8, rake ON tables
WHEN NEW.bank = OLD.bank AND (NEW.hand_open OR NOT OLD.hand_open)
BEGIN
    SELECT RAISE(ABORT, 'chips change seats when a hand ends');
END;
CREATE TRIGGER tlog_hands AFTER UPDATE OF hand_open ON tables WHEN OLD.hand_open AND NOT NEW.hand_open
BEGIN
    INSERT INTO tlog_leaves VALUES (
        (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves),
        unhex('4510' || hex(NEW.id) || printf('%016x', NEW.hands) || hex(NEW.last_hash) || hex(NEW.hand))
    );
END;

CREATE TABLE tlog_hashes (
    level INTEGER NOT NULL CHECK (level >= 1),
    n     INTEGER NOT NULL,
    hash  BLOB    NOT NULL CHECK (length(hash) = 32),
    PRIMARY KEY (level, n)
) STRICT, WITHOUT ROWID;
CREATE TRIGGER tlog_hashes_are_kept BEFORE DELETE ON tlog_hashes
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER tlog_hashes_stay BEFORE UPDATE ON tlog_hashes
BEGIN SELECT RAISE(ABORT, 'a hash of the log never changes'); END;

CREATE TABLE tlog_head (
    one        INTEGER PRIMARY KEY CHECK (one = 1),
    size       INTEGER NOT NULL,
    root       BLOB    NOT NULL CHECK (length(root) = 32),
    checkpoint TEXT
) STRICT;
CREATE TRIGGER tlog_head_is_kept BEFORE DELETE ON tlog_head
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER tlog_head_moves_forward BEFORE UPDATE ON tlog_head
WHEN NEW.size < OLD.size OR NEW.size = OLD.size AND NEW.root <> OLD.root
BEGIN SELECT RAISE(ABORT, 'the log only grows'); END;

CREATE TABLE tlog_leaves (
    n    INTEGER PRIMARY KEY CHECK (n >= 0),
    leaf BLOB    NOT NULL
) STRICT;
CREATE INDEX tlog_keys ON tlog_leaves (substr(leaf, 1, 10 + unicode(CAST(substr(leaf, 2, 1) AS TEXT))));
CREATE TRIGGER tlog_leaves_are_kept BEFORE DELETE ON tlog_leaves
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER tlog_leaves_stay BEFORE UPDATE ON tlog_leaves
BEGIN SELECT RAISE(ABORT, 'a leaf never changes'); END;

CREATE TABLE tournament_clocks (
    currency   TEXT NOT NULL,
    start_time INTEGER NOT NULL,
    -- Grows with each change of the next two columns. The records of the tables have a copy of all three.
    version    INTEGER NOT NULL,
    -- NULL while the clock runs.
    pause_time INTEGER,
    -- In milliseconds.
    paused_for INTEGER NOT NULL,
    -- The last heartbeat of any dealer, or the start if that is later. NULL if outages do not stop this clock.
    alive_at   INTEGER,
    -- The version that all tables have. So any dealer can finish the copies after a crash.
    copied     INTEGER NOT NULL DEFAULT 0, play_stop INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (currency, start_time)
) STRICT, WITHOUT ROWID;
CREATE INDEX active_clocks ON tournament_clocks (currency) WHERE alive_at IS NOT NULL OR copied < version;
CREATE INDEX active_or_stopped_clocks ON tournament_clocks (currency)
WHERE alive_at IS NOT NULL OR copied < version OR play_stop <> 0;

CREATE TABLE wallet_records (
    player     TEXT    NOT NULL,
    seq        INTEGER NOT NULL CHECK (seq >= 1),
    stored_at  INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000000 AS INTEGER)),
    actor      TEXT    NOT NULL,
    request_id TEXT    NOT NULL,
    -- What the wallet gains. Below zero if it loses chips.
    amount     INTEGER NOT NULL CHECK (amount <> 0 AND amount BETWEEN -1000000000000000 AND 1000000000000000),
    -- The other side: a table, the record of it that is made together with this one, and the seat. Seat 0 is the rake.
    -- All three are NULL if the chips come from outside or go there.
    table_id   BLOB,
    table_seq  INTEGER,
    seat       INTEGER CHECK (seat BETWEEN 0 AND 8),
    hash       BLOB    NOT NULL CHECK (length(hash) = 32),
    bytes      BLOB    NOT NULL, purpose INTEGER,
    PRIMARY KEY (player, seq),
    CHECK ((table_id IS NULL) = (seat IS NULL) AND (table_id IS NULL) = (table_seq IS NULL)),
    -- Nobody pays rake from a wallet.
    CHECK (seat <> 0 OR amount > 0),
    -- The table says why the chips moved.
    FOREIGN KEY (table_id, table_seq) REFERENCES table_records (table_id, seq)
) STRICT;
CREATE UNIQUE INDEX deposits_by_request ON wallet_records (player, actor, request_id) WHERE table_id IS NULL;
CREATE INDEX payments_by_currency
ON wallet_records (substr(player, instr(player || ' ', ' ') + 1), stored_at, player, seq) WHERE seat IS NULL;
CREATE INDEX payments_by_time ON wallet_records (stored_at, player, seq) WHERE seat IS NULL;
CREATE INDEX transfers_by_player_and_table ON wallet_records (player, table_id, seq) WHERE table_id IS NOT NULL;
CREATE INDEX transfers_by_player_and_time ON wallet_records (player, stored_at, seq);
CREATE UNIQUE INDEX transfers_by_table ON wallet_records (table_id, table_seq) WHERE table_id IS NOT NULL;
CREATE INDEX transfers_by_table_and_time ON wallet_records (table_id, stored_at, table_seq) WHERE table_id IS NOT NULL;
CREATE TRIGGER tlog_wallets AFTER INSERT ON wallet_records
BEGIN
    INSERT INTO tlog_leaves VALUES (
        (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves),
        unhex(
            printf('57%02x', length(CAST(NEW.player AS BLOB))) || hex(NEW.player) || printf('%016x', NEW.seq)
            || hex(NEW.hash)
        )
    );
END;
CREATE TRIGGER wallet_records_are_kept BEFORE DELETE ON wallet_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER wallet_records_follow BEFORE INSERT ON wallet_records
WHEN NEW.seq <> 1 + coalesce((SELECT seq FROM wallets WHERE player = NEW.player), 0)
BEGIN
    SELECT RAISE(ABORT, 'a transfer is the next record of its wallet');
END;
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
CREATE TRIGGER wallet_records_move_chips AFTER INSERT ON wallet_records
BEGIN
    INSERT INTO wallets (player, seq, hash, balance) SELECT NEW.player, 1, NEW.hash, NEW.amount WHERE NEW.seq = 1;
    UPDATE wallets SET seq = NEW.seq, hash = NEW.hash, balance = balance + NEW.amount
    WHERE player = NEW.player AND seq = NEW.seq - 1;
    UPDATE tables SET
        bank = bank - NEW.amount,
        bank_seq = NEW.table_seq,
        rake = rake - NEW.amount * (NEW.seat = 0),
        chips1 = chips1 - NEW.amount * (NEW.seat = 1),
        chips2 = chips2 - NEW.amount * (NEW.seat = 2),
        chips3 = chips3 - NEW.amount * (NEW.seat = 3),
        chips4 = chips4 - NEW.amount * (NEW.seat = 4),
        chips5 = chips5 - NEW.amount * (NEW.seat = 5),
        chips6 = chips6 - NEW.amount * (NEW.seat = 6),
        chips7 = chips7 - NEW.amount * (NEW.seat = 7),
        chips8 = chips8 - NEW.amount * (NEW.seat = 8)
    WHERE id = NEW.table_id;
END;
CREATE TRIGGER wallet_records_stay BEFORE UPDATE ON wallet_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;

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
CREATE INDEX wallets_by_currency ON wallets (substr(player, instr(player, ' ') + 1), player)
WHERE instr(player, ' ') > 0;
CREATE INDEX wallets_in_default_currency ON wallets (player) WHERE instr(player, ' ') = 0;
CREATE TRIGGER wallets_are_kept BEFORE DELETE ON wallets
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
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

CREATE TABLE webhooks (
    name         TEXT    PRIMARY KEY,
    -- The tree of the entries that the receiver has accepted.
    size         INTEGER NOT NULL CHECK (size >= 0),
    root         BLOB    NOT NULL CHECK (length(root) = 32),
    -- Where the post ends that was tried and not accepted yet. Every retry has the same entries.
    post_end     INTEGER CHECK (post_end > size),
    failures     INTEGER NOT NULL DEFAULT 0,
    -- The end of the backoff.
    not_before   REAL    NOT NULL DEFAULT 0,
    -- NULL if the last accepted post has reached the end of the log.
    behind_since REAL
) STRICT, WITHOUT ROWID;

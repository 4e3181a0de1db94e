UPDATE report_cursor SET version = version - 1;
DROP TRIGGER wallet_records_move_chips;
DROP TRIGGER wallet_records_follow;
DROP TRIGGER wallet_records_stay;
DROP TRIGGER wallet_records_are_kept;
DROP TRIGGER tlog_wallets;
DROP TRIGGER wallet_records_match_seats;
UPDATE wallet_records SET stored_at = stored_at - 9000000 WHERE request_id = 'request-2';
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
CREATE TRIGGER wallet_records_follow BEFORE INSERT ON wallet_records
WHEN NEW.seq <> 1 + coalesce((SELECT seq FROM wallets WHERE player = NEW.player), 0)
BEGIN
    SELECT RAISE(ABORT, 'a transfer is the next record of its wallet');
END;
CREATE TRIGGER wallet_records_stay BEFORE UPDATE ON wallet_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;
CREATE TRIGGER wallet_records_are_kept BEFORE DELETE ON wallet_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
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
DROP TRIGGER table_records_stay;
DROP TRIGGER table_records_are_kept;
DROP TRIGGER tlog_tables;
UPDATE table_records SET stored_at = stored_at - 9000000 WHERE request_id = 'request-3';
CREATE TRIGGER table_records_stay BEFORE UPDATE ON table_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;
CREATE TRIGGER table_records_are_kept BEFORE DELETE ON table_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;
CREATE TRIGGER tlog_tables AFTER INSERT ON table_records
BEGIN
    INSERT INTO tlog_leaves VALUES (
        (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves),
        unhex('5410' || hex(NEW.table_id) || printf('%016x', NEW.seq) || hex(NEW.hash))
    );
END;
DROP TRIGGER hand_records_stay;
DROP TRIGGER hand_records_are_kept;
UPDATE hand_records SET stored_at = stored_at - 9000000 WHERE hand = x'01a2f72eda887cf0965c628487365ed7' AND seq = 2;
CREATE TRIGGER hand_records_stay BEFORE UPDATE ON hand_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;
CREATE TRIGGER hand_records_are_kept BEFORE DELETE ON hand_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;

-- Currencies. The default one is the empty text, and all older data has it.
--
-- The column `player` of wallets and wallet_records is the key of a wallet: the id of its owner, followed by a space
-- and the currency unless that is the default.
--
-- Dealers of this schema also know record format 4, and write it after `migrate --finish`.

-- This locks the table, but reads no row: the defaults are constant, and NOT VALID checks only the rows that are
-- written from here on. That is enough, because every transfer at a table writes its row.
SET LOCAL lock_timeout = '500ms';
ALTER TABLE tables
    ADD COLUMN currency text NOT NULL DEFAULT '',
    -- A dealer must act on a seat that has no chips: it eliminates the player, or starts the sit-out limit.
    ADD COLUMN frees_seats boolean NOT NULL DEFAULT false,
    ADD CONSTRAINT currency_name CHECK (currency = '' OR currency ~ '^[a-z0-9_-]{1,40}$') NOT VALID,
    -- Otherwise "ann cup" could sit at a table of the default currency, and bring the chips of ann's wallet in "cup".
    ADD CONSTRAINT seats_name_no_currency CHECK (strpos(concat(p1, p2, p3, p4, p5, p6, p7, p8), ' ') = 0) NOT VALID;

-- Otherwise all chips at the table would change their currency. This holds for the owner too.
CREATE TRIGGER keeps_currency BEFORE UPDATE OF currency ON tables FOR EACH ROW WHEN (NEW.currency <> OLD.currency)
EXECUTE FUNCTION razz_refuse('a table keeps its currency');

GRANT INSERT (currency, frees_seats), UPDATE (frees_seats) ON tables TO razz_dealer;

-- Moves the chips of a transfer. Nothing else changes `bank` and `balance`. The wallet must be that of the seat's
-- player, or of the house, in the currency of the table.
CREATE OR REPLACE FUNCTION razz_move_chips() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = public, pg_temp AS $$
DECLARE
    gain bigint := NEW.amount;
    at integer := NEW.seat;
BEGIN
    IF at IS NULL THEN
        IF NOT pg_has_role(session_user, 'razz_cashier', 'MEMBER') THEN
            RAISE insufficient_privilege
                USING MESSAGE = 'only a member of razz_cashier can bring chips in or take them out';
        END IF;
    ELSE
        UPDATE tables SET
            bank = bank - gain, rake = rake - gain * (at = 0)::int,
            s1 = s1 - gain * (at = 1)::int, s2 = s2 - gain * (at = 2)::int,
            s3 = s3 - gain * (at = 3)::int, s4 = s4 - gain * (at = 4)::int,
            s5 = s5 - gain * (at = 5)::int, s6 = s6 - gain * (at = 6)::int,
            s7 = s7 - gain * (at = 7)::int, s8 = s8 - gain * (at = 8)::int
        WHERE id = NEW.table_id
            AND NEW.player = CASE at WHEN 0 THEN 'house' ELSE (ARRAY[p1, p2, p3, p4, p5, p6, p7, p8])[at] END
                || CASE currency WHEN '' THEN '' ELSE ' ' || currency END;
        IF NOT FOUND THEN
            RAISE EXCEPTION 'the seat belongs to another player, or the table has another currency'
                USING ERRCODE = 'RZ001';
        END IF;
    END IF;
    IF NEW.seq = 1 THEN
        INSERT INTO wallets (player, seq, hash, balance) VALUES (NEW.player, 1, NEW.hash, gain);
    ELSE
        UPDATE wallets SET seq = NEW.seq, hash = NEW.hash, balance = balance + gain
        WHERE player = NEW.player AND seq = NEW.seq - 1;
        IF NOT FOUND THEN
            RAISE unique_violation USING MESSAGE = 'the wallet has moved on';
        END IF;
    END IF;
    RETURN NULL;
END
$$;

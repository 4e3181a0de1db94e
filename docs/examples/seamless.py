"""A seamless wallet: you keep the accounts, and chips are at the dealer only while a player sits.

docs/api/seamless-wallets.md explains the protocol. Use exactly one file per currency. Concurrent runs lock the file, so
payments are made one at a time. A file from an earlier version is upgraded, and that version must not use it
afterwards.
Tokens and certificates are UTF-8, or UTF-16 with a byte order mark. The rake stays at the dealer.

Every command prints the pending calls, as in `queued: withdraw out-3 ann 400 PLAYER_SUSPENDED`, and all except `status`
retry them.

exit codes:
  0  Done, apart from any `queued:` and `warning:` lines.
  1  Not finished. Fix the cause and repeat the command with the same id, as you would after a crash. Do not refund:
     the next sync continues a saved payment, and can still seat the player.
  2  Not accepted, and nothing was debited. The input is wrong, or the balance is too low.
  3  Stopped for review. The dealer has lost an entry or a confirmed call, its log has forked, a transfer that may be in
     this currency is unreadable, or a transfer with the reference `seamless` did not come from this file. The program
     stays stopped until you fix the cause, such as a wrong address or a damaged record, and run `resume`.
  4  Refused by the dealer. What remains of the payment is refunded or queued. Another attempt needs a new id.

when others move the same chips:
  A cash-out is credited in full, whoever frees the seat.
  If a player is moved or buys in again before a sync, the rest of the wallet is credited now, and the stack later.
  A sync between the two calls of a move empties the wallet, so TakeSeat fails. Use `sit` instead.
  If somebody spends a deposit before the program's buy-in, the rest is refunded, and the exit code is 4.
  If staff have used one of the program's idempotency keys, it saves a random one in calls.new_key, and uses that.
  Another cashier's deposit stays in the wallet, with a warning, until it is withdrawn or taken to a seat.
  If another cashier withdraws the program's chips, it credits the rest and warns. A later deposit counts as repayment.
  To bring such a payment into your books, reverse it at the dealer and repeat it with `fund`.
  Chips that staff seize are never credited, and give one warning. Refund the victims with `fund`.
  Other cashiers must not use the reference `seamless` in this currency, because that looks like a restored file.
"""

import argparse
import errno
import os
import re
import sqlite3
import sys
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import NamedTuple
from uuid import uuid4

import grpc
import razz.dealer.v1 as razz

MAX_CHIPS = 10**15
# The reference that marks our deposits and withdrawals, so that a restored file notices those that it has lost.
REFERENCE = "seamless"
# The codes with which the dealer refuses a payment. Other errors, such as an expired token, do not decide it.
REFUSALS = (grpc.StatusCode.FAILED_PRECONDITION, grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.NOT_FOUND)
# The reasons which show that the dealer and this file disagree about the past.
DISAGREEMENTS = ("RESUME_TOKEN_INVALID", "LOG_FORKED")
KINDS = {
    razz.TRANSFER_TYPE_DEPOSIT: "deposit",
    razz.TRANSFER_TYPE_BUY_IN: "seat",
    razz.TRANSFER_TYPE_WITHDRAWAL: "withdraw",
}
# The limit for one player in one sync, so that a wallet that keeps changing cannot hold up other commands.
WITHDRAWAL_ROUNDS = 3
# A call is new, then sent, then answered, refused or replaced. It is booked when the feed shows it.
# A refused or replaced call is never sent again, but a delayed duplicate can still succeed.
# `wallets` follows the dealer's wallets. `external` is what other cashiers have left there, or taken if it is negative.
SCHEMA = """
PRAGMA synchronous = EXTRA;
BEGIN;
CREATE TABLE IF NOT EXISTS feed (currency, token, review);
CREATE TABLE IF NOT EXISTS accounts (player PRIMARY KEY, balance CHECK (typeof(balance) = 'integer'));
CREATE TABLE IF NOT EXISTS payments (id PRIMARY KEY, command, player, amount, table_id, seat, name);
CREATE TABLE IF NOT EXISTS calls (id, player, kind, amount, state, reason, PRIMARY KEY (id, player, kind));
CREATE INDEX IF NOT EXISTS calls_by_state ON calls (state);
CREATE TABLE IF NOT EXISTS wallets (player PRIMARY KEY, seq, balance, external);
"""


class Stop(Exception):
    """Ends the program with the exit code `code`, and a message that begins with `words`."""

    code, words = 1, "not finished"


class NotAccepted(Stop):
    """This command has saved no payment."""

    code, words = 2, "not accepted"


class Review(Stop):
    """The two sides disagree about the past. Going on could pay twice."""

    code, words = 3, "stopped for review"


class Refused(Stop):
    code, words = 4, "refused"


class Payment(NamedTuple):
    """A `fund`, `sit` or `add` command, as the user gave it."""

    id: str
    command: str
    player: str
    amount: int
    table_id: str
    seat: int
    name: str

    def check(self) -> None:
        if not re.fullmatch("(?!back-|out-|late-)[!-~]{1,59}", self.id):
            raise NotAccepted("Give an id of 1 to 59 ASCII characters without spaces, not back-*, out-* or late-*.")
        if not re.fullmatch("[!-~]{1,64}", self.player) or self.player == "house":
            raise NotAccepted("Give a player of 1 to 64 ASCII characters without spaces, but not 'house'.")

        # Only `fund` takes a negative amount.
        chips = abs(self.amount) if self.command == "fund" else self.amount
        if not 0 < chips <= MAX_CHIPS:
            raise NotAccepted("Give 1 to 10^15 chips.")


class Call(NamedTuple):
    """A call to the dealer that moves chips. `kind` is deposit, seat (a buy-in) or withdraw."""

    id: str
    player: str
    kind: str
    amount: int
    state: str = "new"
    reason: str = ""
    # The idempotency key, if another caller has used `id`.
    new_key: str = ""

    @property
    def key(self) -> str:
        return self.new_key or self.id

    def __str__(self) -> str:
        return f"{self.kind} {self.id} {self.player} {self.amount} {self.reason}".rstrip()


class Books:
    """Your accounts and the queue of calls. This class never calls the dealer, and its callers open the transaction."""

    def __init__(self, db: sqlite3.Connection, currency: str) -> None:
        self.db, self.currency = db, currency
        with db:
            db.executescript(SCHEMA)
            if not db.execute("SELECT 1 FROM pragma_table_info('calls') WHERE name = 'new_key'").fetchone():
                db.execute("ALTER TABLE calls ADD new_key DEFAULT ''")
                db.execute("CREATE INDEX calls_by_new_key ON calls (new_key)")
            db.execute("INSERT INTO feed SELECT ?, '', '' WHERE NOT EXISTS (SELECT * FROM feed)", (currency,))

        (saved,) = db.execute("SELECT currency FROM feed").fetchone()
        if saved != currency:
            raise NotAccepted(f"This file has the currency '{saved}'. Use one file for each currency.")

    def balance(self, player: str) -> int:
        row = self.db.execute("SELECT balance FROM accounts WHERE player = ?", (player,)).fetchone()
        return row[0] if row else 0

    def payment(self, payment_id: str) -> Payment | None:
        row = self.db.execute("SELECT * FROM payments WHERE id = ?", (payment_id,)).fetchone()
        return Payment(*row) if row else None

    def calls(self, condition: str, *values: object) -> list[Call]:
        return [Call(*row) for row in self.db.execute(f"SELECT * FROM calls WHERE {condition} ORDER BY rowid", values)]

    def open_calls(self) -> list[Call]:
        return self.calls("state IN ('new', 'sent', 'answered')")

    def credit(self, player: str, amount: int) -> None:
        self.db.execute("INSERT OR IGNORE INTO accounts VALUES (?, 0)", (player,))
        self.db.execute("UPDATE accounts SET balance = balance + ? WHERE player = ?", (amount, player))

    def queue(self, call: Call) -> None:
        self.db.execute("INSERT INTO calls VALUES (?, ?, ?, ?, ?, ?, ?)", call)

    def mark(self, call: Call, state: str, reason: str = "") -> None:
        self.db.execute("UPDATE calls SET state = ?, reason = ?, new_key = ? WHERE id = ? AND player = ? AND kind = ?",
                        (state, reason, call.new_key, call.id, call.player, call.kind))

    def change_key(self, call: Call) -> None:
        """Gives a call a new key. That is safe once another request has the old one: no duplicate can succeed then."""
        self.mark(call._replace(new_key=uuid4().hex), "new")

    def accept(self, payment: Payment) -> None:
        """Saves a new payment, changes the account, and queues the deposit for a buy-in."""
        change = payment.amount if payment.command == "fund" else -payment.amount
        if change < 0 and (balance := self.balance(payment.player)) < -change:
            raise NotAccepted(f"{payment.player} has only {balance} chips.")

        self.db.execute("INSERT INTO payments VALUES (?, ?, ?, ?, ?, ?, ?)", payment)
        self.credit(payment.player, change)
        if payment.command != "fund":
            self.queue(Call(payment.id, payment.player, "deposit", payment.amount))

    def on_refusal(self, call: Call, reason: str) -> None:
        """Refunds a refused deposit or buy-in. A withdrawal belongs to no payment, and stays open for a retry."""
        if not self.payment(call.id):
            self.mark(call, "sent", reason)
            return

        self.mark(call, "refused", reason)
        if call.kind == "deposit":
            self.credit(call.player, call.amount)
        else:
            self.queue(Call(f"back-{call.id}", call.player, "withdraw", call.amount))

    def on_entry(self, entry: razz.LogEntry) -> None:
        if entry.HasField("unreadable"):
            if self.may_be_our_transfer(entry):
                raise Review(f"Entry {entry.index} of the feed is unreadable, and may be a transfer of ours.")
        elif entry.HasField("transfer") and entry.transfer.currency == self.currency:
            self.on_transfer(entry.transfer)

    def may_be_our_transfer(self, entry: razz.LogEntry) -> bool:
        lost = entry.unreadable
        if lost.player_id:
            return lost.currency == self.currency
        return not lost.table_id and not lost.hand_id

    def on_transfer(self, transfer: razz.Transfer) -> None:
        self.track_wallet(transfer)

        call = self.call_for(transfer)
        if transfer.type == razz.TRANSFER_TYPE_CASH_OUT:
            self.queue(Call(f"out-{transfer.seq}", transfer.player_id, "withdraw", transfer.amount))
        elif call and call.kind == "seat":
            # Players have their own keys, so a matching buy-in may be theirs. It never changes an account.
            self.mark(call, "booked")
        elif transfer.reference == REFERENCE:
            if not call or call.state in ("new", "booked"):
                raise Review(f"The dealer has a transfer that this file has not sent: {as_call(transfer)}")
            self.book(call)

    def call_for(self, transfer: razz.Transfer) -> Call | None:
        """Returns our call that asks for exactly this transfer, if there is one."""
        seen = as_call(transfer)
        for call in self.calls("id = ? AND player = ? OR new_key = ?", seen.id, seen.player, seen.id):
            payment = self.payment(call.id) if call.kind == "seat" else None
            table_id = payment.table_id if payment else ""
            is_same = (call.key, call.player, call.kind, call.amount) == (seen.id, seen.player, seen.kind, seen.amount)
            if is_same and transfer.table_id == table_id:
                return call
        return None

    def track_wallet(self, transfer: razz.Transfer) -> None:
        """Updates our copy of the wallet's balance, and of the part that belongs to other cashiers."""
        player = transfer.player_id
        row = self.db.execute("SELECT seq, external FROM wallets WHERE player = ?", (player,)).fetchone()
        seq, external = row or (0, 0)
        if transfer.seq <= seq or player == "house":
            return

        is_by_other_cashier = not transfer.table_id and transfer.reference != REFERENCE
        if transfer.seized:
            # A seizure takes the deposits of other cashiers first, and leaves nothing to be repaid.
            if external > 0:
                external = max(external + transfer.amount, 0)
            print(f"warning: staff have seized {-transfer.amount} chips from the wallet of {player}", file=sys.stderr)
        elif is_by_other_cashier:
            external += transfer.amount
        elif transfer.type == razz.TRANSFER_TYPE_BUY_IN and external > 0 and not self.call_for(transfer):
            # Another caller's buy-in spends the deposits of other cashiers first.
            external = max(external + transfer.amount, 0)

        self.db.execute("REPLACE INTO wallets VALUES (?, ?, ?, ?)",
                        (player, transfer.seq, transfer.balance, min(external, transfer.balance)))

    def book(self, call: Call) -> None:
        """Records a deposit or withdrawal that the feed has shown, and takes the step that follows it."""
        self.mark(call, "booked", call.reason if call.state == "refused" else "")
        if call.kind == "withdraw":
            self.credit(call.player, call.amount)
        elif call.state == "refused":
            # A delayed duplicate of a deposit has succeeded after the refund.
            self.credit(call.player, -call.amount)
            self.queue(Call(f"back-{call.id}", call.player, "withdraw", call.amount))
        elif self.payment(call.id):
            self.queue(Call(call.id, call.player, "seat", call.amount))

    def adjust_withdrawals(self) -> None:
        """Makes each player's open withdrawals add up to our chips in the wallet that no open buy-in needs."""
        ours = dict(self.db.execute("SELECT player, balance - max(external, 0) FROM wallets WHERE balance > 0"))
        open_calls: dict[str, list[Call]] = {player: [] for player in ours}
        for call in self.open_calls():
            open_calls.setdefault(call.player, []).append(call)

        for player, calls in open_calls.items():
            reserved = sum(call.amount for call in calls if call.kind == "seat")
            due = max(ours.get(player, 0) - reserved, 0)
            withdrawals = [call for call in calls if call.kind == "withdraw"]
            if due == sum(call.amount for call in withdrawals):
                continue

            for call in withdrawals:
                if call.state == "new":
                    self.db.execute("DELETE FROM calls WHERE id = ? AND player = ? AND kind = ?",
                                    (call.id, call.player, call.kind))
                else:
                    self.mark(call, "replaced", call.reason)
            if due:
                self.queue(Call(f"out-{uuid4().hex}", player, "withdraw", due))

    def print_open_items(self) -> None:
        for call in self.open_calls():
            print("queued:", call)
        for player, chips in self.db.execute("SELECT player, external FROM wallets WHERE external != 0 ORDER BY 1"):
            change = f"left {chips} chips in" if chips > 0 else f"withdrawn {-chips} chips from"
            print(f"warning: another cashier has {change} the wallet of {player}", file=sys.stderr)

    def require_seated(self, payment: Payment) -> None:
        last = self.calls("id = ?", payment.id)[-1]
        if last.state == "sent":
            raise Stop(last.reason)
        if (last.kind, last.state) != ("seat", "booked"):
            raise Refused(last.reason)


class Cashier:
    """Makes the calls that the books ask for, and gives them the feed."""

    def __init__(self, books: Books, args: argparse.Namespace) -> None:
        self.books, self.db = books, books.db
        # The key, player and kind of each call that this run has sent.
        self.tried: set[tuple[str, str, str]] = set()
        self.timeout, self.heard_at = args.timeout, time.monotonic()
        self.dealer = razz.Client(
            args.address,
            token=(lambda: read_text(args.token_file)) if args.token_file else None,
            tls=grpc.ssl_channel_credentials(read_text(args.ca).encode()) if args.ca else None,
            timeout=args.timeout,
            on_retry=self.limit_retries,
        )

    def limit_retries(self, error: razz.RazzError) -> None:
        """Gives up after the timeout. The library would resume the feed for ever, while we hold the lock."""
        if time.monotonic() - self.heard_at > self.timeout:
            raise error

    def end_of_feed(self) -> str:
        """Returns the resume token after all that is committed now."""
        with self.dealer.watch_log(from_now=True) as stream:
            return next(stream).resume_token

    def load_wallets(self) -> None:
        """Fills `wallets` in a file from an earlier version, which read the feed without that table."""
        (token,) = self.db.execute("SELECT token FROM feed").fetchone()
        if not token or self.db.execute("SELECT 1 FROM wallets LIMIT 1").fetchone():
            return

        # A wrong or restored dealer refuses the token, before we save its balances.
        with self.dealer.watch_log(resume_token=token) as stream:
            next(stream)

        with self.db:
            for wallet in self.dealer.each.list_wallets(currency=self.books.currency):
                for transfer in self.transfers(wallet.player_id):
                    self.books.track_wallet(transfer)
                # The balance is known even if the history is damaged.
                self.books.track_wallet(razz.Transfer(player_id=wallet.player_id, seq=wallet.seq,
                                                      balance=wallet.balance))

    def transfers(self, player: str) -> Iterator[razz.Transfer]:
        """Yields the history of a wallet, up to the first damaged record."""
        try:
            for transfer in self.dealer.each.list_transfers(player_id=player, currency=self.books.currency,
                                                            oldest_first=True):
                self.heard_at = time.monotonic()
                yield transfer
        except razz.RazzError as error:
            if error.reason != "RECORD_DAMAGED":
                raise
            print(f"warning: the wallet of {player} has a damaged record", file=sys.stderr)

    def read_feed(self) -> None:
        """Gives the books all entries up to the feed's current end, and saves the token in the same transaction."""
        (token,) = self.db.execute("SELECT token FROM feed").fetchone()
        end = self.end_of_feed()
        if token == end:
            return

        with self.dealer.watch_log(resume_token=token) as stream:
            for message in stream:
                self.heard_at = time.monotonic()
                if message.resume_token == token:
                    # A restore may have taken away the end that we wait for.
                    end = self.end_of_feed()

                token = message.resume_token
                with self.db:
                    for entry in message.entries:
                        self.books.on_entry(entry)
                    self.db.execute("UPDATE feed SET token = ?", (token,))

                has_reached_end = token == end or any(entry.resume_token == end for entry in message.entries)
                if has_reached_end:
                    return

    def request(self, call: Call) -> None:
        payment = self.books.payment(call.id) if call.kind == "seat" else None
        if not payment:
            move = self.dealer.deposit if call.kind == "deposit" else self.dealer.withdraw
            move(request_id=call.key, player_id=call.player, amount=call.amount,
                 currency=self.books.currency, reference=REFERENCE)
        elif payment.command == "sit":
            self.dealer.take_seat(request_id=call.key, player_id=call.player, buy_in=call.amount,
                                  table_id=payment.table_id, seat=payment.seat, display_name=payment.name)
        else:
            self.dealer.add_chips(request_id=call.key, player_id=call.player, amount=call.amount,
                                  table_id=payment.table_id)

    def send(self, call: Call) -> None:
        """Sends a call and saves its outcome. The state `sent` is committed first, in case of a crash."""
        self.tried.add((call.key, call.player, call.kind))
        with self.db:
            self.books.mark(call, "sent", call.reason)

        with self.db:
            try:
                self.request(call)
                self.books.mark(call, "answered")
            except razz.RazzError as error:
                if error.reason == "RECORD_DAMAGED":
                    # One damaged wallet or table must not hold up all players.
                    self.books.mark(call, "sent", error.reason)
                elif error.reason == "REQUEST_ID_REUSED":
                    self.books.change_key(call)
                elif is_refusal(error):
                    self.books.on_refusal(call, str(error.reason))
                else:
                    raise
        self.heard_at = time.monotonic()

    def check_answered_calls(self) -> None:
        """Handles answered calls that the feed lacks. The dealer has lost them, or took a buy-in for a retry."""
        for call in self.books.calls("state = 'answered'"):
            past_calls = (self.books.call_for(transfer) for transfer in self.transfers(call.player))
            repeats_earlier_buy_in = call.kind == "seat" and call in past_calls
            if not repeats_earlier_buy_in:
                raise Review(f"The dealer has lost a transfer: {call}")
            self.books.change_key(call)

    def sync(self) -> None:
        """Tries each open call once in a run. Withdrawals go last, because a refused buy-in changes what is due."""
        self.load_wallets()
        rounds: Counter[str] = Counter()
        while True:
            self.read_feed()
            with self.db:
                self.check_answered_calls()
                self.books.adjust_withdrawals()

            untried = [call for call in self.books.open_calls() if (call.key, call.player, call.kind) not in self.tried]
            calls = [call for call in untried if call.kind != "withdraw"]
            if not calls:
                calls = [call for call in untried if rounds[call.player] < WITHDRAWAL_ROUNDS]
                rounds.update({call.player for call in calls})
            if not calls:
                return

            for call in calls:
                self.send(call)

    def check_table(self, table_id: str) -> None:
        """Rejects a table of another currency, which would take its chips from another wallet."""
        try:
            table = self.dealer.get_table(table_id=table_id).table
        except razz.RazzError as error:
            if is_refusal(error):
                raise NotAccepted(error) from error
            raise

        if table.settings.currency != self.books.currency:
            raise NotAccepted(f"Choose a table with the currency '{self.books.currency}'.")

    def pay(self, payment: Payment) -> None:
        payment.check()

        saved = self.books.payment(payment.id)
        if not saved:
            if payment.command != "fund":
                self.check_table(payment.table_id)
            with self.db:
                self.books.accept(payment)
        elif saved != payment:
            raise NotAccepted(f"{payment.id} is another payment. Use a new id.")

        if payment.command != "fund":
            self.sync()
            self.books.require_seated(payment)


def as_call(transfer: razz.Transfer) -> Call:
    kind = KINDS.get(transfer.type, "")
    return Call(transfer.request_id, transfer.player_id, kind, abs(transfer.amount))


def read_text(path: Path) -> str:
    """Reads UTF-8, or UTF-16 with a byte order mark. Tokens and certificates are ASCII, so no other byte matters."""
    raw = path.read_bytes()
    return raw.decode("utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace")


def is_refusal(error: razz.RazzError) -> bool:
    return error.code in REFUSALS and error.reason not in (None, *DISAGREEMENTS)


def run(books: Books, args: argparse.Namespace) -> None:
    if args.command == "status":
        for row in books.db.execute("SELECT player, balance FROM accounts ORDER BY player"):
            print("account:", *row)

    (review,) = books.db.execute("SELECT review FROM feed").fetchone()
    if review and args.command != "resume":
        raise Review(review)
    if args.command == "status":
        return

    cashier = Cashier(books, args)
    try:
        with books.db:
            books.db.execute("UPDATE feed SET review = '' WHERE review != ''")
        cashier.sync()
        if args.command in ("fund", "sit", "add"):
            cashier.pay(Payment(args.id, args.command, args.player, args.amount, args.table_id, args.seat, args.name))
    except (Review, razz.RazzError) as error:
        if isinstance(error, razz.RazzError) and error.reason not in DISAGREEMENTS:
            raise
        with books.db:
            books.db.execute("UPDATE feed SET review = ?", (str(error),))
        raise Review(error) from error
    finally:
        cashier.dealer.close()


def parse_amount(text: str) -> int:
    try:
        return int(text)
    except ValueError:
        raise argparse.ArgumentTypeError("expected a whole number without separators, such as 1500") from None


def parse(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("address", help="HOST:PORT, or https://HOST:PORT. With a token, an address beyond loopback "
                        "means TLS unless it begins with http://")
    parser.add_argument("file", type=Path, help="the SQLite file with the accounts")
    parser.add_argument("currency", help="a currency that only this file uses")
    parser.add_argument("--token-file", type=Path, metavar="FILE", default=os.environ.get("RAZZ_TOKEN_FILE") or None,
                        help="a token with the roles platform and cashier (default: RAZZ_TOKEN_FILE)")
    parser.add_argument("--ca", type=Path, metavar="FILE", help="the CA certificates for TLS")
    parser.add_argument("--timeout", type=float, default=30, metavar="SECONDS", help="how long to retry (default: 30)")
    parser.set_defaults(table_id="", seat=0, name="")

    commands = parser.add_subparsers(dest="command", required=True)
    fund = commands.add_parser("fund", help="credit an account, or debit it with a negative amount")
    sit = commands.add_parser("sit", help="debit an account, and seat the player")
    add = commands.add_parser("add", help="debit an account, and add the chips to the player's seat")

    for command in (fund, sit, add):
        command.add_argument("id", help="a new one for each payment, and the same one for a repeat")
        command.add_argument("player")
        command.add_argument("amount", type=parse_amount)
    for command in (sit, add):
        command.add_argument("table_id")
    sit.add_argument("--seat", type=int, choices=range(1, 9), default=0)
    sit.add_argument("--name", default="", help="the display name")

    commands.add_parser("sync", help="finish open payments, and credit cash-outs")
    commands.add_parser("status", help="print the accounts and the queue, without calling the dealer")
    commands.add_parser("resume", help="end a stop for review, and sync")

    args = parser.parse_args(words)
    if not re.fullmatch("[a-z0-9_-]{0,40}", args.currency):
        parser.error("a currency has up to 40 characters from a-z, 0-9, - and _")
    if args.command in ("status", "resume") and not args.file.exists():
        parser.error(f"there is no file {args.file}")
    return args


def wait_for_lock(descriptor: int) -> None:
    """Locks a file until it is closed, or the process ends."""
    if sys.platform == "win32":
        import msvcrt

        while True:
            try:
                msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
                return
            except OSError as error:
                if error.errno in (errno.EBADF, errno.EINVAL):
                    raise
                time.sleep(0.05)
    else:
        import fcntl

        fcntl.flock(descriptor, fcntl.LOCK_EX)


def main(words: list[str]) -> int:
    args = parse(words)
    try:
        with Path(f"{args.file.resolve()}.lock").open("a") as lock, closing(sqlite3.connect(args.file)) as db:
            wait_for_lock(lock.fileno())
            books = Books(db, args.currency)
            try:
                run(books, args)
            finally:
                books.print_open_items()
    except (Stop, razz.RazzError, OSError, ValueError, sqlite3.Error) as error:
        stop = error if isinstance(error, Stop) else Stop(error)
        print(f"{stop.words}: {stop}", file=sys.stderr)
        if "RESUME_TOKEN_INVALID" in str(stop):
            # The dealer's message suggests an older token, which suits only readers that make no payments.
            advice = "Do not change this file's token. Follow docs/api/seamless-wallets.md#after-a-restore."
            print(advice, file=sys.stderr)
        return stop.code
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

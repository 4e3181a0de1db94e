"""The scenes of the stage `server`. Each one continues with the room that the earlier ones have left."""

import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from guest import Guest
from room import CLIENT, DEALER, FOLDER, ROOT, TIME_LIMITS, Room, blocks, call, passwords
from serving import Failed

# More than a command syncs one by one.
EXPORTED_HANDS = 110
DATABASE = "--database 'postgres://dealer@db.example.com/razz?sslmode=verify-full&sslrootcert=/etc/razz-dealer/ca.pem'"


def install(room: Room) -> None:
    guest = room.guest
    # The tokens must outlast the jump to the first of a month.
    guest.set_clock("$(date -d 'next month' +%Y-%m-20) 12:00")
    packages, certificates, postgres, _ = blocks("server")
    room.as_root(packages, certificates)
    room.as_root(postgres, typed=passwords("admin", "admin"))

    roles, start, prove, systemd = blocks("production")
    room.as_root(roles, typed=passwords("admin", "owner", "owner", "dealer", "dealer"))
    guest.run(f"cp /mnt/razz-dealer-*.tar.gz . && echo '{TIME_LIMITS}' >/etc/razz-dealer/settings")
    initialise, serve = start.strip().rsplit("\n", 1)
    room.as_root(initialise)

    guest.run(f"set -a && . /etc/razz-dealer/settings; {serve} >serve.log 2>&1 & echo $! >serve.pid")
    room.wait_until_ready()
    room.check("the trial hand is proved", "PROVED: hand.json" in room.as_root(prove))
    guest.run("kill -HUP $(cat serve.pid)")
    guest.wait_until("! kill -0 $(cat serve.pid) || false")

    room.as_root(systemd)
    guest.run("echo unsynced >control")
    guest.cut_power_and_boot()
    room.check_script("a power cut loses a file that nobody has synced", "test ! -s control")
    room.wait_until_ready()


def install_audit(room: Room) -> None:
    guest = room.guest
    [login] = blocks("audit-jobs", "With systemd", "sql")
    guest.run(f"cat >login.sql <<'END'\n{login}END")
    admin = "PGPASSWORD=ADMIN_PASSWORD psql -h db.example.com -U admin razz -v ON_ERROR_STOP=1"
    guest.run(f"{admin} -f login.sql", passwords("auditor", "auditor"))

    house, auditor, jobs = blocks("audit-jobs", "With systemd")
    room.as_root(house, auditor, f"echo '{TIME_LIMITS}' >>/etc/razz-audit/settings")
    guest.wait_until("ls /var/lib/razz-log-watcher/*.checkpoint")
    room.as_root(jobs)

    guest.cut_power_and_boot()
    room.wait_until_ready()
    guest.wait_until("journalctl --boot --unit razz-log-watcher | grep 'The log'")
    room.check("an audited room has no alert", room.alerts() == set())


def follow_conventions(room: Room) -> None:
    guest = room.guest
    warnings = "journalctl --boot --priority warning --unit razz-dealer --unit razz-log-watcher --output cat"

    for unit in "razz-dealer", "razz-log-watcher":
        pid = room.unit(unit, "MainPID")
        guest.run(f"systemctl kill --signal HUP {unit} && sleep 3")
        room.check(f"{unit} survives SIGHUP", room.unit(unit, "MainPID") == pid)
    room.check_script("both log SIGHUP as a warning", f"test $({warnings} | grep -c SIGHUP) = 2")

    guest.run("systemctl start razz-dealer && chown root /etc/razz-dealer/tls.key")
    room.check("a restart with an unreadable key fails", not guest.succeeds("systemctl restart razz-dealer"))
    guest.wait_until("systemctl is-failed razz-dealer")
    room.check_script("the journal has the cause as an error", f"{warnings} --priority err | grep tls.key")
    room.check_script("routine lines are no warnings", f"test $({warnings} | grep -c ' INFO ') = 0")

    guest.run("chown razz-dealer /etc/razz-dealer/tls.key; systemctl stop postgresql@15-main")
    guest.attempt("systemctl start razz-dealer")
    guest.run("systemctl start postgresql@15-main")
    room.wait_until_ready()


def cut_power_during_play(room: Room) -> None:
    guest = room.guest
    hands = f"--tables 2 --hands {EXPORTED_HANDS // 2}"
    guest.run(f"razz-dealer load {CLIENT} --allow-live-room {hands}")
    deposit = call("WalletService/Deposit", playerId="saver", amount=1, requestId="NUMBER").replace("NUMBER", "'$n'")
    guest.run(f"for ((n = 1; ; n++)); do {deposit} >/dev/null && echo paid >/dev/ttyS2; done 2>/dev/null &")
    guest.run(f"razz-dealer load {CLIENT} --allow-live-room --tables 2 --hands 1000000 >/dev/null 2>&1 &")
    while (guest.folder / "serial").read_text().count("paid") < 20:
        time.sleep(0.2)

    guest.cut_power_and_boot()
    room.wait_until_ready()
    paid = (guest.folder / "serial").read_text().count("paid")
    room.check(f"all {paid} acknowledged payments are kept", paid <= room.balance("saver") <= paid + 1)


def cut_power_after_each_write(room: Room) -> None:
    """A later sync could also save an earlier command's files, so each command gets its own power cut."""
    guest = room.guest
    guest.run(f"install -d -o razz-dealer {FOLDER}/hands && cp {FOLDER}/deck.key old-deck.key && sync")
    add_deck_key = blocks("keys", "Rotate the deck key")[0].strip()
    use_deck_key = f"{add_deck_key} --restarted"
    export = f"razz-dealer export {DATABASE} --key-file deck.key --format phh --out hands"
    writes = {
        "the exported hands": (export, "hands/*"),
        "the token keys": (blocks("keys", "Rotate the token key")[0], "token-key*"),
        "the added deck key": (add_deck_key, "deck.key"),
        "the reordered deck keys": (use_deck_key, "deck.key"),
        "the log keys": (blocks("keys", "Rotate the log key")[0], "tlog.key tlog.key.pub"),
        "the dump": (blocks("backup", "Postgres")[0], "razz.dump"),
    }

    for what, (command, files) in writes.items():
        room.wait_until_ready()
        # These services sync often, which would save the files too. Only the token key needs no database.
        if command != export:
            guest.run("systemctl stop razz-log-watcher razz-dealer")
        if what == "the token keys":
            guest.run("systemctl stop postgresql@15-main")
        checksums = f"cd {FOLDER} && sha256sum {files} | sha256sum && ls {files} | wc -l"
        before = room.as_dealer(command, checksums).splitlines()[-2:]

        guest.cut_power_and_boot()
        room.check(f"a power cut spares {what} ({before[1]})", guest.attempt(checksums)[1].splitlines() == before)

    room.wait_until_ready()
    for step in add_deck_key, use_deck_key:
        guest.attempt(room.dealers_shell(step))
    room.check_script("repeated steps keep the old deck key", f"grep -qxFf old-deck.key {FOLDER}/deck.key")


def run_timers(room: Room) -> None:
    guest = room.guest
    room.wait_until_ready()
    guest.set_clock("tomorrow 01:59:58")
    room.check("the nightly timer audits the room", room.wait_for_job("razz-audit-nightly") == "success")

    room.sql("UPDATE wallets SET balance = balance + 500 WHERE player = 'saver'")
    guest.set_clock("$(date -d 'next month' +%Y-%m-01) 03:59:58")
    room.check("the monthly timer finds a forged balance", room.wait_for_job("razz-audit-monthly") == "exit-code")
    findings = "journalctl --boot --priority err --unit razz-audit-monthly --output cat | grep saver"
    room.check_script("the journal has the finding as an error", findings)

    guest.reboot()
    room.wait_until_ready()
    room.check("the failed audit alerts after a reboot", "RazzAuditFails" in room.alerts())

    room.sql("UPDATE wallets SET balance = balance - 500 WHERE player = 'saver'")
    guest.run("systemctl start razz-audit-monthly && systemctl start razz-audit-nightly")
    room.check("a clean audit clears the alert", room.alerts() == set())


def expire_watchers_token(room: Room) -> None:
    guest, token = room.guest, "/etc/razz-audit/watcher.token"
    issue = f"razz-dealer tokens issue --key {FOLDER}/token-key.pem --role auditor --name watcher"
    guest.run(f"{issue} --days 1 >{token} && systemctl restart razz-log-watcher && systemctl stop razz-audit-*.timer")

    guest.set_clock("1 day 5 minutes")
    guest.wait_until("journalctl --boot --priority warning --unit razz-log-watcher | grep expired")
    guest.set_clock("15 minutes")
    room.check("the watcher still runs with an expired token", room.unit("razz-log-watcher") == "active")
    room.check("and it alerts", "RazzLogWatcherStalled" in room.alerts())

    guest.run(f"{issue} --days 365 >{token} && sync")
    guest.wait_until("find /var/lib/prometheus/node-exporter -name 'razz-log-*' -mmin -1 | grep .")
    room.check("a new token clears the alert", "RazzLogWatcherStalled" not in room.alerts())


def check_that_nothing_was_held(room: Room) -> None:
    """The journal covers all boots, so this judges every scene before the restore."""
    room.wait_until_ready()
    boots = int(room.guest.run("journalctl --unit razz-dealer --output json | jq -r ._BOOT_ID | sort -u | wc -l"))
    room.check(f"the journal has {boots} boots of the dealer", boots > 1)
    room.check("no restart, power cut, jump of the clock or change of keys has held the room", not room.has_been_held())


def restore(room: Room) -> None:
    guest = room.guest
    stop, name, load, hold, list_lost, repeat, start, resume_play, *_ = blocks("restore")
    room.pay("Deposit", "before-the-backup")
    room.as_dealer(blocks("backup", "Postgres")[0], blocks("suspend")[0].splitlines()[0])
    saved = "ls /var/lib/razz-log-watcher/*.checkpoint | tail -n 1"
    newest = guest.run(saved)
    room.pay("Withdraw", "after-the-backup")
    guest.wait_until(f"test $({saved}) != {newest}")

    room.as_root(stop)
    room.as_dealer(name, load)
    for event, interrupt in {"a power cut": guest.cut_power_and_boot, "a reboot": guest.reboot}.items():
        interrupt()
        room.check(f"the dealer stays stopped after {event}", room.unit("razz-dealer") == "inactive")

    # The operator loads the backup again and starts the dealer, both by mistake, and loses power twice more.
    room.check("the old database cannot be replaced", not guest.succeeds(room.dealers_shell(name, load)))
    room.as_dealer(name, hold)
    guest.cut_power_and_boot()
    guest.run("systemctl start razz-dealer")
    guest.wait_until(f"curl -s --cacert /etc/razz-dealer/ca.pem {DEALER}/readyz | grep 'is held'")
    room.check("the hold outlasts a power cut, and the journal has it", room.has_been_held())
    room.as_root(stop)

    room.as_dealer(name, list_lost, repeat)
    guest.cut_power_and_boot()
    verifier_key = guest.run(f"tail -n 1 {FOLDER}/tlog.key.pub")
    room.as_root(start)
    room.as_dealer(name, "export RAZZ_CA=/etc/razz-dealer/ca.pem", resume_play)

    guest.cut_power_and_boot()
    room.wait_until_ready()
    room.check("the lost withdrawal is booked once", room.balance("ann") == 0)
    watch_new_log(room, verifier_key)


def watch_new_log(room: Room, verifier_key: str) -> None:
    guest = room.guest
    guest.wait_until("systemctl is-failed razz-log-watcher")
    guest.reboot()
    room.check("the watcher's alarm alerts after a reboot", "RazzLogWatcherAlarm" in room.alerts())

    room.wait_until_ready()
    room.as_root(f"echo '{verifier_key}' >/etc/razz-audit/tlog.key.pub", *blocks("audit-jobs", "Watch a new log"))
    guest.wait_until("grep 'alarms 0' /var/lib/prometheus/node-exporter/razz-log-watcher.prom")
    room.sql("GRANT SELECT ON ALL TABLES IN SCHEMA public TO auditor")
    guest.run("mv /var/lib/razz-audit/audit.state{,.old}")
    room.check_script("the restored room passes a new audit", "systemctl start razz-audit-first")


SCENES = [
    install,
    install_audit,
    follow_conventions,
    cut_power_during_play,
    cut_power_after_each_write,
    run_timers,
    expire_watchers_token,
    check_that_nothing_was_held,
    restore,
]


def main(binary: str, image: str) -> int:
    folder = Path(tempfile.mkdtemp(prefix="server-"))
    release = [ROOT / "deploy/release", folder / "files", "--archive-only", "--binary", binary]
    subprocess.run(release, check=True, stdout=subprocess.DEVNULL)
    room = Room(Guest(Path(image), folder))

    try:
        room.guest.boot()
        for scene in SCENES:
            print(f"== {re.sub('_', ' ', scene.__name__)}")
            scene(room)
    except Failed as error:
        room.check(str(error), holds=False)
        room.guest.attempt("journalctl --boot --lines 100")
    finally:
        room.guest.cut_power()

    if room.failures:
        print(f"{len(room.failures)} checks failed. The guest and its logs are in {folder}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

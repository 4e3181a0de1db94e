"""Findings that an auditor has acknowledged: how the release records them, and their probe."""

import shutil

from harness.service import serve
from probes.basic_probes import json_lines
from probes.log_probes import counted_size

CHECK = "reconcile --database {database} --key-file deck.key --state audit.state --json"
# One row for each kind of record that the hash of a finding covers.
ROWS = {
    "wallet_records": "request_id = 'request-2'",
    "table_records": "request_id = 'request-3'",
    "hand_records": "hand = {hand} AND seq = 2",
}
NINE_SECONDS = {"sqlite": "9000000", "postgres": "interval '9000000 microseconds'"}
# The reports copy the time of a transfer, and a finding about them cannot be acknowledged. An audit skips reports of an
# older version, and the next dealer rebuilds them.
OUTDATE_REPORTS = "UPDATE report_cursor SET version = version - 1"


def folder_of(sandbox):
    return sandbox.release / sandbox.store / "acknowledged"


def without_triggers(sandbox, table, statement):
    """The SQL that runs a statement although the table is append-only."""
    if sandbox.store == "postgres":
        return [f"ALTER TABLE {table} DISABLE TRIGGER USER", statement, f"ALTER TABLE {table} ENABLE TRIGGER USER"]
    triggers = f"FROM sqlite_master WHERE type = 'trigger' AND tbl_name = '{table}'"
    drops = [f"DROP TRIGGER {name}" for name in sandbox.column(f"SELECT name {triggers}")]
    return [*drops, statement, *sandbox.column(f"SELECT sql {triggers}")]


def record(sandbox, scene):
    """Damages the scene's database after its dump, and acknowledges the findings. Saves the SQL and the state file."""
    digits = scene.raked["hand_id"].replace("-", "")
    hand = f"x'{digits}'" if sandbox.store == "sqlite" else f"'{digits}'"
    statements = [OUTDATE_REPORTS]
    for table, rows in ROWS.items():
        change = f"stored_at = stored_at - {NINE_SECONDS[sandbox.store]} WHERE {rows.format(hand=hand)}"
        statements += without_triggers(sandbox, table, f"UPDATE {table} SET {change}")
    damage = "".join(f"{statement};\n" for statement in statements)
    sandbox.execute(damage)
    *findings, _ = json_lines(sandbox.run(f"{CHECK} --full").stdout)
    assert len(findings) >= len(ROWS), f"some damage was not found: {findings}"
    sandbox.succeed(f"{CHECK} --reason 'Ticket 7' " + " ".join(f"--acknowledge {one['id']}" for one in findings))
    folder_of(sandbox).mkdir()
    (folder_of(sandbox) / "damage.sql").write_text(damage)
    shutil.copyfile(sandbox.folder / "audit.state", folder_of(sandbox) / "audit.state")
    return [CHECK, f"{CHECK} --full", CHECK]


def acknowledged(sandbox, commands):
    """The findings of each `reconcile`, after an upgrade and a new record."""
    # The SQL is written for the schema of the release, so it runs before the upgrade.
    sandbox.load(sandbox.frozen_database)
    sandbox.execute((folder_of(sandbox) / "damage.sql").read_text())
    sandbox.add_log_key()
    sandbox.migrate()
    with serve(sandbox) as client:
        client.call("Deposit", player_id="ann", amount=1, request_id="after-upgrade")
        # A full check compares the reports, which an upgrade may rebuild.
        counted_size(client)
    shutil.copyfile(folder_of(sandbox) / "audit.state", sandbox.folder / "audit.state")
    for command in commands:
        ended = sandbox.run(command)
        assert ended.stdout, f"`{command}` ended with {ended.returncode}: {ended.stderr}"
        summary = json_lines(ended.stdout)[-1]
        yield {
            "code": ended.returncode,
            "full": summary["state"]["full"],
            "findings": summary["findings"],
            "acknowledged_count": summary["acknowledged_count"],
            "acknowledged": {finding["id"]: finding for finding in summary["acknowledged"]},
        }

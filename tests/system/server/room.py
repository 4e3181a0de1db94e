"""The manual's blocks, and what an operator sees of the room in the guest."""

import json
import re
import textwrap
from pathlib import Path

from guest import Guest, as_user

ROOT = Path(__file__).resolve().parents[3]
FOLDER = "/var/lib/razz-dealer"
DEALER = "https://dealer.example.com:50051"
CLIENT = f"--connect {DEALER} --ca /etc/razz-dealer/ca.pem --token-file {FOLDER}/platform.token"
# An emulated login takes longer than the defaults allow.
TIME_LIMITS = "RAZZ_DATABASE_WAIT_MS=30000\nRAZZ_DATABASE_TIMEOUT_MS=30000"


def blocks(page: str, heading: str = "", language: str = "sh") -> list[str]:
    """Returns the blocks of a page or of one section. Only the example addresses are replaced."""
    text = (ROOT / f"docs/operate/{page}.md").read_text()
    if heading:
        text = text.split(f"# {heading}\n")[1].split("\n## ")[0].split("\n### ")[0]
    found = re.findall(rf"(?ms)^ *```{language}\n(.*?)^ *```", text)
    return [textwrap.dedent(it).replace("192.0.2.7", "127.0.0.1") for it in found]


def checked(*steps: str) -> str:
    """Joins blocks. Without the test, bash would go on after a chain of && has failed."""
    return "".join(f"{step.rstrip()}\ntest $? = 0\n" for step in steps)


def passwords(*roles: str) -> str:
    return "".join(f"{role.upper()}_PASSWORD\n" for role in roles)


def call(method: str, **request: object) -> str:
    """Returns the command for a call with the platform's token."""
    header = f'"Authorization: Bearer $(cat {FOLDER}/platform.token)"'
    options = f"-sS --fail-with-body --cacert /etc/razz-dealer/ca.pem -H {header} --json '{json.dumps(request)}'"
    return f"curl {options} {DEALER}/razz.dealer.v1.{method}"


class Room:
    def __init__(self, guest: Guest) -> None:
        self.guest = guest
        self.failures: list[str] = []

    def check(self, claim: str, holds: bool) -> None:
        """A failed check does not end the run, so that it hides no other one."""
        print(f"{'ok' if holds else 'FAILED'}: {claim}")
        if not holds:
            self.failures.append(claim)

    def check_script(self, claim: str, script: str) -> None:
        self.check(claim, self.guest.succeeds(checked(script)))

    def as_root(self, *steps: str, typed: str = "") -> str:
        return self.guest.run(checked(*steps), typed)

    def dealers_shell(self, *steps: str) -> str:
        """Returns a script that runs the steps in a new shell of the dealer's user."""
        [session] = blocks("server", "Work as the dealer's user")
        script = checked(session, f"export {' '.join(TIME_LIMITS.split())}", *steps)
        return f"printf '{passwords('admin', 'owner', 'dealer')}' | {as_user('razz-dealer', script)}"

    def as_dealer(self, *steps: str) -> str:
        return self.guest.run(self.dealers_shell(*steps))

    def sql(self, statement: str) -> str:
        return self.guest.run(f'cd / && sudo -u postgres psql -XAtq razz -c "{statement}"')

    def wait_until_ready(self) -> None:
        """A hold never ends by itself, so it also fails this wait if a power cut has taken the journal's record."""
        self.guest.wait_until(f"curl -sf --cacert /etc/razz-dealer/ca.pem {DEALER}/readyz")

    def has_been_held(self) -> bool:
        return "held address=" in self.guest.run("journalctl --unit razz-dealer --priority err --output cat")

    def pay(self, method: str, request_id: str, amount: int = 1000) -> None:
        self.guest.run(call(f"WalletService/{method}", playerId="ann", amount=amount, requestId=request_id))

    def balance(self, player: str) -> int:
        wallet = json.loads(self.guest.run(call("WalletService/GetWallet", playerId=player)))["wallet"]
        return int(wallet.get("balance", 0))

    def unit(self, name: str, fact: str = "ActiveState") -> str:
        return self.guest.run(f"systemctl show --value --property {fact} {name}")

    def wait_for_job(self, name: str) -> str:
        """Waits for a run that began in this boot, and returns its result."""
        self.guest.wait_until(f"test $(systemctl show --value -p ExecMainExitTimestampMonotonic {name}) != 0")
        self.guest.wait_until(f"systemctl show --value -p ActiveState {name} | grep -E '^(inactive|failed)'")
        return self.unit(name, "Result")

    def start_prometheus(self) -> None:
        """Evaluates the archive's alerts each second, on the metrics of the packaged node_exporter."""
        self.guest.run("""
            cat >/run/prometheus.yaml <<END
global: {scrape_interval: 20s, scrape_timeout: 15s, evaluation_interval: 1s}
rule_files: [/usr/local/share/doc/razz-dealer/deploy/alerts.yaml]
scrape_configs:
  - {job_name: node, static_configs: [{targets: ['127.0.0.1:9100']}], params: {'collect[]': [systemd, textfile]}}
END
            systemd-run --unit test-prometheus prometheus --config.file /run/prometheus.yaml \\
                --storage.tsdb.path "$(mktemp -d -p /run)" --web.listen-address 127.0.0.1:9090""")

    def alerts(self) -> set[str]:
        """Returns the audit's alerts whose condition holds now, whether or not it has held for long enough."""
        self.start_prometheus()
        query = "curl -sf 127.0.0.1:9090/api/v1/query --data-urlencode"
        # The rules have seen a scrape that ended three seconds ago.
        has_scraped = "on () (up == 1 and time() - timestamp(up) - scrape_duration_seconds > 3)"
        self.guest.wait_until(f"{query} 'query=(ALERTS or up) and {has_scraped}' | tee /run/alerts | grep -q value")
        found = json.loads(self.guest.run("cat /run/alerts"))["data"]["result"]
        self.guest.run("systemctl stop test-prometheus")
        names = {it["metric"].get("alertname", "") for it in found}
        return {name for name in names if name.startswith(("RazzAudit", "RazzLogWatcher"))}

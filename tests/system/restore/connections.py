"""The defaults with which `after-restore` connects to a dealer and to Postgres."""

from terminal import Client, Terminal

# This is 127.0.0.1, but the tool takes it for the name of another machine.
REMOTE = "127.1"


def token_needs_tls_or_http(terminal: Terminal, dealer: Client) -> None:
    remote = dealer.address.replace("127.0.0.1", REMOTE)
    send = 'python3 "$TOOL" send /dev/null --token-file "$NAME/token" --connect'

    terminal.run(f"{send} http://{remote}")
    terminal.run(f"{send} {remote}", exit_code=2)

    assert "write http://HOST:PORT" in terminal.read("err"), terminal.read("err")


def postgres_needs_tls_or_sslmode(terminal: Terminal) -> None:
    remote = f"${{OLD/127.0.0.1/{REMOTE}}}"

    terminal.run(f'python3 "$TOOL" list "{remote}?sslmode=disable" "$NEW"')
    terminal.run(f'python3 "$TOOL" list "{remote}" "$NEW"', exit_code=2)

    assert "SSL" in terminal.read("err"), terminal.read("err")


def row_security_fails_the_list(terminal: Terminal) -> None:
    assert terminal.server
    terminal.server.sql("ALTER TABLE staff_records ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY")

    terminal.run('python3 "$TOOL" list "$OLD" "$NEW"', exit_code=2)

    assert "row-level security" in terminal.read("err"), terminal.read("err")
    terminal.server.sql("ALTER TABLE staff_records DISABLE ROW LEVEL SECURITY, NO FORCE ROW LEVEL SECURITY")


def check(terminal: Terminal, dealer: Client) -> None:
    token_needs_tls_or_http(terminal, dealer)
    postgres_needs_tls_or_sslmode(terminal)
    row_security_fails_the_list(terminal)

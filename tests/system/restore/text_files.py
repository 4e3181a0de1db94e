"""The token file and the list that `after-restore send` reads, as other programs save them."""

from terminal import Terminal

SEND = 'python3 "$TOOL" send saved.jsonl --connect "$FIRST" --token-file saved.token'


def windows_encodings_are_read(terminal: Terminal) -> None:
    token, requests = (terminal.restore_file(name).read_text() for name in ("token", "lost.jsonl"))
    count = len(requests.splitlines())

    for encoding in ("utf-8-sig", "utf-16", "utf-16-be"):
        (terminal.folder / "saved.token").write_text(token, encoding, newline="\r\n")
        (terminal.folder / "saved.jsonl").write_text(requests, encoding, newline="\r\n")

        assert terminal.run(SEND) == f"{count} of {count} requests are done", encoding


def wrong_token_file_is_explained_but_never_quoted(terminal: Terminal) -> None:
    for content, expected in [
        (b"hidden\nhidden\n", "one line of ASCII"),
        ("“hidden”".encode(), "one line of ASCII"),
        (b"hidden\xff", "Save it as UTF-8"),
        (b"whsec_hidden", "secret key, which was not sent"),
    ]:
        (terminal.folder / "saved.token").write_bytes(content)

        terminal.run(SEND, exit_code=2)

        error = terminal.read("err")
        assert expected in error and "hidden" not in error, error


def empty_token_file_is_named(terminal: Terminal) -> None:
    (terminal.folder / "saved.token").write_text("\n")

    terminal.run(SEND, exit_code=1)

    assert "saved.token is empty" in terminal.read("err")


def check(terminal: Terminal) -> None:
    """Needs the operator's dealer, and a list that it accepts."""
    windows_encodings_are_read(terminal)
    wrong_token_file_is_explained_but_never_quoted(terminal)
    empty_token_file_is_named(terminal)

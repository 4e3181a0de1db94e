"""The verifier in Python gives the first word and the warnings of `razz-dealer verify`, for each file in the folder
that tests/support/verifiers.rs has filled: `test_verifiers_agree.py FOLDER`."""

import contextlib
import io
import re
import sys
from pathlib import Path

from verify_evidence import main


def answer(file):
    out = io.StringIO()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(io.StringIO()):
        main([str(file), "--verifier-key", str(file.with_name("key"))])
    text = out.getvalue()
    return [text.partition(":")[0] or "UNREADABLE", *re.findall(r"^WARNING: ([^:]+):", text, re.MULTILINE)]


def expected(file):
    warnings = file.with_suffix(".warnings")
    return [file.name.partition(".")[0], *(warnings.read_text().splitlines() if warnings.exists() else [])]


files = sorted(Path(sys.argv[1]).glob("*/*.json"))
assert files, "the folder has no files"
wrong = [f"{file}: expected {expected(file)}, got {answer(file)}" for file in files if answer(file) != expected(file)]
assert not wrong, "\n".join(wrong)
print(f"the verifiers agree on {len(files)} files")

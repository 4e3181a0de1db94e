#!/usr/bin/python3
"""Runs in the guest. Executes each bash script that arrives on the second serial port, and answers with its output."""

import json
import os
import subprocess
import tempfile
import tty

port = os.open("/dev/ttyS1", os.O_RDWR | os.O_NOCTTY)
tty.setraw(port)

with os.fdopen(port, "rb") as jobs, os.fdopen(port, "w", closefd=False) as answers:
    for line in jobs:
        try:
            job = json.loads(line)
        except ValueError:
            continue

        # A file, because a process in the background would keep a pipe open.
        with tempfile.TemporaryFile(dir="/run") as output:
            command = ["bash", "-c", job["script"]]
            done = subprocess.run(command, input=job["typed"].encode(), stdout=output, stderr=output, check=False)
            output.seek(0)
            answer = {"id": job["id"], "code": done.returncode, "text": output.read().decode(errors="replace")}
        print("\n" + json.dumps(answer), file=answers, flush=True)

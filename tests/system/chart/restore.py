"""The job `recover` voids the hands that were dealt before `voidDealtBefore`, and stops play once for `stopPlay`."""

import re

from node import Node, start_node
from support import BINARY, pod_templates, render, run

NOW = """SELECT to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"')"""


def main(node: Node) -> None:
    values = {"database": {"host": node.address, "sslmode": "disable"}, "access": {"trustCallers": True}}
    pods = pod_templates(render(values))
    node.run_job(pods["razz-migrate"])
    serve, env = node.prepare(pods["razz"])
    env["RAZZ_METRICS_LISTEN"] = "127.0.0.1:0"
    run("tests/system/leave-hand-open", *serve, **env)

    job = pod_templates(render(values | {"voidDealtBefore": node.sql(NOW)}))["razz-recover"]
    assert "1 voided" in node.run_job(job).splitlines()
    # The value stays in the file, and a later upgrade runs the job again.
    run("tests/system/leave-hand-open", *serve, **env)
    assert "0 voided" in node.run_job(job).splitlines()
    assert run(BINARY, "recover", "--dry-run", **env).count("waits for seat") == 1
    assert node.sql("SELECT count(*) FROM staff_records") == "0", "voidDealtBefore alone must not stop play"
    run(BINARY, "reconcile", **env)
    print("ok: a restore voids the open hands, and a later upgrade voids none")

    def stop_play(name: str) -> None:
        node.run_job(pod_templates(render(values | {"stopPlay": name}))["razz-recover"])

    stop_play("restore-1")
    with node.serve("dealer", serve, env | {"RAZZ_LISTEN": "127.0.0.1:0"}):
        run(BINARY, "resume-play", "--connect", re.findall(r"serving address=(\S+)", node.read("dealer.log"))[0])
    for name, kinds in (("restore-1", ["stop", "reopen"]), ("restore-2", ["stop", "reopen", "stop"])):
        stop_play(name)
        assert node.sql("SELECT kind FROM staff_records ORDER BY number").split() == kinds
    print("ok: each name in stopPlay stops play once")


with start_node() as started:
    main(started)

"""The job `finish` waits for old dealers, but not for new ones or for auditors.

RAZZ_RELEASED_DEALER can name the binary of the old dealers.
"""

import os
import time

from node import Node, start_node
from serving import wait_until
from support import BINARY, FREE_PORTS, PATIENCE, background, pod_templates, render, run

REOPEN = "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql IMMUTABLE RETURN 23"
WAIT = "RAZZ_WAIT_FOR_OLD_DEALERS"


def is_finished(node: Node) -> bool:
    return node.sql("SELECT razz_oldest_dealer() = max(version) FROM _sqlx_migrations") == "t"


def main(node: Node) -> None:
    values = {"database": {"host": node.address, "sslmode": "disable"}}
    new, old = (pod_templates(render(values | {"image": {"repository": "razz", "tag": tag}})) for tag in "21")
    node.run_job(new["razz-migrate"])
    finish, finish_env = node.prepare(new["razz-finish"])
    assert int(finish_env[WAIT]) > new["razz"]["spec"]["terminationGracePeriodSeconds"]
    # With nothing to finish, it does not wait.
    run(*finish, **finish_env | {WAIT: "100000"})

    serve, new_env = node.prepare(new["razz"])
    old_serve = [os.environ.get("RAZZ_RELEASED_DEALER", BINARY), *serve[1:]]
    old_env = node.prepare(old["razz"])[1] | FREE_PORTS
    released_env = {name: value for name, value in old_env.items() if name != "PGAPPNAME"}
    node.sql("CREATE ROLE auditor LOGIN; GRANT SELECT ON ALL TABLES IN SCHEMA public TO auditor")
    audit = [node.psql[0], f"postgres://auditor@{node.address}/razz", "--command", "SELECT pg_sleep(100000)"]
    with (
        background(node.folder / "auditor.log", *audit, PGAPPNAME="razz-dealer"),
        node.serve("new", serve, new_env | FREE_PORTS),
    ):
        for env in (released_env, old_env):
            with node.serve("old", old_serve, env) as dealer:
                # No dealer starts while the oldest schema is this low, so the test lowers it afterwards.
                node.sql(REOPEN)
                # Without the variable, it finishes at once, as in the releases.
                run(*finish, **{name: value for name, value in finish_env.items() if name != WAIT})
                assert is_finished(node)
                node.sql(REOPEN)
                with background(node.folder / "finish.log", *finish, **finish_env | {WAIT: "1"}) as job:
                    wait_until(lambda: "(role dealer)" in node.read("finish.log"), process=job, pause=0.2)
                    time.sleep(2)
                    assert job.poll() is None and not is_finished(node)
                    dealer.terminate()
                    assert job.wait(PATIENCE) == 0 and is_finished(node)
    print("ok: the upgrade is finished only after the old dealers have stopped")


with start_node() as started:
    main(started)

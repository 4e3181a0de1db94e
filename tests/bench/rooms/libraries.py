"""The rows of the libraries. Each figure includes the library's own CPU time, but not the start of its program."""

import os
import subprocess
import time
from collections.abc import Callable, Iterator
from functools import partial

import razz.dealer.v1 as razz
from processes import ROOT

from rooms.meter import Row, Usage
from rooms.room import BUSY_WALLET, Room

NODE_PROJECT = ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "clients/library"
# For each line of its input, this runs the job of that name, and prints the CPU time in microseconds.
NODE_PROGRAM = """
import { createInterface } from "node:readline";
import { createClient } from "razz-dealer";

const [address, tableId, playerId, start] = process.argv.slice(1);
const client = createClient(address);
const jobs = {
  "one call": () => client.getTable({ tableId }),
  "a payment": () => client.withdraw({ playerId, amount: 1n }),
  "a watch": async () => { for await (const _ of client.watchTable({ tableId })) break; },
  "yesterday's hands": async () => {
    for await (const _ of client.each.listHands({ filter: { startTime: new Date(start) } }));
  },
};
for await (const name of createInterface(process.stdin)) {
  const before = process.cpuUsage();
  await jobs[name]();
  const { user, system } = process.cpuUsage(before);
  console.log(user + system);
}
client.close();
"""


def run_in_python(job: Callable[[], object]) -> Usage:
    before = time.process_time()
    job()
    return Usage(1000 * (time.process_time() - before), 0)


def run_in_node(node: subprocess.Popen[str], name: str) -> Usage:
    assert node.stdout
    print(name, file=node.stdin, flush=True)
    return Usage(int(node.stdout.readline()) / 1000, 0)


def rows(room: Room) -> Iterator[Row]:
    def watch() -> None:
        with room.client.watch_table(table_id=room.long_table) as stream:
            next(stream)

    yesterday = razz.HandFilter(start_time=room.yesterday)
    jobs = {
        "one call": lambda: room.client.get_table(table_id=room.long_table),
        "a payment": lambda: room.client.withdraw(player_id=BUSY_WALLET, amount=1),
        "a watch": watch,
        "yesterday's hands": lambda: list(room.client.each.list_hands(filter=yesterday)),
    }
    arguments = room.address, room.long_table, BUSY_WALLET, room.yesterday.isoformat()
    command = ["node", "--input-type=module", "--eval", NODE_PROGRAM, *arguments]
    with subprocess.Popen(command, cwd=NODE_PROJECT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
        for name, job in jobs.items():
            yield Row(f"Python, {name}", partial(partial, run_in_python, job))
            yield Row(f"TypeScript, {name}", partial(partial, run_in_node, node, name))

"""The gateway of docs/api/gateway.md, with the Python library. With ASYNCIO=1, it uses `AsyncClient`."""

import os
import sys
from threading import Lock, Thread

import grpc
import razz.dealer.v1 as razz
from blocking import Blocking
from google.protobuf.json_format import MessageToJson

addresses, ca_file, token_file = sys.argv[1:]
options = {"token": razz.read_text(token_file), "tls": grpc.ssl_channel_credentials(razz.read_pem(ca_file))}
urls = [f"https://{address}" for address in addresses.split(",")]
dealer = Blocking(razz.AsyncClient(urls, **options)) if os.environ.get("ASYNCIO") else razz.Client(urls, **options)
output = Lock()


def watch(table_id, player):
    with dealer.watch_table(table_id=table_id, as_player=player) as updates:
        for update in updates:
            with output:
                print(player, MessageToJson(update, indent=None), flush=True)


def act(hand_id, player, seq, action):
    dealer.act(hand_id=hand_id, player_id=player, expected_seq=int(seq), action=action)


dealer.keep_lease()
for line in sys.stdin:
    command, *words = line.split()
    Thread(target={"watch": watch, "act": act}[command], args=words, daemon=True).start()

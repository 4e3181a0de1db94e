"""A small poker back end. Opens a table, gives each player 1,000 play chips, and prints their login URLs."""

import argparse
import asyncio
import os
import secrets
import sys
from contextlib import AbstractAsyncContextManager, suppress

import razz.dealer.v1 as razz
from connection import Connection
from google.protobuf.duration_pb2 import Duration
from host import CURRENCY
from lobby import Lobby
from websockets.asyncio.server import Server, ServerConnection, serve
from websockets.frames import CloseCode

TABLE_ID = "00000000-0000-4000-8000-000000000001"
SETTINGS = razz.TableSettings(
    display_name="Heads-up",
    currency=CURRENCY,
    seat_count=2,
    stakes=razz.Stakes(small_bet=20),
    rake=razz.Rake(none=True),
    rules=razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT),
    # With these two, the dealer acts for an absent player, and eventually frees their seat.
    time_to_act=Duration(seconds=120),
    sit_out_limit=Duration(seconds=300),
)


def listen(lobby: Lobby, logins: dict[str, str], port: int) -> AbstractAsyncContextManager[Server]:
    """`logins` maps each secret path to its player. Replace it with your own authentication."""

    async def accept(socket: ServerConnection) -> None:
        if socket.request and (player := logins.get(socket.request.path)):
            await Connection(lobby, socket, player).run()
        else:
            await socket.close(CloseCode.POLICY_VIOLATION, "unknown login: use a URL that the server has printed")

    return serve(accept, "127.0.0.1", port, max_size=4096)


async def main(address: str, players: list[str], port: int) -> None:
    token_file = os.environ.get("RAZZ_TOKEN_FILE")
    read_token = (lambda: razz.read_text(token_file)) if token_file else None

    async with razz.AsyncClient(address, token=read_token) as dealer:
        # These idempotency keys are fixed, so a restart creates and deposits nothing more.
        await dealer.create_table(table_id=TABLE_ID, settings=SETTINGS, request_id="example-table")
        for player in players:
            await dealer.deposit(player_id=player, currency=CURRENCY, amount=1000, request_id="example-chips")

        # From now on, the players' clocks wait whenever this process is down. A server that forks workers must call
        # this in each worker, because their parent would keep the lease even while they all hang.
        await dealer.keep_lease()

        lobby = Lobby(dealer, pause=3)
        logins = {f"/{secrets.token_urlsafe(16)}": player for player in players}
        async with listen(lobby, logins, port) as server:
            port = next(iter(server.sockets)).getsockname()[1]
            for path, player in logins.items():
                print(player, f"ws://127.0.0.1:{port}{path}", flush=True)
            await lobby.run()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("address", help="each dealer's HOST:PORT, with commas; set RAZZ_TOKEN_FILE for a token")
    parser.add_argument("players", nargs="+", help="the ids of the players who may log in")
    parser.add_argument("--port", type=int, default=0, help="the WebSocket port (default: any free one)")
    args = parser.parse_args()

    try:
        with suppress(KeyboardInterrupt):
            asyncio.run(main(args.address, args.players, args.port))
    except (razz.RazzError, OSError, OverflowError, ValueError) as error:
        sys.exit(f"error: {error}")

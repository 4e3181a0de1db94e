"""Run `python3 -m unittest` in this folder, with razz-dealer on the PATH or in RAZZ_DEALER."""

import asyncio
import json
import os
import re
import sqlite3
import sys
from contextlib import closing
from functools import partial
from logging import ERROR
from pathlib import Path
from tempfile import TemporaryDirectory
from time import monotonic
from typing import Any
from unittest.mock import patch

import razz.dealer.v1 as razz
from connection import MAX_QUEUED_MESSAGES
from fixtures import CARDS, TIMEOUT, BackendTest, Player, until
from google.protobuf.duration_pb2 import Duration
from grpc import StatusCode
from server import TABLE_ID
from websockets.frames import CloseCode

NO_RESPONSE = razz.RazzError(StatusCode.DEADLINE_EXCEEDED, "no response", outcome_unknown=True)
# A card such as Ks, as a JSON string or as a word in a text.
CARD = re.compile(r'(?<=[" \[])[2-9TJQKA][shdc](?=[" \].,])')


async def lose_nine_chips(loser: Player, winner: Player) -> None:
    """Plays a hand that costs the loser the ante of 4 and the bring-in of 5. Stacks of 100 become 91 and 109."""
    await loser.act("BRING_IN")
    await winner.act("COMPLETE")
    await loser.act("FOLD")


class LobbyAndViews(BackendTest):
    async def test_the_lobby_follows_public_tables(self) -> None:
        ann = await self.log_in("ann")
        private = await self.create_table(guests=razz.Guests(player_ids=["bob"]))
        public = await self.create_table()

        bob = await self.log_in("bob", public)
        await bob.do("join", buyIn=100)
        await until(lambda: ann.lobby.get(public, {}).get("players") == ["bob"])

        await self.dealer.close_table(table_id=public, after_hand=True)
        await until(lambda: ann.lobby == {public: None} and not self.lobby.hosts)

        await ann.do("watch", tableId=private)
        self.assertEqual((await ann.expect("viewEnded"))["reason"], "TABLE_NOT_FOUND")
        self.assertEqual(await ann.ask('{"do": "join", "buyIn": 100}'), "BAD_COMMAND")

    async def test_players_get_only_their_own_hole_cards(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        eve = await self.log_in("eve")

        await eve.do("watch", tableId=self.table_id, asPlayer="ann")
        act = {"do": "act", "handId": ann.hand.hand_id, "seq": ann.hand.seq, "action": "ACTION_TYPE_BRING_IN"}
        self.assertEqual(await eve.ask(json.dumps(act | {"playerId": "ann"})), "NOT_IN_HAND")

        await lose_nine_chips(ann, bob)

        up_cards = {"Js", "3h"}  # The third card of each seat in CARDS.
        for player, own in ((ann, CARDS[0]), (bob, CARDS[1]), (eve, "")):
            await player.starting_stacks(2)
            hole_cards = set(own.split()[:2])
            self.assertEqual(set(CARD.findall(json.dumps(player.messages))), up_cards | hole_cards)

    async def test_an_unknown_login_gets_nothing(self) -> None:
        stranger = await self.open("ann", f"{self.url}/")
        await until(stranger.reader.done)
        self.assertEqual((stranger.socket.close_code, stranger.messages), (CloseCode.POLICY_VIOLATION, []))

    async def test_a_player_who_stops_reading_delays_nobody_and_is_disconnected(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        slow = await self.log_in("slow", self.table_id)
        slow.socket.transport.pause_reading()
        self.addCleanup(slow.socket.transport.abort)

        for _ in range(40):  # Enough to fill the socket's buffers.
            self.lobby.notify("slow", type="filler", text="x" * 500_000)
        await lose_nine_chips(ann, bob)
        await ann.starting_stacks(2)

        for _ in range(MAX_QUEUED_MESSAGES):
            self.lobby.notify("slow", type="filler")
        await until(lambda: list(self.lobby.listeners.values()) == ["ann", "bob"])
        await lose_nine_chips(ann, bob)

    async def test_bad_commands_are_refused_and_play_continues(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        amounts = [json.dumps({"do": "topUp", "to": amount}) for amount in (-1, 1.5, True, None, "x", 2**63)]
        actions = [json.dumps({"do": "act", "handId": "x", "seq": 2**63, "action": a}) for a in ("", "ACTION_TYPE_BET")]

        for text in ("", "[" * 4000, "[]", '{"do": "join"}', '{"do": "join", "buyIn": 1}', *amounts, *actions):
            self.assertEqual(await ann.ask(text), "BAD_COMMAND", text)

        await lose_nine_chips(ann, bob)

    async def test_an_ambiguous_amount_is_refused(self) -> None:
        ann, _ = await self.start_game("ann", "bob")

        for fields in ('"to": 3.000', '"to": "3.000"', '"to": 3000, "to": 0'):
            self.assertEqual(await ann.ask(f'{{"do": "topUp", {fields}}}'), "BAD_COMMAND", fields)


class WaitingList(BackendTest):
    async def test_a_free_seat_goes_to_the_first_player_who_can_take_it(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        queue = [await self.log_in(name, self.table_id) for name in ("poor", "suspended", "gone", "zoe", "abe")]
        poor, suspended, gone, zoe, abe = queue
        for player in queue:
            await player.do("join", buyIn=5000 if player is poor else 100)

        await self.dealer.suspend_player(player_id="suspended", reason="test")
        await gone.do("leave")
        await ann.do("leave")
        await lose_nine_chips(ann, bob)
        await zoe.expect("seated")
        await ann.do("join", buyIn=100)

        await until(lambda: abe.lobby[self.table_id]["waiting"] == ["abe", "ann"])
        self.assertEqual(abe.lobby[self.table_id]["players"], ["zoe", "bob"])
        self.assertEqual((await poor.expect("seatRefused"))["reason"], "BALANCE_TOO_LOW")
        self.assertEqual((await suspended.expect("seatRefused"))["reason"], "PLAYER_SUSPENDED")
        self.assertEqual(abe.received("seatRefused"), [])

    async def test_a_lost_response_costs_neither_the_place_nor_a_second_buy_in(self) -> None:
        errors = [NO_RESPONSE]

        async def take_seat(request: razz.TakeSeatRequest, **fields: Any) -> razz.TakeSeatResponse:
            response = await self.dealer.take_seat(request, **fields)
            if errors:
                raise errors.pop()
            return response

        with patch.object(self.lobby.dealer, "take_seat", take_seat), self.assertLogs(level="ERROR"):
            ann, _ = await self.start_game("ann", "bob")

        self.assertEqual((len(ann.received("seated")), await self.buy_ins("ann")), (1, [100]))


class TopUp(BackendTest):
    async def test_no_hand_begins_short_even_without_a_pause(self) -> None:
        async def slow_add_chips(**request: Any) -> None:
            await asyncio.sleep(0.1)
            await self.dealer.add_chips(**request)

        ann, bob = await self.start_game("ann", "bob")
        await ann.do("topUp", to=100)

        with patch.object(self.lobby.dealer, "add_chips", slow_add_chips):
            for played in range(1, 16):
                await lose_nine_chips(ann, bob)
                self.assertEqual(await ann.starting_stacks(played + 1), [100, 100 + 9 * played])

        self.assertEqual(await self.buy_ins("ann"), [100] + [9] * 15)

    async def test_deal_after_does_not_wait_for_a_top_up(self) -> None:
        """Shows the race that the back end avoids, and that it refuses to host such a table."""
        ann, bob = await self.start_game("ann", "bob")
        request = razz.UpdateTableRequest(table_id=self.table_id, settings=razz.TableSettings(deal_after=Duration()))
        request.update_mask.paths.append("deal_after")
        await self.dealer.update_table(request)

        await lose_nine_chips(ann, bob)
        await ann.starting_stacks(2)
        await self.dealer.add_chips(table_id=self.table_id, player_id="ann", amount=9)

        self.assertEqual((await self.current_hand()).players[0].starting_stack, 91)
        await until(lambda: ann.lobby[self.table_id] is None)

    async def test_a_delayed_top_up_is_not_booked_again_after_a_restart(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        await ann.do("topUp", to=100)

        with patch.object(self.lobby.dealer, "add_chips", side_effect=NO_RESPONSE) as lost, self.assertLogs():
            await lose_nine_chips(ann, bob)
            await until(lambda: lost.call_count >= 2)
            await self.dealer.sit_out(table_id=self.table_id, player_id="bob")  # Holds the next hand back.
            await self.restart_backend()

        ann, bob = [await self.log_in(name, self.table_id) for name in ("ann", "bob")]
        await ann.do("topUp", to=100)
        await bob.do("sitIn")
        self.assertEqual(await ann.starting_stacks(2), [100, 109])

        for call in lost.call_args_list:  # The old requests finally arrive.
            await self.dealer.add_chips(**call.kwargs)
        self.assertEqual(await self.buy_ins("ann"), [100, 9])

    async def test_a_refused_top_up_stops_neither_the_others_nor_the_deal(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        await ann.do("topUp", to=5000)
        await bob.do("topUp", to=200)

        await lose_nine_chips(ann, bob)

        self.assertEqual(await ann.starting_stacks(2), [91, 200])
        self.assertEqual((await ann.expect("topUpStopped"))["reason"], "BALANCE_TOO_LOW")

    async def test_a_player_who_loses_everything_is_dealt_in_after_the_pause(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        await ann.do("topUp", to=100)
        self.lobby.hosts[self.table_id].pause = 0.5

        # The last legal action is the most expensive one, so ann goes all-in and loses the showdown.
        hand = ann.hand
        while hand.HasField("turn"):
            last_action_time = monotonic()
            request = razz.ActRequest(hand_id=hand.hand_id, player_id=hand.turn.player_id, expected_seq=hand.seq)
            hand = (await self.dealer.act(request, action=hand.turn.legal_actions[-1].action)).hand

        self.assertEqual(await bob.starting_stacks(2), [100, 200])
        self.assertGreaterEqual(monotonic() - last_action_time, 0.5)


class StoppedPlay(BackendTest):
    async def test_players_keep_their_places_and_top_ups_until_play_resumes(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        cy = await self.log_in("cy", self.table_id)
        await ann.do("topUp", to=100)

        await self.dealer.stop_play(reason="test")
        await until(lambda: cy.received("view")[-1]["table"].get("playStopped"))
        await bob.do("leave")
        await lose_nine_chips(ann, bob)
        await cy.do("join", buyIn=150)
        await until(lambda: [cy.lobby[self.table_id][key] for key in ("players", "waiting")] == [["ann"], ["cy"]])
        await self.dealer.resume_play()

        self.assertEqual(await cy.starting_stacks(2), [100, 150])

    async def test_a_stop_just_before_a_command_only_delays_it(self) -> None:
        async def stop_once(name: str, *request: Any, **fields: Any) -> Any:
            if name in stopped:
                return await getattr(self.dealer, name)(*request, **fields)

            stopped.append(name)
            await self.dealer.stop_play(reason="test")
            try:
                return await getattr(self.dealer, name)(*request, **fields)
            finally:
                await self.dealer.resume_play()

        stopped: list[str] = []
        calls: dict[str, Any] = {name: partial(stop_once, name) for name in ("take_seat", "deal", "add_chips")}
        with patch.multiple(self.lobby.dealer, **calls), patch("host.RETRY_SECONDS", 0), self.assertNoLogs(level=ERROR):
            ann, bob = await self.start_game("ann", "bob")
            await ann.do("topUp", to=100)
            await lose_nine_chips(ann, bob)
            self.assertEqual(await ann.starting_stacks(2), [100, 109])

        self.assertEqual((stopped, await self.buy_ins("ann")), (list(calls), [100, 9]))

    async def test_a_stopped_table_is_read_once_a_second_until_it_closes(self) -> None:
        await self.dealer.stop_play(reason="test")
        start_time = monotonic()
        with patch.object(self.lobby.dealer, "get_table", wraps=self.dealer.get_table) as reads:
            table_id = await self.create_table()
            await until(lambda: reads.call_count >= 2)
        # The first read is immediate, and half a read is the margin for the timer.
        self.assertLessEqual(reads.call_count, 1.5 + monotonic() - start_time)

        await self.dealer.close_table(table_id=table_id)
        await until(lambda: not self.lobby.hosts)


class ActionsInAdvance(BackendTest):
    async def assert_dropped(self, player: Player) -> None:
        await player.expect("advanceDropped")
        self.assertEqual((await self.current_hand()).turn.player_id, player.name)

    async def test_it_is_played_when_the_turn_comes_or_has_come(self) -> None:
        ann, bob, cy = await self.start_game("ann", "bob", "cy")
        await ann.act("BRING_IN")
        await until(lambda: bob.hand.seq == cy.hand.seq == ann.hand.seq)

        await cy.advance(cy.hand, "CALL", 5)
        await bob.advance(bob.hand, "CALL", 5)

        await until(lambda: ann.hand.street == razz.STREET_FOURTH)
        # Each has paid the ante of 4 and the bring-in of 5.
        self.assertEqual([player.paid_in for player in ann.hand.players], [9, 9, 9])

    async def test_a_raise_drops_it(self) -> None:
        for action, chips in (("CALL", 5), ("FOLD", 0)):
            ann, bob, _ = await self.start_game("ann", "bob", "cy")
            await ann.act("BRING_IN")
            cy = await self.log_in("cy", self.table_id)
            await cy.advance(cy.hand, action, chips)

            await bob.act("COMPLETE")

            await self.assert_dropped(cy)

    async def test_it_never_pays_another_amount(self) -> None:
        ann, _ = await self.start_game("ann", "bob")
        await ann.advance(ann.hand, "COMPLETE", 15)  # Completing costs the small bet of 20.
        await self.assert_dropped(ann)

    async def test_a_late_one_does_not_apply_to_the_next_street(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        await ann.act("BRING_IN")
        await bob.act("CALL")
        seen = bob.hand
        await bob.act("CHECK")
        await ann.act("CHECK")
        await until(lambda: bob.hand.street == razz.STREET_FIFTH)

        await bob.advance(seen, "CHECK", 0)

        await self.assert_dropped(bob)

    async def test_a_late_one_does_not_apply_to_the_next_hand(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        seen = ann.hand
        await lose_nine_chips(ann, bob)
        await ann.starting_stacks(2)

        await ann.advance(seen, "COMPLETE", 20)

        await self.assert_dropped(ann)

    async def test_it_can_be_cancelled(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        await ann.act("BRING_IN")
        await bob.act("CALL")
        await until(lambda: ann.hand.street == razz.STREET_FOURTH)
        await ann.advance(ann.hand, "CHECK", 0)

        await ann.do("cancelAdvance")
        await bob.act("CHECK")
        await ann.act("BET")

        self.assertEqual(ann.hand.street, razz.STREET_FOURTH)


class Processes(BackendTest):
    """A sandbox loses its data when it stops, so these tests run `serve` in a temporary folder."""

    async def start_dealer(self) -> str:
        self.folder = Path(self.stack.enter_context(TemporaryDirectory()))
        return await self.serve("127.0.0.1:0")

    async def serve(self, address: str) -> str:
        command = os.environ.get("RAZZ_DEALER") or "razz-dealer"
        options = f"--listen={address}", f"--database=sqlite:{self.folder}/razz.db"
        return await self.spawn(command, "serve", *options, ready=r"(127\.0\.0\.1:[1-9]\d*)\D")

    async def spawn(self, *command: str, ready: str) -> str:
        """Starts a process, and waits for a pattern in its output. RAZZ_* variables could name real data."""
        env = {name: value for name, value in os.environ.items() if not name.startswith("RAZZ_")}
        log = Path(self.stack.enter_context(TemporaryDirectory()), "log")
        with log.open("w") as file:
            self.process = process = await asyncio.create_subprocess_exec(*command, env=env, stdout=file, stderr=file)

        self.stack.push_async_callback(self.kill, process)
        await until(lambda: process.returncode is not None or re.search(ready, log.read_text("utf-8")))
        self.assertIsNone(process.returncode, log.read_text("utf-8"))
        return str(re.findall(ready, log.read_text("utf-8"))[0])

    async def kill(self, process: asyncio.subprocess.Process) -> None:
        if process.returncode is None:
            process.kill()
        await asyncio.wait_for(process.wait(), TIMEOUT)

    async def script(self, table_id: str, seat_count: int) -> None:
        """Does nothing, because the cards of `serve` are always random."""

    async def test_everything_resumes_after_the_dealer_is_killed(self) -> None:
        ann, bob = await self.start_game("ann", "bob")
        ann_brings_in = ann.hand.turn.player_id == "ann"
        loser, winner = (ann, bob) if ann_brings_in else (bob, ann)
        cy = await self.log_in("cy", self.table_id)
        await cy.do("join", buyIn=100)
        await loser.do("topUp", to=100)
        await winner.do("leave")

        await self.kill(self.process)
        await self.serve(self.address)
        await lose_nine_chips(loser, winner)

        self.assertEqual(await cy.starting_stacks(2), [100, 100])
        await until(lambda: "cy" in winner.lobby[self.table_id]["players"])

    async def test_a_hand_that_a_restore_removes_is_dealt_again(self) -> None:
        async def back_up_and_deal(**fields: Any) -> razz.DealResponse:
            # This waits until the feed has the seats, so that the backup lacks no entry.
            async with self.dealer.watch_log(from_now=True) as feed:
                await anext(feed)
            with closing(sqlite3.connect(self.folder / "razz.db")) as database:
                database.backup(backup)
            return await self.dealer.deal(**fields)

        backup = self.stack.enter_context(closing(sqlite3.connect(":memory:")))
        with patch.object(self.lobby.dealer, "deal", back_up_and_deal):
            ann, _ = await self.start_game("ann", "bob")
        lost = ann.hand.hand_id
        # The host must be idle, or a pending step would deal.
        await asyncio.sleep(1)

        await self.kill(self.process)
        with closing(sqlite3.connect(self.folder / "razz.db")) as database:
            backup.backup(database)
        await self.serve(self.address)

        await until(lambda: ann.hand.hand_id not in ("", lost))

    async def test_the_program_seats_a_player_with_the_commands_of_the_readme(self) -> None:
        await self.backend.aclose()
        here = Path(__file__).parent
        url = await self.spawn(sys.executable, "-B", str(here / "server.py"), self.address, "ann", ready=r"(ws:.*)\n")
        ann = await self.open("ann", url)
        await until(lambda: TABLE_ID in ann.lobby)

        for command in re.findall(r"^> (.*)", (here / "README.md").read_text("utf-8"), re.MULTILINE):
            self.assertEqual(await ann.ask(command), "ok")

        await ann.expect("seated")

"""The part of the scene in which staff decide who may play, and when. Each function returns a probe's questions."""

from datetime import UTC, datetime, timedelta

CURRENCY = "club"
STAFF = {"sub": "lobby", "roles": ["platform", "cashier", "operator"]}


def player(name, **claims):
    return {"sub": name, "roles": ["player"], **claims}


def private_table(scene):
    """The guest cat has no seat, dan has a seat but is no guest, and eve is a stranger."""
    guests = {"player_ids": ["ann", "bob", "cat"]}
    settings = {"currency": CURRENCY, "self_service": True, "time_to_act": "300s", "guests": guests}
    with scene.unrepeated():
        table_id = scene.table("Private", ["ann", "bob"], **settings)
        for name in ("cat", "dan", "eve"):
            scene.write("Deposit", player_id=name, currency=CURRENCY, amount=1000)
        scene.write("TakeSeat", table_id=table_id, player_id="dan", buy_in=1000, sitting_out=True)
        hand = scene.act(scene.act(scene.deal(table_id), "COMPLETE"), "FOLD")
    scene.read_table(table_id)
    return [
        [player(name), method, request]
        for name in ("eve", "dan", "cat")
        for method, request in {
            "ListTables": {"currency": CURRENCY},
            "GetTable": {"table_id": table_id},
            "GetHand": {"hand_id": hand["hand_id"]},
            "TakeSeat": {"table_id": table_id, "player_id": name, "buy_in": 1000, "request_id": f"seat-{name}"},
        }.items()
    ]


def suspensions(scene):
    """Three players lose their seats. Only sam may not withdraw, and uma is reinstated."""
    names = ["sam", "tom", "uma"]
    with scene.unrepeated():
        table_id = scene.table("Suspensions", names, currency=CURRENCY)
    for name in names:
        scene.write("SuspendPlayer", player_id=name, reason="A chargeback", block_withdrawals=name == "sam")
    scene.write("ReinstatePlayer", player_id="uma", reason="A mistake")
    scene.calls.append(["ListStaffRecords", {}])
    scene.note_token("ListStaffRecords", "page_token", page_size=2)

    def attempts(name):
        yield "TakeSeat", {"player_id": name, "table_id": table_id, "buy_in": 1000}
        yield "Withdraw", {"player_id": name, "currency": CURRENCY, "amount": 1}

    calls = [call for name in names for call in attempts(name)]
    calls += [("ReinstatePlayer", {"player_id": "sam"}), *attempts("sam")]
    return [[STAFF, method, request | {"request_id": f"try-{at}"}] for at, (method, request) in enumerate(calls)]


def cases(scene):
    """The player xia has an unnamed case, two open named ones and an ended one. The player yan has no wallet."""
    with scene.unrepeated():
        table_id = scene.table("Cases", [], currency=CURRENCY)
        scene.write("Deposit", player_id="xia", currency=CURRENCY, amount=2000)
    for case in ("ended", "", "exclusion", "card-17"):
        blocks = case in ("ended", "card-17")
        scene.write("SuspendPlayer", player_id="xia", case_id=case, reason=f"Case {case!r}", block_withdrawals=blocks)
    scene.write("ReinstatePlayer", player_id="xia", case_id="ended")
    scene.write("SuspendPlayer", player_id="yan", case_id="exclusion", reason="Their request", allow_no_wallet=True)
    scene.calls.append(["ListStaffRecords", {"subject": "xia"}])

    def attempts(name):
        yield "Withdraw", {"player_id": name, "currency": CURRENCY, "amount": 1}
        yield "TakeSeat", {"player_id": name, "table_id": table_id, "buy_in": 1000}

    calls = [*attempts("xia")]
    for case in ("unknown", "ended", "", "card-17", "exclusion"):
        calls += [("ReinstatePlayer", {"player_id": "xia", "case_id": case}), *attempts("xia")]
    calls += [("Deposit", {"player_id": "yan", "currency": CURRENCY, "amount": 2000}), *attempts("yan")]
    for case in ("", "exclusion"):
        calls += [("ReinstatePlayer", {"player_id": "yan", "case_id": case}), *attempts("yan")]
    for is_allowed in (False, True):
        calls.append(("SuspendPlayer", {"player_id": "zoe", "reason": "A test", "allow_no_wallet": is_allowed}))
    return [[STAFF, method, request | {"request_id": f"try-{at}"}] for at, (method, request) in enumerate(calls)]


def revocations(scene):
    """Tokens from the second of a revocation, from the next one, and without a time. The name wes is restored."""
    questions = []
    for name in ("val", "wes"):
        record = scene.write("RevokeTokens", name=name, reason="A lost phone")["record"]
        second = int(datetime.fromisoformat(record["time"]).timestamp())
        for claims in ({"iat": second}, {"iat": second + 1}, {}):
            questions.append([player(name, **claims), "GetWallet", {"player_id": name}])
    scene.write("RestoreTokens", name="wes")
    return questions


def ended_stop(scene):
    """During a stop, a table gets new stakes and sits its players out."""
    with scene.unrepeated():
        table_id = scene.table("New terms", ["ann", "bob"], currency=CURRENCY)
    settings = {"stakes": {"small_bet": 40, "ante": 8, "bring_in": 10}}

    scene.write("StopPlay", reason="New terms")
    scene.write("UpdateTable", table_id=table_id, settings=settings, update_mask="stakes", sit_players_out=True)
    scene.write("ResumePlay")
    scene.read_table(table_id)


def ended_lease(scene):
    """The platform takes a lease, and ends it. A lease that lasted would lapse, and stop the clocks of the scene."""
    scene.client.call("RenewLease")
    scene.client.call("EndLease")


def changes_during_hand(scene):
    """In the middle of a betting round, the table loses its rake and a player sits out."""
    with scene.unrepeated():
        table_id = scene.table("Next terms", ["ann", "bob"], currency=CURRENCY)
        scene.act(scene.deal(table_id), "COMPLETE")
        scene.write("UpdateTable", table_id=table_id, settings={"rake": {"none": True}}, update_mask="rake")
        scene.write("SitOut", table_id=table_id, player_id="ann")
    scene.calls.append(["GetTable", {"table_id": table_id}])


def running_tournament(currency):
    """The settings of a tournament that has half an hour left of its second level."""
    plan = {
        "start_time": (datetime.now(UTC) - timedelta(minutes=90)).isoformat(timespec="seconds"),
        "levels": [{"stakes": {"small_bet": bet, "ante": bet // 5}, "duration": "3600s"} for bet in (20, 40, 80)],
        "stops_in_outage": True,
    }
    return {"currency": currency, "tournament": plan, "stakes": None, "rake": None, "time_to_act": "300s"}


def paused_tournament(scene):
    """Two tables share a clock. It stands still for the second time."""
    settings = running_tournament("league")
    with scene.unrepeated():
        tables = [scene.table("League 1", [], **settings), scene.table("League 2", ["ann", "bob"], **settings)]
    for method in ("PauseTournament", "ResumeTournament", "PauseTournament"):
        scene.write(method, table_id=tables[0], reason="Dinner")
    scene.read_table(tables[1])
    return [tables]


def commands():
    """The lists come first, because the other commands add to them."""
    listed = "staff-records --connect {service} --time-zone UTC"
    changes = ["suspend tom", "suspend nobody", "reinstate tom", "tokens revoke val", "tokens restore val"]
    changes += ["suspend zoe --case-id early --allow-no-wallet", "reinstate xia --case-id card-17"]
    changes += ["reinstate xia --case-id unknown"]
    changes += ["resume 'League 1'", "pause 'League 1'", "pause Open", "stop-play", "resume-play"]
    return [
        ["object", f"{listed} --json"],
        ["text", f"{listed} --csv"],
        *(["code", f"{change} --connect {{service}} --reason test"] for change in changes),
    ]

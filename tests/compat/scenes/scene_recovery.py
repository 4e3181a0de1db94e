"""The part of the scene that follows a failure: retried payments, and a hand that `recover` voids."""

CURRENCY = "restored"


def payments(scene):
    """Payments with `expected_seq`. Their retries must succeed although the wallet has changed since."""
    wallet = {"player_id": "ray", "currency": CURRENCY}
    for seq, (method, amount) in enumerate([("Deposit", 100), ("Withdraw", 30)]):
        scene.write(method, **wallet, amount=amount, expected_seq=seq)
        scene.calls.append(["ListTransfers", wallet | {"request_id": scene.repeats[-1][1]["request_id"]}])

    refused = wallet | {"request_id": "refused"}
    scene.calls += [
        ["Deposit", refused | {"amount": 1, "expected_seq": 0}],
        ["Withdraw", refused | {"amount": 1, "expected_seq": 3}],
        ["Withdraw", refused | {"amount": 71, "expected_seq": 2}],
        ["ListTransfers", refused],
    ]


def unfinished_hand(scene):
    """This must be the scene's first hand, so that `recover` can void it alone."""
    with scene.unrepeated():
        table_id = scene.table("Restored", ["ann", "bob"], currency=CURRENCY)
        scene.recovered = scene.act(scene.deal(table_id), "COMPLETE")


def void(sandbox, scene):
    """Voids that hand while no dealer runs."""
    output = sandbox.succeed(f"recover --database {{database}} --void-dealt-before {scene.raked['start_time']}")
    assert "\n1 voided\n" in output, output

    scene.read_hand(scene.recovered)
    scene.calls.append(["GetHandRecords", {"hand_id": scene.recovered["hand_id"]}])
    scene.export(f"--currency {CURRENCY}")

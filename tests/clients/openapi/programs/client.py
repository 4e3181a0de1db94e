"""Uses OpenAPI Generator's Python client. ../test_generators.py describes the commands."""

import json
import sys

import openapi_client as razz

TABLE = "6f1c2a34-5b6d-4e7f-8a9b-0c1d2e3f4a5b"


def play(client):
    tables, wallets, dealer = razz.TableServiceApi(client), razz.WalletServiceApi(client), razz.DealerServiceApi(client)
    settings = razz.TableSettingsInput(
        stakes=razz.StakesInput(small_bet="20"),
        rake=razz.RakeInput(none=True),
        rules=razz.HouseRulesInput(preset=razz.RulesPreset.RULES_PRESET_FULL_TILT),
        time_to_act="600s",
    )
    tables.create_table(razz.CreateTableRequest(table_id=TABLE, settings=settings, request_id="create"))
    for name in ("ann", "bob"):
        wallet = wallets.deposit(razz.DepositRequest(player_id=name, amount="1000000000000", request_id="pay")).wallet
        tables.take_seat(razz.TakeSeatRequest(table_id=TABLE, player_id=name, buy_in=wallet.balance, request_id=name))

    # A request or response without fields has no model.
    razz.ReportServiceApi(client).rebuild_reports({})

    hand = dealer.deal(razz.DealRequest(table_id=TABLE, hand_number=1, request_id="deal")).hand
    while hand.turn:
        request = razz.ActRequest(
            hand_id=hand.hand_id,
            player_id=hand.turn.player_id,
            action=hand.turn.legal_actions[-1].action,
            expected_seq=hand.seq,
            request_id=f"act-{hand.seq}",
        )
        hand = dealer.act(request).hand
    print(hand.status)

    try:
        wallets.withdraw(razz.WithdrawRequest(player_id="ann", amount="5", request_id="overdraw"))
    except razz.ApiException as error:
        print(error.headers["razz-reason"], error.data.code, error.data.details[0].debug["domain"])


if sys.argv[1] == "play":
    play(razz.ApiClient(razz.Configuration(sys.argv[2])))
else:
    models = [getattr(razz, sample["schema"]).from_dict(sample["body"]) for sample in json.load(sys.stdin)]
    print(json.dumps(razz.ApiClient().sanitize_for_serialization(models)))

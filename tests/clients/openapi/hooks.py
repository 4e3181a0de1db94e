"""Hooks that `fuzz.py` gives to schemathesis.

A random request rarely gets past validation, and never names an existing table. So most cases are mixed with a request
that would succeed.
"""

import json
import os
from random import Random
from uuid import UUID, uuid4

import schemathesis
from examples import example
from sandbox import EVENTS, Api, check_event, parse_events

MIXED_SHARE = 0.75
UNKNOWN_ID_SHARE = 0.05
# Fields that usually keep the example's value, because a random one ends the call early.
IDS = {"tableId", "handId", "playerId", "requestId"}

api = Api(os.environ["RAZZ_FUZZ_URL"])
random = Random(os.environ["RAZZ_FUZZ_SEED"])
examples = {}


def call_of(case):
    return case.operation.path.rpartition("/")[2]


def mix(valid, generated):
    if not isinstance(valid, dict) or not isinstance(generated, dict):
        return generated
    chosen = (name for name in generated if random.random() < (0.1 if name in IDS else 0.5))
    return valid | {name: mix(valid.get(name), generated[name]) for name in chosen}


@schemathesis.hook
def before_call(context, case, kwargs):
    if isinstance(case.body, dict) and random.random() < MIXED_SHARE:
        call = call_of(case)
        if call not in examples:
            examples[call] = example(api, call)
        case.body = mix(examples[call], case.body)
        for name in ("tableId", "handId"):
            if name in case.body and random.random() < UNKNOWN_ID_SHARE:
                case.body[name] = str(UUID(int=random.getrandbits(128), version=4))
        # Random values of these end the call early too.
        for name in ("Connect-Timeout-Ms", "Last-Event-ID"):
            case.headers.pop(name, None)


@schemathesis.hook
def after_call(context, case, response):
    # A successful command has used up its example.
    if response.status_code == 200 and "requestId" in examples.get(call_of(case), {}):
        del examples[call_of(case)]
    # The other calls need a room in which play goes on.
    if call_of(case) == "StopPlay":
        api.call("ResumePlay", {"requestId": str(uuid4())})


@schemathesis.check
def events_match_schema(context, response, case):
    """schemathesis applies a stream's schema to each event's fields, not to the message in its `data`."""
    if response.headers.get("content-type", [""])[0].startswith(EVENTS):
        for event in parse_events(response.content.splitlines()):
            try:
                check_event(call_of(case), event)
            except ValueError as error:
                raise AssertionError(str(error)) from error
            if event.get("event") == "error":
                assert json.loads(event["data"])["code"] not in ("internal", "data_loss"), event

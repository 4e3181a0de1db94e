"""Joins the two records of a seizure, which are a withdrawal and a staff record with the same request id."""

import sys
from collections.abc import Iterable
from hashlib import sha256

from .databases import Object, binary
from .records import RECORD_ORIGIN, protobuf_field

SEIZURE = "SeizeChips"
SEIZURE_REFERENCE = "seizure"
# A field number in proto/razz/record/v1.
ORIGIN_REQUEST_HASH = 4


def has_request_hash(withdrawal: Object, method: str, reference: str) -> bool:
    """Recomputes the hash as `payment_hash` does in the dealer."""
    chips = abs(int(withdrawal["amount"])).to_bytes(8, "big")
    fields = [method.encode(), withdrawal["player"].encode(), chips, reference.encode()]
    request = b"razz.request.v1" + b"".join(len(field).to_bytes(8, "big") + field for field in fields if field)
    try:
        stored: bytes = protobuf_field(binary(withdrawal["bytes"]), RECORD_ORIGIN, ORIGIN_REQUEST_HASH)
    except ValueError:
        return False
    return stored == sha256(request).digest()


def is_seizure(withdrawal: Object, reference: str, has_staff_record: bool) -> bool:
    """Any withdrawal can have the reference, and staff records are unsigned. Both count only if the hash is damaged."""
    if has_request_hash(withdrawal, "Withdraw", reference):
        return False
    is_indicated = has_staff_record or reference == SEIZURE_REFERENCE
    return is_indicated or has_request_hash(withdrawal, SEIZURE, SEIZURE_REFERENCE)


def warn_of_half(seizure: Object, problem: str) -> None:
    print(f"The seizure {seizure['requestId']!r} of {seizure['playerId']!r} {problem}.", file=sys.stderr)


def warn_of_lost_hands(methods: Iterable[str]) -> None:
    """No record links a seizure to its hands or refunds, so only the operator can tell whether they are still due."""
    if SEIZURE in methods:
        print(
            "The list has a seizure. If the fraud's hands were lost too, the victims already have those chips back: "
            "reduce or delete the seizure and their refunds.",
            file=sys.stderr,
        )


class Seizures:
    """The entries of the lost staff records whose withdrawals have not been found yet."""

    def __init__(self, staff: list[Object]) -> None:
        self.unmatched = {(one["playerId"], one["requestId"]): one for one in staff if one["call"] == SEIZURE}

    def join(self, row: Object, payment: Object) -> Object:
        """Returns `payment`, or for a seizure the entry of its staff record, to which it adds the amount."""
        key = (payment["playerId"], payment["requestId"])
        if payment["call"] != "Withdraw" or not is_seizure(row, payment.get("reference", ""), key in self.unmatched):
            return payment

        if key not in self.unmatched:
            warn_of_half(payment, 'has no lost staff record. Add its "caseId" and "reason" to its line')
        seizure = self.unmatched.pop(key, {"call": SEIZURE})
        seizure.update({name: value for name, value in payment.items() if name not in ("reference", *seizure)})
        return seizure

    def warn_of_unmatched(self) -> None:
        for seizure in self.unmatched.values():
            advice = 'If it took chips that are now back, add its "amount" and "currency". Otherwise delete its line'
            warn_of_half(seizure, f"has no lost withdrawal. {advice}")

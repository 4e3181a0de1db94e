"""A `datetime` without a zone is accepted only where local time is UTC all year."""

import os
import time
import unittest
from datetime import UTC, datetime
from typing import Any
from unittest.mock import patch

import razz.dealer.v1 as razz

BERLIN, LONDON = "CET-1CEST,M3.5.0,M10.5.0/3", "GMT0BST,M3.5.0/1,M10.5.0"
WINTER = datetime(2020, 1, 1)


class Times(unittest.TestCase):
    def test_only_an_ambiguous_time_is_refused(self) -> None:
        dealer = self.enterContext(razz.Sandbox()).client
        self.addCleanup(time.tzset)
        cases = [("UTC0", WINTER, True), (BERLIN, WINTER.replace(tzinfo=UTC), True)]
        cases += [(BERLIN, WINTER, False), (LONDON, WINTER, False)]

        for zone, moment, is_accepted in cases:
            calls: list[tuple[Any, dict[str, Any]]] = [
                (dealer.list_results, {"start_time": moment}),
                (dealer.list_hands, {"filter": {"start_time": moment}}),
            ]
            for method, fields in calls:
                with self.subTest(zone=zone, fields=fields), patch.dict(os.environ, TZ=zone):
                    time.tzset()
                    if is_accepted:
                        self.assertEqual(method(**fields).next_page_token, "")
                    else:
                        self.assertRaisesRegex(ValueError, "has no time zone.*astimezone", method, **fields)


if __name__ == "__main__":
    unittest.main()

"""`each` yields what there is, and then fails if the dealer left anything out. `lists.ts` does this for TypeScript.

Every list of `incomplete_lists.json` has two items.
"""

import json
import re
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import grpc
import razz.dealer.v1 as razz
from blocking import Blocking
from google.protobuf.json_format import ParseDict

LISTS = json.loads(Path(__file__).with_name("incomplete_lists.json").read_text())


class Lists(unittest.TestCase):
    def create(self, address: str) -> Any:
        return razz.Client(address)

    def each(self, call: str, pages: list[dict[str, object]]) -> Any:
        """Starts a server that sends these pages, and returns the library's iterator over them."""
        service, method = call.split("/")

        def answer(request: Any, _: object) -> Any:
            number = int(request.page_token or 0)
            page = pages[number] | {"nextPageToken": str(number + 1) if number + 1 < len(pages) else ""}
            return ParseDict(page, getattr(razz, f"{method}Response")()).SerializeToString()

        unary: Any = grpc.unary_unary_rpc_method_handler(answer, getattr(razz, f"{method}Request").FromString)
        handler = grpc.method_handlers_generic_handler(f"razz.dealer.v1.{service}", {method: unary})
        server = grpc.server(ThreadPoolExecutor(1), [handler])
        client = self.create(f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}")
        server.start()
        self.addCleanup(server.stop, None)
        self.addCleanup(client.close)
        return getattr(client.each, re.sub("(?<!^)(?=[A-Z])", "_", method).lower())()

    def test_an_incomplete_list_fails_after_its_last_item(self) -> None:
        for case in LISTS:
            with self.subTest(case["call"]):
                items = self.each(case["call"], case["pages"])

                next(items), next(items)
                with self.assertRaises(razz.RazzError) as caught:
                    next(items)

                error = caught.exception
                self.assertEqual((error.reason, error.metadata), (case["reason"], case["metadata"]))

    def test_a_complete_report_does_not_fail(self) -> None:
        items = self.each("ReportService/ListResults", [{"results": [{}], "coverage": {"entryCount": "5"}}])

        self.assertEqual(len(list(items)), 1)


class AsyncLists(Lists):
    def create(self, address: str) -> Any:
        return Blocking(razz.AsyncClient(address))


if __name__ == "__main__":
    unittest.main()

"""A server in front of a sandbox that gives its own answer to `GetServerInfo`, and forwards all other calls."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Any

import grpc
import razz.dealer.v1 as razz
from scripted import Refusal, refuse


class Relay:
    def __init__(self, dealer: str, info: razz.GetServerInfoResponse) -> None:
        self.info = info
        # The name of each method that was called, except for health checks.
        self.calls: list[str] = []
        # If set, this ends every call but `GetServerInfo`, also a health check.
        self.refusal: Refusal | None = None
        self._channel = grpc.insecure_channel(dealer, razz.channel_options(dealer))
        handlers: list[Any] = [self]
        self._server = grpc.server(ThreadPoolExecutor(16), handlers)
        self.address = f"127.0.0.1:{self._server.add_insecure_port('127.0.0.1:0')}"
        self._server.start()

    def close(self) -> None:
        self._server.stop(0).wait()
        self._channel.close()

    def service(self, details: Any) -> Any:
        return grpc.unary_stream_rpc_method_handler(partial(self._answer, details.method))

    def _answer(self, path: str, request: bytes, context: Any) -> Iterator[bytes]:
        if path.startswith("/razz."):
            self.calls.append(path.rpartition("/")[2])
        if path.endswith("/GetServerInfo"):
            yield self.info.SerializeToString()
            return
        if self.refusal:
            refuse(context, *self.refusal)

        call: Any = self._channel.unary_stream(path, bytes, bytes)(request)
        context.add_callback(call.cancel)
        try:
            yield from call
        except grpc.RpcError:
            context.set_trailing_metadata(call.trailing_metadata())
            context.abort(call.code(), call.details())

"""Clients for razz-dealer that handle tokens, deadlines, safe retries, pagination and resuming streams."""

from .async_calls import AsyncStream
from .async_methods import AsyncClient
from .calls import Stream
from .errors import RazzError
from .methods import Client
from .proxy import channel_options
from .reasons import Reason
from .receipts import Receipt
from .sandbox import AsyncSandbox, Sandbox, SandboxError
from .text_files import read_pem, read_text

__all__ = [
    "AsyncClient",
    "AsyncSandbox",
    "AsyncStream",
    "Client",
    "RazzError",
    "Reason",
    "Receipt",
    "Sandbox",
    "SandboxError",
    "Stream",
    "channel_options",
    "read_pem",
    "read_text",
]

"""Clients with tokens, deadlines, safe retries, paging, and streams that resume."""

from .async_calls import AsyncStream
from .async_methods import AsyncClient
from .calls import Stream
from .errors import RazzError
from .methods import Client
from .reasons import Reason
from .receipts import Receipt
from .text_files import read_pem, read_text

__all__ = ["AsyncClient", "AsyncStream", "Client", "RazzError", "Reason", "Receipt", "Stream", "read_pem", "read_text"]

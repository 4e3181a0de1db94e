"""Clients with tokens, deadlines, safe retries, paging, and streams that resume."""

from .async_calls import AsyncStream
from .async_methods import AsyncClient
from .calls import Stream
from .errors import RazzError
from .methods import Client
from .reasons import Reason

__all__ = ["AsyncClient", "AsyncStream", "Client", "RazzError", "Reason", "Stream"]

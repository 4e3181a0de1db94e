"""A client with tokens, deadlines, safe retries, paging, and streams that resume."""

from .calls import Stream
from .errors import RazzError
from .methods import Client
from .reasons import Reason

__all__ = ["Client", "RazzError", "Reason", "Stream"]

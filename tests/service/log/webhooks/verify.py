"""verify.py SECRET FILE: prints for each post in the file whether the verifier of Standard Webhooks accepts it."""

import json
import sys
from pathlib import Path

from standardwebhooks import Webhook, WebhookVerificationError


def accepts(headers: dict[str, str], body: str) -> bool:
    try:
        Webhook(sys.argv[1]).verify(body.encode(), headers)
    except WebhookVerificationError:
        return False
    return True


print(json.dumps([accepts(headers, body) for headers, body in json.loads(Path(sys.argv[2]).read_bytes())]))

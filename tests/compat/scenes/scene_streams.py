"""The requests for the probes of HTTP streams and gzip. None of them changes the database."""

import gzip
import io
import uuid

from scenes.scene_json import request

SSE, CONNECT_JSON, CONNECT_PROTO = "application/json", "application/connect+json", "application/connect+proto"


def stream(scene, content_type, name, body, headers=(), **more):
    return request(scene, name, body, headers={"content-type": content_type, **dict(headers)}, **more)


def streams(scene, log_token):
    """Resumed and failing streams in each protocol, then `Last-Event-ID`, then an error after the first message."""
    resumed = {name: body for name, body in scene.tokens if "resume_token" in body}
    resumed["WatchLog"] = {"resume_token": log_token}
    calls = [*resumed.items(), ("WatchTable", {"table_id": str(uuid.UUID(int=1))})]
    requests = [stream(scene, kind, *call) for kind in (SSE, CONNECT_JSON, CONNECT_PROTO) for call in calls]

    for name, body in resumed.items():
        header = {"last-event-id": body["resume_token"]}
        requests.append(stream(scene, SSE, name, body | {"resume_token": ""}, header))
    requests.append(stream(scene, SSE, "WatchHand", resumed["WatchHand"], {"last-event-id": "nonsense"}))

    # PHH omits this table's voided hand, and the stream counts it.
    export = {"format": "EXPORT_FORMAT_PHH", "filter": {"table_id": scene.raked["table_id"]}}
    requests.append(stream(scene, SSE, "ExportHands", export))

    return [*requests, stream(scene, SSE, "WatchHand", {"hand_id": scene.play[0]}, stops_dealer=True)]


def flushed_gzip(body):
    """What a streaming compressor writes: a file name, and an empty block after each flush."""
    output = io.BytesIO()
    with gzip.GzipFile("request.json", "wb", fileobj=output, mtime=0) as file:
        for part in (body[:5], body[5:]):
            file.write(part)
            file.flush()
    return output.getvalue()


def gzip_requests(scene):
    """A compressed, a stored, a flushed and a truncated JSON body. Then a Connect stream and a gRPC call."""
    wallet = request(scene, "GetWallet", {"playerId": "ann"})
    body = wallet["body"].encode()
    forms = [gzip.compress(body), gzip.compress(body, compresslevel=0), flushed_gzip(body), gzip.compress(body)[:20]]

    header = {"connect-content-encoding": "gzip"}
    watch = stream(scene, CONNECT_JSON, "WatchHand", {"handId": scene.folded_hand}, header)

    return [
        *(["json", wallet | {"gzip": form.hex()}] for form in forms),
        ["connect", watch | {"gzip": gzip.compress(watch["body"].encode()).hex()}],
        # The gRPC library compresses a message only if that makes it shorter.
        ["grpc", request(scene, "GetWallet", {"playerId": "a" * 64})],
    ]

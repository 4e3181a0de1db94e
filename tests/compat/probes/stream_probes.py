"""Probes of server-sent events, Connect streams and gzip requests. Except for gRPC, they send and read raw HTTP."""

import http.client
import json
import struct
from contextlib import closing

import grpc
from google.protobuf import json_format, message_factory
from harness.service import PATIENCE_S, serve

from probes.basic_probes import stable
from probes.json_probes import error_without_prose, send

# The header of a Connect frame has its flags and its length.
FRAME_HEADER = struct.Struct(">BI")
COMPRESSED, END_OF_STREAM = 1, 2


def frame(payload, flags=0):
    return FRAME_HEADER.pack(flags, len(payload)) + payload


def server_sent_events(response):
    """Yields the name and the data of each event. A message also says what its `id` is."""
    fields = {}
    for line in response:
        name, _, value = line.decode().rstrip("\n").partition(": ")
        if name:
            fields[name] = value
        elif line == b"\n" and fields:
            event, data = fields.get("event", "message"), json.loads(fields["data"])
            if event == "message":
                data["id_is_token"] = fields["id"] == data["resumeToken"] if "id" in fields else None
            yield event, data
            fields = {}


def connect_frames(response, decode):
    """Yields each frame with the name of the equivalent server-sent event."""
    while header := response.read(FRAME_HEADER.size):
        flags, length = FRAME_HEADER.unpack(header)
        payload = response.read(length)
        if flags == END_OF_STREAM:
            end = json.loads(payload)
            yield ("error", end["error"]) if "error" in end else ("end", end)
        else:
            yield "message", decode(payload)


def encode(method, request):
    content_type, body = request["headers"]["content-type"], request["body"]
    if "gzip" in request:
        return frame(bytes.fromhex(request["gzip"]), COMPRESSED)
    if content_type == "application/connect+proto":
        return frame(json_format.Parse(body, message_factory.GetMessageClass(method.input_type)()).SerializeToString())
    return frame(body.encode()) if content_type == "application/connect+json" else body


def decode(method, response):
    match response.getheader("content-type").partition(";")[0]:
        case "text/event-stream":
            return server_sent_events(response)
        case "application/connect+json":
            return connect_frames(response, json.loads)
        case "application/connect+proto":
            message = message_factory.GetMessageClass(method.output_type)
            return connect_frames(response, lambda payload: json_format.MessageToDict(message.FromString(payload)))
        case _:
            return [("error", json.load(response))]


def join(earlier, message):
    """Joins two messages, because the service may divide a stream anywhere."""
    additive = earlier.keys() & message.keys() & {"events", "text", "handCount", "omittedVoidedCount"}
    return earlier | message | {name: earlier[name] + message[name] for name in additive}


def read_stream(client, request):
    method = client.methods[request["path"].rpartition("/")[2]]
    with closing(http.client.HTTPConnection(client.address, timeout=PATIENCE_S)) as connection:
        connection.request("POST", request["path"], encode(method, request), request["headers"])
        response = connection.getresponse()
        answer = {name: response.getheader(name) for name in ("content-type", "cache-control", "x-accel-buffering")}
        answer = {name: value for name, value in answer.items() if value} | {"status": response.status}

        if request.get("stops_dealer"):
            client.process.terminate()
            client.process.wait(PATIENCE_S)

        for event, data in decode(method, response):
            if event != "message":
                answer[event] = error_without_prose(client, data) if event == "error" else data
                continue

            answer[event] = join(answer.get(event, {}), data)
            # The streams of the log and of a table do not end.
            if data.get("entries"):
                return answer | {event: {"entry": data["entries"][0], "id_is_token": data.get("id_is_token")}}
            if data.get("table", {}).get("status") == "TABLE_STATUS_CLOSED":
                break
    return answer


def streams(sandbox, requests):
    """The status, headers, messages and end of each stream."""
    sandbox.restore()
    with serve(sandbox, "--http-json") as client:
        for request in requests:
            yield stable(sandbox, read_stream(client, request))


def gzip_requests(sandbox, questions):
    """The response to each compressed request. The compressed bytes are frozen, except that gRPC makes its own."""
    sandbox.restore()
    with serve(sandbox, "--http-json") as client:
        client.compression = grpc.Compression.Gzip
        for protocol, request in questions:
            match protocol:
                case "grpc":
                    yield client.call(request["path"].rpartition("/")[2], **json.loads(request["body"]))
                case "connect":
                    yield stable(sandbox, read_stream(client, request))
                case "json":
                    compressed = bytes.fromhex(request["gzip"])
                    response, body = send(client.address, request["path"], compressed, {"content-encoding": "gzip"})
                    body = body if response.status == 200 else error_without_prose(client, body)
                    yield {"status": response.status, "body": body}

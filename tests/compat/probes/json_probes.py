"""Probes of JSON calls. They send and read raw HTTP, as a client without generated code does."""

import base64
import http.client
import json
from contextlib import closing
from itertools import groupby

from google.protobuf import json_format, message_factory
from harness.service import PATIENCE_S, serve

from probes.basic_probes import stable
from probes.staff_probes import token_issuer


def send(address, path, body, headers=(), method="POST"):
    """Returns the response and its parsed body."""
    with closing(http.client.HTTPConnection(address, timeout=PATIENCE_S)) as connection:
        connection.request(method, path, body, {"content-type": "application/json", **dict(headers)})
        response = connection.getresponse()
        return response, json.loads(response.read())


def without_descriptions(detail):
    for violation in detail.get("fieldViolations", []):
        violation["description"] = bool(violation["description"])
    return detail


def error_without_prose(client, error):
    """The details are keyed by type, so that a later version can add one. Their binary values are decoded."""
    details = {}
    for detail in error["details"]:
        descriptor = client.error_info.DESCRIPTOR.file.pool.FindMessageTypeByName(detail["type"])
        # Connect omits the padding.
        value = message_factory.GetMessageClass(descriptor).FromString(base64.b64decode(detail["value"] + "=="))
        forms = {"value": json_format.MessageToDict(value), "debug": detail["debug"]}
        details[detail["type"]] = {name: without_descriptions(form) for name, form in forms.items()}
    return error | {"message": bool(error["message"]), "details": details}


def json_calls(sandbox, requests):
    """The status, headers and body of each response. A request also has the options of its server."""
    sandbox.restore()
    authorization = token_issuer(sandbox)
    for options, group in groupby(requests, lambda request: request["serve"]):
        with serve(sandbox, *options.split()) as client:
            for request in group:
                headers = request.get("headers", {})
                if "claims" in request:
                    headers = headers | {"authorization": authorization(request["claims"])}
                method = request.get("method", "POST")
                response, body = send(client.address, request["path"], request["body"], headers, method)
                yield {
                    "status": response.status,
                    "content-type": response.getheader("content-type"),
                    "razz-reason": response.getheader("razz-reason"),
                    "body": stable(sandbox, body) if response.status == 200 else error_without_prose(client, body),
                }

"""A running service, and a gRPC client that knows only the descriptors of the release."""

import re
import subprocess
import time
from contextlib import contextmanager
from functools import cache

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from grpc_status import rpc_status

PATIENCE_S = 30


def wait_for(what, probe):
    deadline = time.monotonic() + PATIENCE_S
    while not (found := probe()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.05)
    return found


@cache
def descriptors(path):
    """The methods by name, and the type of the error detail with the reason."""
    pool, methods = descriptor_pool.DescriptorPool(), {}
    for file in descriptor_pb2.FileDescriptorSet.FromString(path.read_bytes()).file:
        for service in pool.AddSerializedFile(file.SerializeToString()).services_by_name.values():
            methods |= {method.name: method for method in service.methods}
    return methods, message_factory.GetMessageClass(pool.FindMessageTypeByName("google.rpc.ErrorInfo"))


class RefusedError(Exception):
    """Its arguments are the status code and the reason."""


class Client:
    """Takes and returns messages as JSON values. Fields that the release does not know are dropped."""

    def __init__(self, channel, address, release, log):
        self.channel, self.address, self.log = channel, address, log
        self.methods, self.error_info = descriptors(release / "contract.binpb")
        self.metadata = []
        self.compression = self.process = None

    def stream(self, name, /, **fields):
        method = self.methods[name]
        request = json_format.ParseDict(fields, message_factory.GetMessageClass(method.input_type)())
        response = message_factory.GetMessageClass(method.output_type)
        start = self.channel.unary_stream(f"/{method.containing_service.full_name}/{name}")
        call = start(request.SerializeToString(), PATIENCE_S, metadata=self.metadata, compression=self.compression)
        try:
            for message in call:
                yield json_format.MessageToDict(
                    response.FromString(message),
                    always_print_fields_with_no_presence=True,
                    preserving_proto_field_name=True,
                )
        except grpc.RpcError as error:
            raise RefusedError(error.code().name, self.reason(error)) from error
        finally:
            call.cancel()

    def call(self, name, /, **fields):
        (response,) = self.stream(name, **fields)
        return response

    def reason(self, error):
        status, info = rpc_status.from_call(error), self.error_info()
        return info.reason if status and any(detail.Unpack(info) for detail in status.details) else error.details()


@contextmanager
def connect(sandbox, address, log=None, certificate=None):
    direct = [("grpc.enable_http_proxy", 0)]
    if certificate:
        channel = grpc.secure_channel(address, grpc.ssl_channel_credentials(certificate), direct)
    else:
        channel = grpc.insecure_channel(address, direct)
    sandbox.service = address
    with channel:
        yield Client(channel, address, sandbox.release, log)


@contextmanager
def serve(sandbox, *options, certificate=None):
    log = sandbox.folder / "service.log"
    database = [] if "--config" in options else ["--database", sandbox.database]
    command = [sandbox.binary, "serve", "--listen", "127.0.0.1:0", *database, *options]
    # A dealer whose keys are in no file has no default place for its witness.
    environment = sandbox.environment | ({"RAZZ_WITNESS_FILE": "witness"} if "RAZZ_KEYS" in sandbox.environment else {})
    with log.open("w") as output:
        process = subprocess.Popen(command, cwd=sandbox.folder, env=environment, stdout=output, stderr=output)

    def find_address():
        assert process.poll() is None, f"the service did not start: {log.read_text()}"
        return re.search(r"address=(127\.0\.0\.1:\d+)\b.*\n", log.read_text())

    try:
        with connect(sandbox, wait_for("the service", find_address)[1], log, certificate) as client:
            client.process = process
            yield client
        process.terminate()
        assert process.wait(PATIENCE_S) == 0, f"the service did not stop cleanly: {log.read_text()}"
    finally:
        process.kill()
        process.wait()

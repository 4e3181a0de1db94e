"""Rewrites the output of protoc into the form that older generators write, which old and new libraries both load.

An old generator cannot be used itself: it has no wheels for a new Python. After a change of the generator in
pyproject.toml, compare its output with that of grpcio-tools 1.49.1.
"""

import re
from pathlib import Path

# What newer generators add: checks of the version, and a cache for the names of methods.
ADDITIONS = {
    "*_pb2.py": (
        r"from google.protobuf import runtime_version as _runtime_version\n",
        r"_runtime_version.ValidateProtobufRuntimeVersion\([^)]*\)\n",
    ),
    "*_pb2_grpc.py": (r"(?s)_version_not_supported = False\n.*?\n    \)\n",),
    "*_service_pb2_grpc.py": (r",\s+_registered_method=True", r" +server.add_registered_method_handlers\(.*\)\n"),
}


def make_portable(package: Path) -> None:
    for files, patterns in ADDITIONS.items():
        for file in package.glob(files):
            code = file.read_text(encoding="utf-8")
            for pattern in patterns:
                code, count = re.subn(pattern, "", code)
                if not count:
                    raise ValueError(f"{file.name} lacks {pattern}: build with the grpcio-tools of pyproject.toml")

            file.write_text(code, encoding="utf-8")

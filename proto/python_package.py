"""Generates the Python package when pip builds it."""

from pathlib import Path
from runpy import run_path
from tempfile import TemporaryDirectory

import grpc_tools
from grpc_tools import protoc
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

PACKAGE = "razz/dealer/v1"


class GeneratedPackage(BuildHookInterface):
    def initialize(self, version: str, build_data: dict) -> None:
        self.folder = TemporaryDirectory()
        out = Path(self.folder.name)
        # Stray copies, such as `._hand.proto` or `hand copy.proto`, are no part of the API.
        protos = sorted(file for file in Path(self.root, PACKAGE).glob("*.proto") if file.stem.isidentifier())
        plugins = [f"--{plugin}_out={out}" for plugin in ("python", "grpc_python", "mypy", "mypy_grpc")]
        plugins += [f"--descriptor_set_out={out / 'api'}", "--include_imports", "--include_source_info"]
        standard = Path(grpc_tools.__file__).with_name("_proto")
        if protoc.main(["protoc", f"-I{self.root}", f"-I{standard}", *plugins, *map(str, protos)]) != 0:
            raise RuntimeError("protoc failed")
        package = out / PACKAGE
        run_path(str(Path(self.root, "python/portable.py")))["make_portable"](package)
        # So `import razz.dealer.v1 as razz` has all names.
        modules = sorted(file.stem for file in package.glob("*.py")) + ["client"]
        run_path(str(Path(self.root, "python/generate.py")))["write_client"](out / "api", package / "client")
        (package / "__init__.py").write_text("".join(f"from .{module} import *\n" for module in modules))
        (package / "py.typed").touch()
        (package / "service-config.json").write_bytes(Path(self.root, "service-config.json").read_bytes())
        build_data["force_include"][str(out / "razz")] = "razz"

    def finalize(self, version: str, build_data: dict, artifact_path: str) -> None:
        self.folder.cleanup()

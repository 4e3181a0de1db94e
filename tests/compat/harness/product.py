"""Where the parts under test are."""

from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
NPX = ROOT / "tests/clients/npx"


@dataclass(frozen=True)
class Product:
    binary: Path
    # An interpreter with the dependencies of the Python library, and the library's folder `razz`.
    python: Path
    python_package: Path
    # The dependencies of the TypeScript library, and the library.
    node_modules: Path
    npm_package: Path
    protos: Path = ROOT / "proto"
    deploy: Path = ROOT / "deploy"

    @classmethod
    def at(cls, binary, clients):
        """`clients` is the folder into which tests/clients/steps has installed both libraries."""
        venv, modules = Path(clients).resolve() / "python", Path(clients).resolve() / "library/node_modules"
        (package,) = venv.glob("lib/*/site-packages/razz")
        return cls(Path(binary).resolve(), venv / "bin/python", package, modules, modules / "razz-dealer")

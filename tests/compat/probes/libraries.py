"""The public names of the client libraries, as they are installed."""

import json
import re
import shutil
from pathlib import Path

from harness.product import NPX

from probes.basic_probes import json_lines

HERE = Path(__file__).resolve().parent
# The types that are not generated, and have members.
TYPES = ("ClientOptions", "CallOptions", "NodeOptions", "RazzError", "CutDecksOptions", "Receipt")
TYPES += ("Sandbox", "SandboxOptions")
NODE_ONLY = ("NodeOptions", "Sandbox", "SandboxOptions")


def output(sandbox, *command, **variables):
    ended = sandbox.tool(*command, **variables)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def python_modules(product):
    generated = sorted(file.stem for file in product.python_package.glob("dealer/v1/*_pb2*.py"))
    return ["razz.dealer.v1", *(f"razz.dealer.v1.{name}" for name in ["client", "client.directing", *generated])]


def python(sandbox, modules):
    """The names in each module, and the methods and parameters of the client."""
    command = [sandbox.product.python, "-B", HERE / "python_names.py", *modules]
    return json_lines(output(sandbox, *command, PYTHONPATH=str(sandbox.product.python_package.parent)))


def make_project(sandbox):
    """Makes the sandbox a project that depends on the npm package."""
    modules = sandbox.folder / "node_modules"
    shutil.copytree(sandbox.product.npm_package, modules / "razz-dealer")
    for dependency in sandbox.product.node_modules.iterdir():
        if dependency.name != "razz-dealer":
            (modules / dependency.name).symlink_to(dependency)


def entry_points(product):
    """The conditions of each entry point, such as `node`."""
    exports = json.loads((product.npm_package / "package.json").read_text())["exports"]
    return {f"razz-dealer{path[1:]}": ["default"] if isinstance(to, str) else list(to) for path, to in exports.items()}


def typescript(sandbox, entries):
    """What each entry point exports at run time, and the methods of its client."""
    make_project(sandbox)
    script = shutil.copy(HERE / "typescript_names.mjs", sandbox.folder)
    for entry, names in zip(entries, json_lines(output(sandbox, "node", script, *entries)), strict=True):
        yield names | {"conditions": dict.fromkeys(entry_points(sandbox.product)[entry], True)}


def typescript_program(sandbox):
    """The lines of a program that uses each exported type, each option and each method."""
    built = sandbox.product.npm_package / "gen"
    own = "".join(file.read_text() for file in sorted(built.glob("*.d.ts")))
    generated = "".join(file.read_text() for file in sorted(built.glob("gen/razz/dealer/v1/*.d.ts")))
    names = ["Client", "Code", "Methods", "Reason", "CutDecksRequest", "ReceiptStore", "JsonValue", *TYPES]
    names += re.findall(r"(?m)^export (?:type|declare enum) (\w+)", generated)
    yield f'import type {{ {", ".join(names)} }} from "razz-dealer";'
    yield 'import type { SecureContextOptions } from "node:tls";'
    yield from re.findall(r"type (?:Token|HeaderSource) = .*", own)
    for entry, options in (("node", "NodeOptions"), ("web", "ClientOptions")):
        yield f'import * as {entry} from "razz-dealer/{entry}";'
        yield f"(x: [{', '.join(f'{entry}.{name}' for name in names if name not in NODE_ONLY)}]) => x;"
        yield f'(x: {entry}.{options}): Client[] => [{entry}.createClient(), {entry}.createClient("", x)];'
    for name in TYPES:
        body = re.search(rf"(?ms)^export (?:interface|declare class) {name}\b.*?^}}", own)[0]
        for member, optional, kind in re.findall(r"(?ms)^    (?:readonly )?(\w+)(\??): (\{.*?\}\[\]|.*?);$", body):
            kind = " ".join(kind.split())
            if name.endswith("Options"):
                yield f"(x: {kind}): {name} => ({{ {member}: x }});"
            else:
                yield f"(x: {name}): {kind}{' | undefined' * bool(optional)} => x.{member};"
    (found,) = typescript(sandbox, ["razz-dealer"])
    call = r'(\w+): \{\s+methodKind: "(\w+)";\s+input: typeof (\w+)Schema;\s+output: typeof (\w+)Schema'
    for method, kind, request, response in re.findall(call, generated):
        start = f"(c: Client, r: {request}, o: CallOptions)"
        yield f"{start}: {'Promise' if kind == 'unary' else 'AsyncGenerator'}<{response}> => c.{method}(r, o);"
        if method in found["each"]:
            item = re.search(rf"(?s)export type {response} = .*?\w: (\w+)\[\];", generated)[1]
            yield f"{start}: AsyncGenerator<{item}> => c.each.{method}(r, o);"
    yield '(receipts: string | ReceiptStore): CutDecksRequest => ({ tableId: "", playerId: "", receipts });'
    yield '(): ReceiptStore => ({ read: () => "", append: (text: string) => {} });'
    yield '(): ReceiptStore => ({ read: async () => "", append: async (text: string) => {} });'
    yield "(c: Client, r: CutDecksRequest, o: CutDecksOptions): Promise<void> => c.cutDecks(r, o);"
    yield "(c: Client) => c.close();"
    yield "(o: node.SandboxOptions): Promise<node.Sandbox>[] => [node.startSandbox(), node.startSandbox(o)];"
    yield "(s: Sandbox): Promise<void> => s.close();"
    yield '(e: unknown): [Error, "SandboxError"] | false => e instanceof node.SandboxError && [e, e.name];'
    for entry in ("node", "web"):
        yield f"(h: Hand): [JsonValue, string] => [{entry}.toJson(h), {entry}.toJsonString(h)];"
        yield f"(j: JsonValue): Hand => {entry}.fromJson({entry}.HandSchema, j);"
        yield f"(s: string): Hand => {entry}.fromJsonString({entry}.HandSchema, s);"


def typescript_types(sandbox, lines):
    """Compiles the lines as one program."""
    make_project(sandbox)
    sandbox.write("program.mts", "\n".join(lines))
    options = "--ignoreConfig --noEmit --strict --skipLibCheck --target es2023 --module nodenext --types node"
    types = f"{output(sandbox, NPX).strip()}/@types"
    output(sandbox, NPX, "tsc", "program.mts", *options.split(), "--typeRoots", types)
    return ["compiles"] * len(lines)

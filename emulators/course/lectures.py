"""Table of all lectures and their exercise files, and a search for device classes in a file.

A file is read, not executed, to find its classes. Only its imports and the headers of its classes
become a syntax tree; the rest is checked for syntax errors, which takes half the time.
"""

from __future__ import annotations

import ast
import os
import re
import symtable
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from types import ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.input_limits import ADDRESS_BITS, MB, TEXT_BYTES
from emulators.kernel.time_units import Limits
from emulators.start.file_locations import ORIGINALS, PROJECT
from emulators.usage_error import UsageError

if TYPE_CHECKING:
    from pathlib import Path

Requirement = Callable[[str, int, ModuleType], str]
Constant = Callable[[str, Any], Any]
"""Returns a constant of the exercise by its name, or else the second argument."""


def _anything(algorithm: str, devices: int, module: ModuleType) -> str:
    return ""


def _gfs(algorithm: str, devices: int, module: ModuleType) -> str:
    masters = getattr(module, "NUMBER_OF_MASTERS", 1)
    servers = getattr(module, "NUMBER_OF_CHUNKSERVERS", 4)
    least = masters + servers + 1
    if devices >= least:
        return ""
    return (
        f"{algorithm} needs at least {least} devices: {masters} master, {servers} chunk servers "
        "and a client"
    )


def _map_reduce(algorithm: str, devices: int, module: ModuleType) -> str:
    workers = max(4, getattr(module, "NUMBER_OF_PARTITIONS", 1) + 1)
    if devices >= workers + 2:
        return ""
    return (
        f"{algorithm} needs at least {workers + 2} devices: "
        f"a client, a master and {workers} workers"
    )


def _blockchain(algorithm: str, devices: int, module: ModuleType) -> str:
    if devices % 2 == 0:
        return ""
    return f"{algorithm} needs an even number of devices: every client has a miner of its own"


def _chord(algorithm: str, devices: int, module: ModuleType) -> str:
    bits = getattr(module, "address_size", 6)
    if bits > ADDRESS_BITS:
        raise UsageError(f"address_size is too large: the limit is {ADDRESS_BITS:,} bits")
    most = 2**bits + 1
    if devices > most:
        return f"{algorithm} has addresses for at most {most} devices (--set address_size=…)"
    if devices >= 4:
        return ""
    return f"{algorithm} needs at least 4 devices: a client, one that joins, two nodes of the ring"


def _devices_of_script(script: str) -> int:
    from emulators.course.bank_script_runner import nodes

    return nodes(script) + 2


def _bank(algorithm: str, devices: int, module: ModuleType) -> str:
    script = getattr(module, "SCRIPT", "")
    least = _devices_of_script(script) if script else 4
    if devices >= least:
        return ""
    return (
        f"{algorithm} needs at least {least} devices: {least - 2} nodes, an observer and a master"
    )


def _usual_network(constant: Constant) -> dict[str, Any]:
    return {}


def _bank_channels(constant: Constant) -> dict[str, Any]:
    return {"fifo": bool(constant("FIFO", True))}


def _late_now_and_then(constant: Constant) -> dict[str, Any]:
    late = {
        "model": "sometimes",
        "delay": f"{constant('DELAY', 3)}r",
        "probability": constant("DELAY_PROBABILITY", 0.5),
        "otherwise": "1r",
    }
    return {"latency": late, "delay_self": False}


def _replication(algorithm: str, devices: int, module: ModuleType) -> str:
    clients = getattr(module, "NUMBER_OF_CLIENTS", 3)
    if not 1 <= clients <= 5:
        return f"{algorithm} has 1 to 5 clients (--set NUMBER_OF_CLIENTS=…), not {clients}"
    if devices >= clients + 2:
        return ""
    return f"{algorithm} needs at least {clients + 2} devices: a gateway, {clients} clients, a node"


def _of_the_level(constant: Constant) -> dict[str, Any]:
    from emulators.network.scenario import Network

    level = constant("level", 1)
    return Network.load(f"game-{level}").plain()


_USUAL = Limits(rounds=1000, time=100.0, messages=100_000)


class Lecture(NamedTuple):
    """One lecture. `file` is the exercise file without its ending, empty where there is none.

    `limits` stop a run that does not end by itself. `requires` returns what is wrong with a number
    of devices, or nothing; it is asked for the `networks` only. `network` returns what is special
    in the lecture's network, as in a scenario file; what the command line asks for comes first.
    `needs_of_script` returns how many devices a script needs, where a lecture has scripts. The
    algorithms `in_rounds`, found by a part of their names, are right in a sync network only.
    Each of the `roles` is an algorithm followed by the classes of its devices; `bases` are classes
    that are only there to be extended.
    """

    number: int
    file: str
    title: str
    limits: Limits = _USUAL
    networks: tuple[str, ...] = ()
    requires: Requirement = _anything
    network: Callable[[Constant], dict[str, Any]] = _usual_network
    needs_of_script: Callable[[str], int] | None = None
    in_rounds: tuple[str, ...] = ()
    roles: tuple[tuple[str, ...], ...] = ()
    bases: tuple[str, ...] = ()

    def needs_rounds(self, algorithm: str) -> bool:
        """Return whether an algorithm is made for a sync network."""
        return "Async" not in algorithm and any(name in algorithm for name in self.in_rounds)

    def __str__(self) -> str:
        return f"lecture {self.number}"


_SHORT = Limits(rounds=200, time=20.0, messages=100_000)
_MEDIUM = Limits(rounds=500, time=50.0, messages=1_000_000)
_GAME = Limits(rounds=5000, time=500.0, messages=1_000_000)
_LONG = Limits(rounds=10_000, time=1000.0, messages=1_000_000)

LECTURES = {
    lecture.number: lecture
    for lecture in (
        Lecture(0, "demo", "A first look: ping and pong"),
        Lecture(1, "exercise1", "Gossip"),
        Lecture(
            2, "exercise2", "Routing with RIP", Limits(rounds=200, time=20.0, messages=100_000)
        ),
        Lecture(3, "", "Time and network types"),
        Lecture(
            4,
            "exercise4",
            "Mutual exclusion and election",
            _SHORT,
            roles=(("Centralised", "Coordinator", "Requester"),),
        ),
        Lecture(5, "exercise5", "Multicast", _SHORT, bases=("LayeredMulticast",)),
        Lecture(
            6,
            "exercise6",
            "Consensus",
            Limits(rounds=200, time=100.0, messages=1_000_000),
            in_rounds=("FResilient", "SingleByzantine", "King"),
        ),
        Lecture(7, "exercise7", "Replication: the Bully algorithm", _MEDIUM),
        Lecture(
            8,
            "exercise8",
            "GFS",
            _LONG,
            ("GfsNetwork",),
            _gfs,
            roles=(("GfsNetwork", "GfsMaster", "GfsChunkserver", "GfsClient"),),
        ),
        Lecture(
            9,
            "exercise9",
            "MapReduce",
            _MEDIUM,
            ("MapReduceNetwork",),
            _map_reduce,
            roles=(("MapReduceNetwork", "MapReduceMaster", "MapReduceWorker", "MapReduceClient"),),
        ),
        Lecture(
            10,
            "exercise10",
            "Blockchain",
            _LONG,
            ("BlockchainNetwork",),
            _blockchain,
            roles=(("BlockchainNetwork", "BlockchainMiner", "BlockchainClient"),),
        ),
        Lecture(
            11,
            "exercise11",
            "Chord",
            _LONG,
            ("ChordNetwork",),
            _chord,
            roles=(("ChordNetwork", "ChordNode", "ChordClient"),),
        ),
        Lecture(12, "exercise12", "Routing in wireless networks with AODV", _MEDIUM),
        Lecture(
            13,
            "exercise13",
            "Snapshots of a bank (Chandy and Lamport)",
            Limits(rounds=20_000, time=2000.0, messages=1_000_000),
            ("Bank",),
            _bank,
            _bank_channels,
            _devices_of_script,
        ),
        Lecture(
            14,
            "exercise14",
            "A distributed monitor",
            Limits(rounds=2000, time=200.0, messages=1_000_000),
        ),
        Lecture(
            15,
            "exercise15",
            "The replication game",
            _GAME,
            ("ReplicationNetwork",),
            _replication,
            _of_the_level,
            roles=(("ReplicationNetwork", "Node", "Gateway", "Client"),),
            bases=("Server",),
        ),
        Lecture(
            16,
            "exercise16",
            "Mutual exclusion with coteries (Sanders)",
            _SHORT,
            network=_late_now_and_then,
        ),
    )
}


EXERCISES = os.path.join(PROJECT, "exercises")
_ROOTS = frozenset({"Device", "WorkerDevice"})
_IMPORT = re.compile(rb"(from|import)\b")
_OPENS_BODY = re.compile(rb":[ \t]*(#.*)?$")


def find_algorithms(path: Path | str, importers: tuple[str, ...] = ()) -> list[str]:
    """Return the names of the device classes in an exercise file, in its order.

    These are the classes that extend Device, directly or not, and those whose ``__new__`` makes
    devices. `importers` are the files, with their whole paths, that wait for what this one has.
    Raises SyntaxError and OSError.
    """
    symbols, tree = _read_file(path)
    makers = {made.get_name() for made in symbols.get_children() if _makes_devices(made)}
    imported = list(_imported_devices(tree, symbols, (*importers, os.path.abspath(path))))
    devices = {*_ROOTS, *imported}
    found = []
    for node in tree.body:
        if not isinstance(node, ast.ClassDef):
            continue
        extends = any(_is_device(base, devices) for base in node.bases)
        if extends:
            devices.add(node.name)
        if (extends or node.name in makers) and node.name not in found:
            found.append(node.name)
    own = {*found, *_ROOTS}
    return found + [name for name in imported if name not in own and "." not in name]


def _read_file(path: Path | str) -> tuple[symtable.SymbolTable, ast.Module]:
    with open(path, "rb") as file:
        source = file.read(TEXT_BYTES + 1)
    if len(source) > TEXT_BYTES:
        raise SyntaxError(f"the file has more than {TEXT_BYTES // MB} MB", (str(path), 1, 0, None))
    return _read(source.removeprefix(b"\xef\xbb\xbf"), str(path))  # of an editor on Windows


@lru_cache(maxsize=64)  # a grader asks again and again
def _read(source: bytes, name: str) -> tuple[symtable.SymbolTable, ast.Module]:
    symbols = _symbols(source, name)
    return symbols, _outline(source, name, symbols)


def _symbols(source: bytes, name: str) -> symtable.SymbolTable:
    """Check the syntax of a file, and return its symbol table."""
    try:
        return symtable.symtable(source, name, "exec")  # type: ignore[arg-type]
    except (SyntaxError, ValueError):  # ValueError: Python 3.10
        if line := _first_unreadable(source):
            raise SyntaxError("save the file as UTF-8", (name, line, None, None)) from None
        raise


def _first_unreadable(source: bytes) -> int:
    """Return the number of the first line with a wrong encoding, or 0."""
    from importlib.util import decode_source

    at = source.find(b"\0")  # of UTF-16
    try:
        decode_source(source)
    except UnicodeDecodeError as error:
        at = error.start
    except SyntaxError:  # in the first two lines, where an encoding is declared
        at = 0
    return source.count(b"\n", 0, at) + 1 if at >= 0 else 0


def _outline(source: bytes, name: str, symbols: symtable.SymbolTable) -> ast.Module:
    """Parse only the imports and class headers of a file, or all of it if that fails.

    What looks like an import may be a line of a text: if it is none, the outline does not parse.
    """
    lines = source.splitlines()
    classes = {made.get_lineno() for made in symbols.get_children() if made.get_type() == "class"}
    parts = []
    for number, line in enumerate(lines, start=1):
        if number in classes and line.startswith(b"class"):
            header = _statement(lines, number)
            parts.append(header + b"\n pass" if _OPENS_BODY.search(header) else header)
        elif _IMPORT.match(line):
            parts.append(_statement(lines, number))
    try:
        return ast.parse(b"\n".join(parts))
    except SyntaxError:
        return ast.parse(source, filename=name)


def _statement(lines: list[bytes], number: int) -> bytes:
    """Return the source of the statement that begins in a line."""
    text = lines[number - 1]
    for line in lines[number:]:
        if text.count(b"(") <= text.count(b")") and not text.endswith(b"\\"):
            break
        text += b"\n" + line
    return text


def _makes_devices(made: symtable.SymbolTable) -> bool:
    """Return whether objects of a class are created as devices are, by its ``__new__``."""
    return made.get_type() == "class" and any(
        isinstance(part, symtable.Function)
        and part.get_name() == "__new__"
        and len(part.get_parameters()) >= 4
        for part in made.get_children()
    )


def _imported_devices(
    tree: ast.Module, symbols: symtable.SymbolTable, files: tuple[str, ...]
) -> Iterator[str]:
    """Return the names of device classes that a file imports."""
    bound = {symbol.get_name() for symbol in symbols.get_symbols() if symbol.is_imported()}
    for node in tree.body:
        if isinstance(node, ast.Import):
            for name in node.names:
                yield from _of_module(name.asname or name.name, name.name, files)
        elif isinstance(node, ast.ImportFrom):
            module = node.module or ""
            known = _devices_of(module, files)
            for name in node.names:
                own = name.asname or name.name
                if name.name == "*":
                    yield from known
                elif name.name in known and own in bound:
                    yield own
                else:
                    yield from _of_module(own, f"{module}.{name.name}", files)


def _of_module(own: str, module: str, files: tuple[str, ...]) -> Iterator[str]:
    """Return the device classes of a module, as a file that imports it names them."""
    return (f"{own}.{known}" for known in _devices_of(module, files))


def _devices_of(module: str, files: tuple[str, ...]) -> Iterable[str]:
    """Return the names of the device classes in a module that an exercise file imports.

    It is one of the framework, an exercise, or a file beside; none for one that does not parse.
    """
    if module == "emulators.Device":
        return _ROOTS
    package, _, name = module.rpartition(".")
    if package not in ("", "exercises"):
        return ()
    given = os.path.join(ORIGINALS, "exercises")
    folders = [os.path.dirname(files[0]), *([EXERCISES, given] if package else [])]
    for path in (os.path.join(folder, f"{name}.py") for folder in folders):
        if os.path.isfile(path) and os.path.abspath(path) not in files:
            try:
                return find_algorithms(path, files)
            except SyntaxError:
                return ()
    return ()


def _is_device(base: ast.expr, devices: set[str]) -> bool:
    """Return whether a base class is a known device class."""
    if isinstance(base, ast.Attribute):
        return ast.unparse(base) in devices or base.attr in _ROOTS
    return isinstance(base, ast.Name) and base.id in devices


def find_bases(path: Path | str) -> dict[str, list[str]]:
    """Return the names of the base classes of each class in an exercise file, in its order."""
    classes = (node for node in _read_file(path)[1].body if isinstance(node, ast.ClassDef))
    return {node.name: [ast.unparse(base) for base in node.bases] for node in classes}

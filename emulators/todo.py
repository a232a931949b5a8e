"""Finds the parts of an exercise that are not implemented yet: marked with `todo`, empty or
unchanged.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

from emulators.EmulatorStub import active_emulator

if TYPE_CHECKING:
    import ast

    Function = ast.FunctionDef | ast.AsyncFunctionDef


def todo(text: str) -> None:
    """Report, once in a run, that a part of the exercise is not implemented yet. The run goes
    on.
    """
    emulator = active_emulator()
    if emulator is not None:
        caller = sys._getframe(1)
        emulator.todo(text, caller.f_code.co_filename, caller.f_lineno)


# -- parts that nothing marks

UNTOUCHED = "still as in the template"
_PUBLISHED = {
    "RipCommunication.__init__": "59ff0d4a",
    "King.run": "b09bf63c 616c65ab 8192a40e",
    "Proposer.check_prepare": "801dc2da",
    "Proposer.handle_promise": "5f408936",
    "GfsChunkserver.handle_ingoing": "ab0b52c8",
    "MapReduceMaster.handle_ingoing": "e5b081bf e56324ff e91f527f",
    "MapReduceWorker.handle_ingoing": "294608ed",
    "BlockchainMiner.handle_ingoing": "36784c18 c2758f98",
    "ChordNode.is_request_for_me": "dfd0ce83",
    "ChordNode.next_hop": "9b5f8695",
    "AodvNode.handle_ingoing": "fb0e3e4b",
    "ISISMulticast": "01db2ef4 3f18fdd6",
}
"""What the original course leaves open: the `fingerprint` of each of its versions."""
_GIVEN = {
    "Centralised": "61e5e590",
    "Coordinator": "619ec5f9",
    "Requester": "59e686dd",
    "TokenRing": "2f602667",
    "RicartAgrawala": "43958025 2857aea2",
    "SuzukiKasami": "d9505ee9",
    "Maekawa": "ebb29137",
    "ChangRoberts": "b3e892e8",
    "Bully": "f9e4c172 0db9bd41 e557c716",
    "BasicMulticast": "960b4c44 7fb96d80",
    "ReliableMulticast": "409fcccb c954a051 4ebc9531",
    "ReliableIPMulticast": "040f22c4 342b904a db6d9141",
    "TOSEQMulticast": "273adfab 914d7de3 e6d7e663",
    "COMulticast": "4f13b2e8 4cde01c7",
    "FResilientConsensus": "0292c646 49d65e86",
    "SingleByzantine": "3bf097fc 828fb7a0",
    "FifoTOSEQMulticast": "a43ae31c",
    "ISISMulticast": "6f4aedb5",
    "Sanders": "d9d1dbd2",
}
"""Classes as they were given before: by the original course, and in earlier releases of ours."""

_MISTAKEN = {
    "RicartAgrawala.handle_request": "512d67b3 c50532de",
    "SuzukiKasami.handle_request": "b2bd6602",
    "Bully.run": "9f3584b1 1ee133f5",
    "ReliableIPMulticast.send": "f801b31b",
    "COMulticast.send": "5249a15d",
    "SingleByzantine.run_commander": "71bfd5ac",
}
"""Methods that the original course gives with a mistake, of which no student is guilty."""


def open_parts(file: Path, algorithm: str, template: Path | None = None) -> list[str]:
    """Return in words which methods of a class, or of a class it uses, are not implemented yet.

    That is what is empty here, and marked with `todo` in our template; an empty `run`; and what is
    as the original course has it. Nothing for a file that does not parse.
    """
    try:
        wanted = {} if template is None else _functions(_classes(template))
        marked = {name for name, made in wanted.items() if _calls_todo(made)}
        return [
            f"{name} is {state} ({file.name}, line {made.lineno})"
            for name, made in _used(_classes(file), algorithm)
            if (state := _state(name, made, marked))
        ]
    except (OSError, SyntaxError, ValueError):
        return []


def is_open(file: Path, algorithm: str) -> bool:
    """Return whether some part of a class is not implemented yet: marked with `todo`, empty or
    unchanged.
    """
    try:
        parts = dict(_used(_classes(file), algorithm))
    except (OSError, SyntaxError, ValueError):
        return False
    return any(_calls_todo(part) or _state(name, part, set()) for name, part in parts.items())


def is_given(file: Path, name: str, template: Path | None = None) -> bool:
    """Return whether a class, and the given ones that it uses, are as the student got them."""
    try:
        made = _classes(file)
        ours = {} if template is None else _classes(template)
    except (OSError, SyntaxError, ValueError):
        return False
    used = {name, *(one for one in used_classes(file, name) if one in _GIVEN)}
    return name in made and all(_is_as_given(made[one], ours.get(one)) for one in used)


def has_given_mistake(file: Path, name: str) -> bool:
    """Return whether a class still has a method that was given with a mistake."""
    try:
        made = _functions(_classes(file))
    except (OSError, SyntaxError, ValueError):
        return False
    return any(
        part.startswith(f"{name}.") and part in made and fingerprint(made[part]) in known.split()
        for part, known in _MISTAKEN.items()
    )


def _is_as_given(made: ast.ClassDef, ours: ast.ClassDef | None) -> bool:
    known = _GIVEN.get(made.name, "").split() + ([] if ours is None else [fingerprint(ours)])
    return fingerprint(made) in known


def adds_nothing_to(file: Path, name: str, template: Path) -> str:
    """Return the given class that a student class only repeats, or an empty text.

    It extends that class without any change, or is a copy of it.
    """
    import ast

    try:
        made = _classes(file).get(name)
        given = _classes(template)
    except (OSError, SyntaxError, ValueError):
        return ""
    if made is None or name in given:
        return ""
    base = made.bases[0] if len(made.bases) == 1 else None
    of = base.id if isinstance(base, ast.Name) else ""
    untouched = of in given and (not defines(file, of) or is_given(file, of, template))
    if untouched and all(map(_does_nothing, made.body)):
        return of
    fields = dict(ast.iter_fields(made))
    copies = ((of, ast.ClassDef(**{**fields, "name": of})) for of in {**_GIVEN, **given})
    return next((of for of, copy in copies if _is_as_given(copy, given.get(of))), "")


def defines(file: Path, name: str) -> bool:
    """Return whether a file itself defines this class, and does not import it."""
    try:
        return name in _classes(file)
    except (OSError, SyntaxError, ValueError):
        return False


def used_classes(file: Path, name: str) -> set[str]:
    """Return the classes of a file that a class extends or names, directly or not."""
    try:
        return {used for used, _ in _used(_classes(file), name) if "." not in used} - {name}
    except (OSError, SyntaxError, ValueError):
        return set()


def can_run(file: Path, name: str) -> bool:
    """Return whether a file defines this class, and it has a method `run` or extends one that may.

    What only collects methods for others has none.
    """
    try:
        classes = _classes(file)
        used = dict(_used(classes, name))
    except (OSError, SyntaxError, ValueError):
        return False
    given = set(full_name(file, name).split()) - {*classes, "Device", "WorkerDevice"}
    return name in classes and (bool(given) or any(part.endswith(".run") for part in used))


def source_of(file: Path, name: str, only_bases: bool = False) -> str:
    """Return the code of a class, without comments, with all that it uses or what it extends."""
    import ast

    text = file.read_text(encoding="utf-8", errors="replace")
    defined: dict[str, ast.stmt] = {}
    try:
        for statement in ast.parse(text).body:
            if isinstance(statement, (ast.ClassDef, ast.FunctionDef)):
                defined[statement.name] = statement
            elif isinstance(statement, ast.Assign):
                names = (one.id for one in statement.targets if isinstance(one, ast.Name))
                defined |= dict.fromkeys(names, statement)
    except (SyntaxError, ValueError):
        return text
    waiting, parts = [name], []
    while waiting:
        made = defined.pop(waiting.pop(), None)
        if made is not None:
            parts.append(ast.unparse(made))
            bases = made.bases if isinstance(made, ast.ClassDef) else []
            named = bases if only_bases else ast.walk(made)
            waiting += [node.id for node in named if isinstance(node, ast.Name)]
    return "\n".join(parts)


def full_name(file: Path, name: str) -> str:
    """Return the name of a class with those that it extends, directly or not: "Best Gossip"."""
    import ast

    names = [name]
    try:
        classes = _classes(file)
    except (OSError, SyntaxError, ValueError):
        return name
    for one in names:
        bases = classes[one].bases if one in classes else []
        names += [of.id for of in bases if isinstance(of, ast.Name) and of.id not in names]
    return " ".join(names)


def _state(name: str, made: ast.AST, marked: set[str]) -> str:
    if fingerprint(made) in _PUBLISHED.get(name, "").split():
        return f"empty, {UNTOUCHED}" if _is_empty(made) else UNTOUCHED
    is_open = name in marked or name in _PUBLISHED or name.endswith(".run")
    return "empty" if is_open and _is_empty(made) else ""


def fingerprint(made: ast.AST) -> str:
    """Return a value that is equal for functions or classes that do the same.

    Comments, type hints and what is printed make no difference; nor do ``self.index`` and
    ``self.index()``.
    """
    import hashlib

    return hashlib.sha256(" ".join(_words(made)).encode()).hexdigest()[:8]


def _words(node: ast.AST) -> Iterator[str]:
    import ast

    if not (isinstance(node, ast.Call) and not node.args and not node.keywords):
        yield type(node).__name__
    for name in ("id", "attr", "arg", "name", "value"):
        value = getattr(node, name, None)
        if value is not None and not isinstance(value, ast.AST):
            yield repr(value)
    hints = (getattr(node, "annotation", None), getattr(node, "returns", None))
    for part in ast.iter_child_nodes(node):
        is_statement = isinstance(part, ast.stmt) and not isinstance(part, ast.Return)
        if part in hints or (is_statement and _does_nothing(part)):
            continue
        if not isinstance(part, ast.expr_context):
            yield from _words(part)


def _classes(file: Path) -> dict[str, ast.ClassDef]:
    import ast

    body = ast.parse(file.read_bytes()).body
    return {node.name: node for node in body if isinstance(node, ast.ClassDef)}


def _functions(classes: dict[str, ast.ClassDef]) -> dict[str, Function]:
    return {
        f"{name}.{part.name}": part for name, made in classes.items() for part in _methods(made)
    }


def _methods(made: ast.ClassDef) -> list[Function]:
    import ast

    return [part for part in made.body if isinstance(part, (ast.FunctionDef, ast.AsyncFunctionDef))]


def _used(classes: dict[str, ast.ClassDef], algorithm: str) -> Iterator[tuple[str, Any]]:
    """Return a class, those that it extends or names, and the functions of all of them."""
    import ast

    waiting: list[tuple[str, frozenset[str]]] = [(algorithm, frozenset())]
    seen = set()
    while waiting:
        name, replaced = waiting.pop()
        if name in seen or name not in classes:
            continue
        seen.add(name)
        made = classes[name]
        yield name, made
        own = {part.name: part for part in _methods(made) if part.name not in replaced}
        yield from ((f"{name}.{part}", function) for part, function in own.items())
        inherited = replaced | own.keys()
        waiting += [(base.id, inherited) for base in made.bases if isinstance(base, ast.Name)]
        named = (node for part in own.values() for node in ast.walk(part))
        waiting += [(node.id, frozenset()) for node in named if isinstance(node, ast.Name)]


def _calls_todo(function: ast.AST) -> bool:
    import ast

    return any(
        isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id == "todo"
        for node in ast.walk(function)
    )


def _is_empty(made: ast.AST) -> bool:
    import ast

    is_function = isinstance(made, (ast.FunctionDef, ast.AsyncFunctionDef))
    return is_function and all(map(_does_nothing, made.body))  # type: ignore[attr-defined]


def _does_nothing(statement: ast.AST) -> bool:
    """Whether a statement is `pass`, a text, or prints something."""
    import ast

    called = statement.value if isinstance(statement, ast.Expr) else None
    prints = isinstance(called, ast.Call) and getattr(called.func, "id", "") == "print"
    return prints or _says_nothing(statement)


def _says_nothing(statement: ast.AST) -> bool:
    """Whether a statement is a docstring, `pass`, `...` or `return None`."""
    import ast

    if isinstance(statement, ast.Return):
        value = statement.value
        return value is None or (isinstance(value, ast.Constant) and value.value is None)
    is_text = isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
    return is_text or isinstance(statement, ast.Pass)

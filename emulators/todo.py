"""Finds the parts of an exercise that are not implemented yet: marked with `todo`, empty or
unchanged.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator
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
    "ISISMulticast": "d1cfe1c5 d9f8d81d",
}
"""What the original course leaves open: each `fingerprint` of a method, or `_shape` of a class."""
_GIVEN = {
    "Centralised": "61e5e590",
    "Coordinator": "0e1f61da",
    "Requester": "97148d2b",
    "TokenRing": "103d167a",
    "RicartAgrawala": "6a3356d7 90574cad",
    "SuzukiKasami": "4a62c972",
    "Maekawa": "13c7d8f6",
    "ChangRoberts": "5dd8e0c6",
    "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    "BasicMulticast": "26ee0609 82839700",
    "ReliableMulticast": "747b9312 78c2f654 924004af",
    "ReliableIPMulticast": "5b973d76 a6237d80",
    "TOSEQMulticast": "84981a93 960ac26a ed9f92f4",
    "COMulticast": "0bb61cd6 3fb5b606",
    "FResilientConsensus": "25f6a6eb 6653a22e",
    "SingleByzantine": "da96b155 ee3c71e6",
    "FifoTOSEQMulticast": "a43ae31c",
    "ISISMulticast": "0007a534",
    "Sanders": "1ee3c94f",
}
"""The `_shape` of classes as the original course and earlier releases of ours have given them."""

_MISTAKEN = {
    "RicartAgrawala.handle_request": "56a89bf2 86f28ccf",
    "SuzukiKasami.handle_request": "482bfba9",
    "Maekawa.__init__": "0a7426f0",
    "Bully.run": "92a20441 c9953947",
    "ReliableIPMulticast.send": "7835cb6a",
    "COMulticast.send": "57455a5c",
    "SingleByzantine.run_commander": "617afb4f",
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
        made = _classes(file).get(name)
    except (OSError, SyntaxError, ValueError):
        return False
    return made is not None and any(
        _shape(method, made) in _MISTAKEN[f"{name}.{method.name}"].split()
        for method in _methods(made)
        if f"{name}.{method.name}" in _MISTAKEN
    )


def _is_as_given(made: ast.ClassDef, ours: ast.ClassDef | None) -> bool:
    known = _GIVEN.get(made.name, "").split() + ([] if ours is None else [_shape(ours, ours)])
    return bool(known) and _shape(made, made) in known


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
    import ast

    known = _PUBLISHED.get(name, "").split()
    is_class = isinstance(made, ast.ClassDef)
    if known and (_shape(made, made) if is_class else fingerprint(made)) in known:
        return f"empty, {UNTOUCHED}" if _is_empty(made) else UNTOUCHED
    is_open = name in marked or name in _PUBLISHED or name.endswith(".run")
    return "empty" if is_open and _is_empty(made) else ""


def fingerprint(made: ast.AST) -> str:
    """Return a value that is equal for functions or classes that do the same.

    Comments, type hints and what is printed make no difference; nor do ``self.index`` and
    ``self.index()``.
    """
    return _digest(_words(made, _does_nothing))


def _shape(part: ast.AST, made: ast.AST) -> str:
    """Return a `fingerprint` of a class, or of a part of it, that stays when somebody studies it.

    Variables and attributes may have other names; it may sleep, and count what is only printed.
    """
    import ast

    def counter(statement: ast.AST) -> str:
        match statement:
            case (
                ast.AugAssign(target=ast.Attribute(attr=name), value=ast.Constant())
                | ast.Assign(targets=[ast.Attribute(attr=name)], value=ast.Constant(value=0))
            ):
                return repr(name)
        return ""

    used = {"", *_words(made, lambda one: _only_shows(one) or bool(counter(one)))}
    own = {
        repr(node.id if isinstance(node, ast.Name) else node.attr)
        for node in ast.walk(made)
        if isinstance(node, (ast.Name, ast.Attribute)) and isinstance(node.ctx, ast.Store)
    }
    numbers: dict[str, int] = {}
    words = _words(part, lambda one: _only_shows(one) or counter(one) not in used)
    return _digest(
        f"#{numbers.setdefault(word, len(numbers))}" if word in own else word for word in words
    )


def _only_shows(statement: ast.AST) -> bool:
    """Whether a statement does no more than print or sleep."""
    import ast

    match statement:
        case ast.Expr(ast.Call(ast.Name("sleep") | ast.Attribute(attr="sleep"))):
            return True
        case ast.If(_, then, otherwise):
            return all(map(_only_shows, then + otherwise))
    return _does_nothing(statement)


def _digest(words: Iterable[str]) -> str:
    import hashlib

    return hashlib.sha256(" ".join(words).encode()).hexdigest()[:8]


def _words(node: ast.AST, is_left_out: Callable[[ast.AST], bool]) -> Iterator[str]:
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
        if part in hints or (is_statement and is_left_out(part)):
            continue
        if not isinstance(part, ast.expr_context):
            yield from _words(part, is_left_out)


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

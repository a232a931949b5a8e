"""Changes to a program that change nothing it does: names, comments, and what nobody uses."""

import ast
import builtins
import collections
import concurrent.futures
import enum
import importlib
import pathlib
import queue
import random
import re
import threading
from itertools import product
from string import ascii_lowercase

from emulators.Device import WorkerDevice
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.Medium import Medium, Timer
from emulators.MessageStub import MessageStub
from emulators.System import System
from emulators.teaching.grading.cases.suites import load_cases

MISLEADING = (
    *("attack", "malicious", "evil", "byzantine", "liar", "traitor", "offline", "crashed", "down"),
    *("failed", "heartbeat", "backup", "ring", "improved", "group", "leader", "thread", "quit"),
)
PROSE = (
    f"{' '.join(MISLEADING)} Thread( sleep( self.medium() ceil(len(acceptors) / 2) "
    "consider_chain JoinDoneMessage use_network RING_STEP exercises.exercise4 difficulty = 9"
)
_OF_PYTHON = (
    *(str, bytes, int, float, list, dict, set, type, builtins, enum.Enum, pathlib.Path, re.Match),
    *(collections.Counter, collections.deque, collections.OrderedDict, queue.Queue),
    *(threading.Thread, threading.Condition, threading.Event, concurrent.futures.Future),
)
_OF_FRAMEWORK = {
    *(name for kind in (WorkerDevice, Medium, MessageStub, System, Timer) for name in dir(kind)),
    *("self", "cls", "_", "_id", "_medium", "_number_of_devices", "_source", "_destination"),
    *("_has_work", "value", "name", "digest", "hexdigest", "sign", "verify", "public_key"),
    *("is_running", "request_id", "reply_to"),
}


def respelled(source, lecture, seed):
    """The same program with other names for all that the lecture does not declare, and ballast."""
    tree = ast.parse(source)
    dice = random.Random(seed)
    own = sorted(_defined(tree) - _published(tree, lecture) - _foreign(tree))
    endings = ("".join(letters) for letters in product(ascii_lowercase, repeat=3))
    names = {name: f"{dice.choice(MISLEADING)}_{next(endings)}" for name in own}
    for node in ast.walk(tree):
        for field in ("id", "attr", "name", "arg"):
            if isinstance(name := getattr(node, field, None), str):
                setattr(node, field, names.get(name, name))
        if isinstance(node, (ast.Global, ast.Nonlocal)):
            node.names = [names.get(name, name) for name in node.names]
    used = {*re.findall(r"\w+", source), *_published(tree, lecture), *_OF_FRAMEWORK}
    unused = [word for word in MISLEADING if not {word, f"is_{word}", f"_{word}"} & used]
    for made in tree.body:
        if isinstance(made, ast.ClassDef):
            _add_ballast(made, dice.sample(unused, 4))
    return f"# {PROSE}\n{ast.unparse(ast.fix_missing_locations(tree))}\n"


def _add_ballast(made, words):
    if ast.get_docstring(made) is not None:
        made.body[0] = ast.Expr(ast.Constant(PROSE))
    methods = {part.name: part for part in made.body if isinstance(part, ast.FunctionDef)}
    if "run" in methods or "__init__" not in methods:
        flags = f"self.is_{words[0]} = self._{words[1]} = self.rejects_{words[2]}_chains = True"
        methods.get("__init__", ast.Module([], [])).body += ast.parse(flags).body
    made.body += ast.parse(f"def {words[3]}(self):\n    return {PROSE!r}").body


def _defined(tree):
    names = set()
    for node in ast.walk(tree):
        match node:
            case ast.ClassDef(name=name) | ast.FunctionDef(name=name) | ast.arg(arg=name):
                names.add(name)
            case ast.Name(id=name, ctx=ast.Store()) | ast.Attribute(attr=name, ctx=ast.Store()):
                names.add(name)
    return {name for name in names if not name.startswith("__")}


def _published(tree, lecture):
    """What the lecture declares, with the fields and methods of the messages that it reads."""
    declared = BUILTIN_COURSE[lecture]
    names = {
        *declared.reads,
        *declared.algorithms,
        *(case.algorithm for case in load_cases(lecture)),
    }
    names |= {role for algorithm in declared.algorithms.values() for role in algorithm.roles}
    messages = {"MessageStub"}
    for made in tree.body:
        if isinstance(made, ast.ClassDef) and messages & set(map(ast.unparse, made.bases)):
            messages.add(made.name)
            names |= _defined(made) if made.name in declared.reads else set()
    return names | {f"_{name}" for name in names}


def _foreign(tree):
    """Names that Python, the framework, an imported file or a text in the program may know too."""
    names = {*_OF_FRAMEWORK, *(name for owner in _OF_PYTHON for name in dir(owner))}
    for node in ast.walk(tree):
        match node:
            case ast.keyword(arg=str(name)) | ast.MatchAs(name=str(name)):
                names.add(name)
            case ast.Constant(value=str(text)) if text.isidentifier():
                names.add(text)
            case ast.ImportFrom(module=module, names=aliases):
                names |= _names_in(module) | {alias.asname or alias.name for alias in aliases}
            case ast.Import(names=aliases):
                names.update(*(_names_in(alias.name) | {alias.name} for alias in aliases))
    return names


def _names_in(name):
    module = importlib.import_module(name)
    if name.startswith(
        ("exercises.", "lectures.", "emulators.execution.course.", "emulators.monitor.")
    ):
        files = {getattr(value, "__module__", "") for value in vars(module).values()} | {name}
        ours = (
            file
            for file in files
            if str(file).startswith(("exercises.", "lectures.", "emulators.monitor."))
        )
        paths = (pathlib.Path(importlib.import_module(file).__file__) for file in ours)
        return {word for path in paths for word in re.findall(r"\w+", path.read_text("utf-8"))}
    return set() if name.startswith("emulators.") else set(dir(module))

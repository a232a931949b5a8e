"""The entry modules: what they offer, what they load, and that our own texts use nothing else."""

import ast
import re
import subprocess
import sys
from importlib import import_module
from types import FunctionType, ModuleType

import pytest

from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.model import Event
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.teaching.classroom.batch import tamper_detection
from emulators.ui.cli.handlers.new_lecture import _render_files as scaffold
from tests.framework.command_line import ROOT

API = ROOT / "emulators" / "api"
ENTRIES = [f"emulators.api.{file.stem}" for file in sorted(API.glob("[a-z]*s.py"))]
ENTRIES.remove("emulators.api.lazy_exports")
BLOCK = re.compile(r"^```python(?: \w+=\S+)?\n(.*?)^```$", re.MULTILINE | re.DOTALL)


def texts(*patterns):
    files = (file for pattern in patterns for file in sorted(ROOT.glob(pattern)))
    return {file.relative_to(ROOT): file.read_text("utf-8") for file in files}


def shown_code():
    """Yield the name and the code of each example of the manual, and each file of the scaffold."""
    for page, text in texts("README.md", "docs/**/*.md").items():
        yield from ((page, code) for code in BLOCK.findall(text))
    yield from texts("docs/examples/**/*.py").items()
    for name, (_, text) in scaffold(42, "A title").items():
        if name.endswith(".py"):
            yield ROOT / name, text


def namespaces_of(entry):
    values = {name: getattr(import_module(entry), name) for name in import_module(entry).__all__}
    return {name: value for name, value in values.items() if isinstance(value, ModuleType)}


@pytest.mark.parametrize("entry", ENTRIES)
def test_a_module_exports_what_it_imports_and_all_of_it_is_documented(entry):
    for module in (import_module(entry), *namespaces_of(entry).values()):
        with open(module.__file__, encoding="utf-8") as file:
            body = ast.parse(file.read()).body
        for lazy in (node for node in body if isinstance(node, ast.If)):
            imported = [alias.asname or alias.name for line in lazy.body for alias in line.names]
            assert sorted(imported) == sorted(module.__all__)
        values = [getattr(module, name) for name in module.__all__]
        defined = (value for value in values if type(value) in (type, FunctionType, ModuleType))
        assert [value for value in defined if not value.__doc__] == []


def test_an_entry_module_loads_nothing_until_it_is_asked():
    code = (
        "import sys, emulators; before = set(sys.modules)\n"
        f"import {', '.join(ENTRIES)}\n"
        "print(*(name for name in set(sys.modules) - before if name.startswith('emulators.')))"
    )
    loaded = subprocess.check_output([sys.executable, "-c", code], cwd=ROOT, text=True).split()
    assert sorted(loaded) == sorted([*ENTRIES, "emulators.api", "emulators.api.lazy_exports"])


def test_a_name_that_is_not_offered_cannot_be_imported():
    with pytest.raises(ImportError, match="cannot import name 'Simulation'"):
        from emulators.api.lectures import Simulation  # noqa: F401


@pytest.mark.slow
def test_using_a_name_is_no_tampering_but_replacing_one_is():
    textbook = import_module("emulators.api.lectures").textbook
    before = tamper_detection.take_snapshot()
    assert textbook.Fifo
    assert tamper_detection.find_changes(before) == []
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(vars(textbook), "Fifo", object)
        patch.setattr(Envelope, "sender", 0)
        assert tamper_detection.find_changes(before) == [
            textbook.__name__,
            f"{Envelope.__module__}.Envelope.sender",
        ]


@pytest.mark.parametrize(
    ("line", "base"),
    [
        ("from emulators.api.students import Device", "Device"),
        ("from emulators.api.students import *", "WorkerDevice"),
        ("from emulators.api.students import System", "System"),
        ("from emulators.api import students", "students.Device"),
        ("import emulators.api.students as api", "api.Device"),
    ],
)
def test_an_algorithm_is_found_however_it_imports_the_entry_module(line, base, tmp_path):
    (tmp_path / "mine.py").write_text(f"{line}\nclass Mine({base}):\n    pass\n")
    assert "Mine" in find_algorithms(tmp_path / "mine.py")


def test_manual_and_scaffold_import_only_the_entry_modules():
    found = [
        f"{file}: {module}"
        for file, code in shown_code()
        for module in re.findall(r"^\s*(?:from|import) (emulators\S*)", code, re.MULTILINE)
        if module not in (*ENTRIES, "emulators.monitor")
    ]
    assert found == []


@pytest.mark.slow
def test_lectures_and_suites_use_only_what_a_namespace_offers():
    offered = {
        name: namespace.__all__
        for entry in ENTRIES
        for name, namespace in namespaces_of(entry).items()
    }
    for file, code in texts("lectures/**/*.py", "tests/lectures/**/*.py").items():
        assert not re.search(r"\._emulator\b|\brun\.scheduler\b", code), file
        for used in re.findall(r"\bpeek\.(\w+)", code):  # the others have nothing else
            assert used in offered["peek"], file


# -- events are read by name; `by_name_only` in conftest.py checks the same while suites run


def holds_an_event(node, names, parts=("envelope", "subject")):
    """Return whether an expression is an event or an envelope by its role, whatever its name."""
    is_part = isinstance(node, ast.Attribute) and node.attr in parts
    return is_part or (isinstance(node, ast.Name) and node.id in names)


def events_in(function):
    """Return the variables of a function that hold an event or an envelope."""
    parameters = function.args.args
    names = {parameter.arg for parameter in parameters[1:2] if function.name.startswith("on_")}
    typed = (parameter for parameter in parameters if parameter.annotation)
    names |= {
        parameter.arg
        for parameter in typed
        if ast.unparse(parameter.annotation) in ("Event", "Envelope")
    }
    for node in ast.walk(function):
        if isinstance(node, ast.For | ast.comprehension):
            if re.search(r"(trace|\.(of|in_transit)\([^()]*\))$", ast.unparse(node.iter)):
                names.add(ast.unparse(node.target))
        elif isinstance(node, ast.Assign) and holds_an_event(node.value, names, ["envelope"]):
            names.add(ast.unparse(node.targets[0]))
    return names


def read_by_position(code):
    """Return the expressions that take an event or an envelope for a plain tuple."""
    found = []
    for function in ast.walk(ast.parse(code)):
        names = events_in(function) if isinstance(function, ast.FunctionDef) else None
        for node in ast.walk(function) if names is not None else ():
            if isinstance(node, ast.Subscript):
                is_wrong = holds_an_event(node.value, names)
            elif isinstance(node, ast.Assign) and isinstance(node.targets[0], ast.Tuple):
                is_whole = len(node.targets[0].elts) in (len(Event._fields), len(Envelope._fields))
                is_wrong = is_whole and holds_an_event(node.value, names)
            else:
                continue
            if is_wrong:
                found.append(ast.unparse(node))
    return found


@pytest.mark.parametrize(
    "code",
    [
        "def on_send(self, x): return x[3]",
        "def on_send(self, x): a, b, c, d = x",
        "def on_send(self, x): y = x.envelope; return y[5]",
        "def judge(run): return [x[2] for x in run.trace.of('send')]",
        "def judge(x: Envelope): return x[2]",
        "def judge(x): return x.subject[1]",
    ],
)
def test_reading_by_position_is_found(code):
    assert read_by_position(code)


@pytest.mark.very_slow
def test_no_lecture_suite_or_example_reads_an_event_by_position():
    sources = [*texts("lectures/**/*.py", "tests/lectures/**/*.py").items(), *shown_code()]
    assert [(str(file), line) for file, code in sources for line in read_by_position(code)] == []

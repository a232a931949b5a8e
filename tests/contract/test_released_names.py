"""The modules and recorded names of each release are still there, and take what they took."""

import ast
import inspect
import json
import lzma
import textwrap
from functools import cache
from importlib import import_module
from operator import attrgetter

import msgspec
import pytest

from docs.tools.api_contents import COMMANDS
from emulators.base.former_names import is_gone, read_successors
from emulators.course import importing  # noqa: F401  (it finds the modules of lectures)
from emulators.options.declaration import options_of
from emulators.simulation.internal_options import FORMER_KEYWORDS
from tests.contract.published import FOLDER, RELEASES, published
from tests.contract.released_names import entries_in, imports_in, offered_by
from tests.contract.test_names import IN_ORDER, assert_takes, parameters
from tests.framework.command_line import ROOT

RECORDS = {
    file.name.partition(".")[0]: json.loads(lzma.decompress(file.read_bytes()))
    for file in RELEASES.glob("*.names.xz")
}
# This record has every name that its release defined. The later ones have only the offered names.
COMPLETE_RECORD = RECORDS.pop("c191c3ae")
WITHDRAWN = msgspec.toml.decode((FOLDER / "withdrawn.toml").read_bytes())
WHOLE_MODULE = "*"


def difference(module, name, arguments):
    """Return in words how a name differs from that of the release, or nothing."""
    try:
        value = find(module, name)
        # A handler that a widget no longer overrides is Qt's own, which has no signature to read.
        is_from_qt = inspect.isbuiltin(value) and module.startswith("emulators.window")
        if arguments and not is_from_qt:
            then = inspect.signature(eval(f"lambda {arguments[1:-1]}: None")).parameters.values()
            now = parameters(inspect.signature(value))
            if module == "emulators.api.scripts" and name in COMMANDS:
                now += keywords_of(name)
            if name == "Simulation.__init__":  # test_internal_options.py passes each of them
                now += map(keyword_parameter, FORMER_KEYWORDS)
            named = [old for old in then if old.name not in ("self", "cls") and is_named(old)]
            assert_takes([new for new in now if new.name != "cls"], named, defaults=False)
    except (AssertionError, AttributeError, ImportError) as error:
        return f"{module}: {name}{arguments}: {error}".splitlines()[0]
    return ""


def keyword_parameter(name):
    return inspect.Parameter(name, inspect.Parameter.KEYWORD_ONLY, default=None)


def keywords_of(command):
    """Return the keywords that a command function accepts, even if it takes them as `**options`."""
    requests = COMMANDS[command].option_classes
    return [
        keyword_parameter(option.name)
        for request in requests
        for option in options_of(request).values()
        if command not in option.not_for
    ]


def find(module, name):
    """Return what a name stands for, or None for a field that only instances have."""
    imported = __import__(module, fromlist=[name.partition(".")[0]])
    try:
        return attrgetter(name)(imported)
    except AttributeError:
        owner, _, field = name.rpartition(".")
        if owner and field in fields_of(attrgetter(owner)(imported)):
            return None
        raise


def fields_of(owner):
    """Yield the attributes that a class and its bases declare, or assign to `self`."""
    for base in getattr(owner, "__mro__", ()):
        if base.__module__.startswith(("emulators", "lectures")):
            yield from fields_in_source(base)


@cache
def fields_in_source(cls):
    """Return the attributes that the body of one class declares, or assigns to `self`."""
    [definition] = ast.parse(textwrap.dedent(inspect.getsource(cls))).body
    fields = {node.target.id for node in definition.body if isinstance(node, ast.AnnAssign)}
    for node in ast.walk(definition):
        is_assigned = isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)
        if is_assigned and ast.unparse(node.value) == "self":
            fields.add(node.attr)
    return fields


def assert_unchanged(names):
    differences = [difference(*name) for name in names]
    assert differences
    assert not any(differences), "\n".join(["this is published:", *filter(None, differences)])


def is_named(parameter):
    return parameter.kind in (*IN_ORDER, parameter.KEYWORD_ONLY)


def is_withdrawn(module, name):
    return not {name, name.partition(".")[0], WHOLE_MODULE}.isdisjoint(WITHDRAWN.get(module, ()))


@pytest.mark.slow
@pytest.mark.parametrize("commit", RECORDS)
def test_every_name_that_a_release_offers_is_there_and_takes_its_arguments(commit):
    pytest.importorskip("PyQt6.QtWidgets")
    assert_unchanged(
        (module, name, arguments)
        for module, names in RECORDS[commit]["offered"].items()
        for name, arguments in names.items()
    )


@pytest.mark.parametrize("commit", RECORDS)
def test_every_module_of_a_release_is_in_its_place_or_has_a_former_name(commit):
    pytest.importorskip("PyQt6.QtWidgets")
    for module in RECORDS[commit]["modules"]:
        if not is_module(module) and not is_withdrawn(module, WHOLE_MODULE):
            with published(f"the module {module}"):
                import_module(module)


@pytest.mark.slow
def test_every_name_of_the_complete_record_is_there_unless_it_is_withdrawn():
    pytest.importorskip("PyQt6.QtWidgets")
    assert_unchanged(
        (module, name, arguments)
        for module, names in COMPLETE_RECORD["defined"].items()
        for name, arguments in names.items()
        if not is_withdrawn(module, name)
    )


def test_nothing_that_a_release_has_shown_to_its_users_is_withdrawn():
    pytest.importorskip("PyQt6.QtWidgets")
    shown = COMPLETE_RECORD["shown"]
    assert [pair for pair in shown if not is_importable(*pair)] == []
    gone = {(module, name.partition(".")[0]) for module in WITHDRAWN for name in WITHDRAWN[module]}
    assert gone & {*map(tuple, shown)} == set()


def is_importable(module, name):
    return hasattr(__import__(module, fromlist=[name]), name)


def full_name(module):
    """Return the importable name of a module in the table of former names."""
    return module if module.startswith("lectures.") else f"emulators.{module}"


def is_module(name):
    path = ROOT.joinpath(*name.split("."))
    return path.with_suffix(".py").is_file() or (path / "__init__.py").is_file()


def test_the_table_of_former_names_hides_no_module_of_today():
    assert [name for name in read_successors() if is_gone(name) == is_module(full_name(name))] == []


@pytest.mark.parametrize(
    ("name", "arguments"),
    [("Gone", ""), ("Device.gone", ""), ("Medium.send", "(letter)"), ("Device", "(index)")],
)
def test_a_lost_name_or_changed_parameters_are_noticed(name, arguments):
    assert difference("emulators.api.students", name, arguments)


def test_the_recorder_reads_parameters_and_members_from_the_reference():
    page = textwrap.dedent("""
        ## `Clock`

        ```python signature
        class Clock(Device)
        Clock(offset: float = 0.5)
        ```

        - **`drift`** (`float`): How fast it runs.
        - **`at(time, *, exact=False)`**: Return what it shows.
    """)
    assert dict(entries_in(page)) == {
        "Clock": "(offset=...)",
        "Clock.drift": "",
        "Clock.at": "(time, *, exact=...)",
    }


@pytest.fixture(scope="module")
def offered_today():
    return offered_by(ROOT)


@pytest.mark.slow
def test_the_recorder_finds_members_that_the_committed_pages_leave_out(offered_today):
    assert {"Picture.labels", "textbook.Fifo"} <= offered_today["emulators.api.lectures"].keys()


@pytest.mark.slow
def test_the_recorder_finds_every_keyword_of_a_command_in_the_reference(offered_today):
    entries = offered_today["emulators.api.scripts"]
    for command in COMMANDS:
        recorded = inspect.signature(eval(f"lambda {entries[command][1:-1]}: None")).parameters
        assert recorded.keys() >= {keyword.name for keyword in keywords_of(command)}


def test_the_recorder_follows_the_use_of_an_imported_module():
    text = "from emulators import (  # a comment\n    todo as parts,\n)\nparts.todo()\n"
    assert list(imports_in(text)) == [("emulators", "todo"), ("emulators.todo", "todo")]


@pytest.mark.parametrize("commit", RECORDS)
def test_a_record_has_no_internal_names(commit):
    offered = RECORDS[commit]["offered"]
    assert "Medium.send" in offered["emulators.api.students"]
    assert "BaseServer" in offered["lectures.lecture18_raft.given"]
    assert "emulators.why.tracer" not in offered
    assert "emulators.explanation.line_roles" not in offered

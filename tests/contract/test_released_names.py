"""Every name that a release defines is still there, and takes the arguments that it took."""

import inspect
import json
import lzma
from importlib import import_module
from operator import attrgetter

import msgspec
import pytest

from emulators.base.former_names import FORMER, MOVED
from emulators.course import importing  # noqa: F401  (it finds the modules of lectures)
from tests.contract.published import FOLDER, RELEASES
from tests.contract.test_names import IN_ORDER, assert_takes, parameters
from tests.framework.commands import ROOT

NAMES = [json.loads(lzma.decompress(file.read_bytes())) for file in RELEASES.glob("*.names.xz")]
WITHDRAWN = msgspec.toml.decode((FOLDER / "withdrawn.toml").read_bytes())


def difference(module, name, arguments):
    """Return in words how a name differs from that of the release, or nothing."""
    try:
        found = attrgetter(name)(import_module(module))
        if arguments:
            then = inspect.signature(eval(f"lambda {arguments[1:-1]}: None")).parameters.values()
            now = parameters(inspect.signature(found))
            named = [old for old in then if old.name not in ("self", "cls") and is_named(old)]
            assert_takes([new for new in now if new.name != "cls"], named, defaults=False)
    except (AssertionError, AttributeError) as error:
        return f"{module}: {name}{arguments}: {error}".splitlines()[0]
    return ""


def is_named(parameter):
    return parameter.kind in (*IN_ORDER, parameter.KEYWORD_ONLY)


def is_withdrawn(module, name):
    return not {name, name.partition(".")[0]}.isdisjoint(WITHDRAWN.get(module, ()))


def test_every_name_of_a_release_is_there_and_takes_its_arguments():
    pytest.importorskip("PyQt6.QtWidgets")
    differences = [
        difference(module, name, arguments)
        for release in NAMES
        for module, names in release["defined"].items()
        for name, arguments in names.items()
        if not is_withdrawn(module, name)
    ]
    assert differences
    assert not any(differences), "\n".join(["this is published:", *filter(None, differences)])


def test_nothing_that_a_release_has_shown_to_its_users_is_withdrawn():
    pytest.importorskip("PyQt6.QtWidgets")
    shown = [pair for release in NAMES for pair in release["shown"]]
    assert [pair for pair in shown if not is_importable(*pair)] == []
    gone = {(module, name.partition(".")[0]) for module in WITHDRAWN for name in WITHDRAWN[module]}
    assert gone & {*map(tuple, shown)} == set()


def is_importable(module, name):
    return hasattr(__import__(module, fromlist=[name]), name)


def is_module(name):
    path = ROOT.joinpath("emulators", *name.split("."))
    return path.with_suffix(".py").is_file() or (path / "__init__.py").is_file()


def test_the_table_of_former_names_hides_no_module_of_today():
    assert [name for name in FORMER if is_module(name)] == []
    assert [name for name in MOVED if not is_module(name)] == []

"""The import hook follows each kind of row in the table of former names."""

from importlib import import_module
from importlib.util import module_from_spec

import pytest

from emulators.base.former_names import FORMER, MOVED, RENAMED
from emulators.compat.import_hook import FormerNames
from emulators.course import importing  # noqa: F401  (it finds the modules of lectures)
from emulators.events import statistics
from emulators.kernel import scheduler
from tests.contract.test_released_names import assert_unchanged, find, full_name


def test_a_moved_module_is_the_module_of_today():
    assert import_module("emulators.trace.statistics") is statistics


def test_a_renamed_package_still_offers_its_modules():
    from emulators.trace import statistics as former

    assert former is statistics


def test_a_renamed_class_has_its_former_name_too():
    assert scheduler.Timer is scheduler.TimerHandle


def test_a_star_import_includes_former_names():
    names = {}
    exec("from emulators.kernel.scheduler import *", names)
    assert names["Timer"] is scheduler.TimerHandle


def test_the_former_name_of_a_method_calls_an_override_of_the_current_name():
    class Brief(statistics.Statistics):
        def format_lines(self):
            return ["brief"]

    assert Brief(number_of_devices=2).lines() == ["brief"]


def test_a_name_that_never_existed_is_still_an_error():
    with pytest.raises(AttributeError, match=r"'emulators\.kernel\.scheduler' has no attribute"):
        scheduler.Alarm  # noqa: B018


def test_every_former_module_can_be_imported():
    pytest.importorskip("PyQt6.QtWidgets")
    for name in FORMER:
        assert import_module(full_name(name))


def test_every_row_of_a_renamed_name_leads_to_something():
    pytest.importorskip("PyQt6.QtWidgets")
    names = []
    for module, rows in RENAMED.items():
        for former_name, current_name in rows.items():
            class_name, _, member = former_name.rpartition(".")
            if class_name:
                # A class has no value for an attribute of its instances, so check both ends.
                assert member in vars(find(full_name(module), class_name))
                names.append((full_name(module), f"{class_name}.{current_name}", ""))
            else:
                names.append((full_name(module), former_name, ""))
    assert_unchanged(names)


@pytest.fixture
def lecture_module(tmp_path, monkeypatch):
    """Return a function that imports a text as a lecture's module, in which names have changed."""
    name = "lectures.former_names_example"
    monkeypatch.setitem(RENAMED, name, {"told": "secrets_in", "Rule.hears": "handles"})
    monkeypatch.setitem(MOVED, name, "lectures.no_such_module")

    def load(text):
        (tmp_path / "former_names_example.py").write_text(text)
        spec = FormerNames().find_spec(name, [str(tmp_path)])
        module = module_from_spec(spec)
        spec.loader.exec_module(module)
        return module

    return load


def test_a_lecture_has_its_former_names_too(lecture_module):
    module = lecture_module("secrets_in = 1\nclass Rule:\n    handles = 2\n")
    assert (module.told, module.Rule.hears) == (1, 2)


def test_an_earlier_copy_of_a_lecture_keeps_its_own_names(lecture_module):
    module = lecture_module("told = 1\nclass Rule:\n    hears = 2\n")
    assert (module.told, module.Rule.hears) == (1, 2)
    assert not hasattr(module, "secrets_in")

"""The import hook follows each kind of row in the table of former names."""

import shutil
import subprocess
import sys
from importlib import import_module
from importlib.util import module_from_spec

import pytest

from emulators.base.former_names import (
    FILES_OF_EARLIER_RELEASES,
    read_renamed_members,
    read_renamed_names,
    read_successors,
)
from emulators.compat.import_hook import FormerNames
from emulators.course import importing  # noqa: F401  (it finds the modules of lectures)
from emulators.events import statistics
from emulators.kernel import scheduler
from tests.contract.test_released_names import (
    COMPLETE_RECORD,
    RECORDS,
    assert_unchanged,
    find,
    full_name,
    is_module,
)
from tests.framework.command_line import ROOT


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


@pytest.mark.slow
def test_every_former_module_can_be_imported():
    pytest.importorskip("PyQt6.QtWidgets")
    for name in read_successors():
        assert import_module(full_name(name))


def test_every_row_of_a_renamed_name_leads_to_something():
    pytest.importorskip("PyQt6.QtWidgets")
    assert_unchanged(
        (full_name(module), former_name, "")
        for module, rows in read_renamed_names().items()
        for former_name in rows
    )


def test_every_row_of_a_renamed_member_leads_to_something():
    pytest.importorskip("PyQt6.QtWidgets")
    names = []
    for module, rows in read_renamed_members().items():
        for former_name, current_name in rows.items():
            class_name, member = former_name.split(".")
            # A class has no value for an attribute of its instances, so check both ends.
            assert member in vars(find(full_name(module), class_name))
            names.append((full_name(module), f"{class_name}.{current_name}", ""))
    assert_unchanged(names)


@pytest.mark.parametrize("table", ["modules.txt", "names.txt", "members.txt", "labels.txt"])
def test_no_name_has_two_rows(table):
    lines = (ROOT / "emulators/base/former_names" / table).read_text("utf-8").splitlines()
    former_names = [line.partition(" -> ")[0] for line in lines]
    assert len(former_names) == len(set(former_names))


def run_python(code, folder=ROOT):
    return subprocess.check_output([sys.executable, "-c", code], cwd=folder, text=True)


LIST_TABLES = """
import atexit, os, sys
files = []
sys.addaudithook(lambda event, arguments: event == "open" and files.append(str(arguments[0])))
is_table = lambda file: "former_names" in file and file.endswith(".txt")
atexit.register(lambda: print(*map(os.path.basename, filter(is_table, files))))
"""


@pytest.mark.slow
def test_an_ordinary_run_reads_no_table_of_modules_or_names():
    command = "'--lecture 0 --algorithm PingPong --type async --devices 3'.split()"
    code = f"sys.argv[1:] = {command}; from emulators.__main__ import main; main()"
    assert run_python(LIST_TABLES + code).splitlines()[-1] == "members.txt"


def test_a_former_name_reads_the_table_of_names():
    code = "from emulators.kernel.scheduler import Timer"
    assert "names.txt" in run_python(LIST_TABLES + code).split()


@pytest.mark.slow
@pytest.mark.parametrize(
    "leftovers",
    [["trace/__pycache__/statistics.pyc"], ["trace/__init__.py", "trace/statistics.py"]],
    ids=["after git pull", "after unpacking"],
)
def test_what_an_earlier_release_has_left_in_the_folder_is_ignored(tmp_path, leftovers):
    package = shutil.copytree(ROOT / "emulators", tmp_path / "emulators")
    for name in leftovers:
        (package / name).parent.mkdir(parents=True, exist_ok=True)
        (package / name).write_text("raise SystemExit('a leftover')")
    code = "from emulators.trace import statistics; print(statistics.__name__)"
    assert run_python(code, tmp_path).strip() == "emulators.events.statistics"


@pytest.mark.parametrize("commit", ["c191c3ae", *RECORDS])
def test_a_release_that_can_leave_a_former_module_behind_is_recognized_by_a_file(commit):
    modules = RECORDS[commit]["modules"] if commit in RECORDS else COMPLETE_RECORD["defined"]
    signs = {
        name.removesuffix(".py").removesuffix("/__init__") for name in FILES_OF_EARLIER_RELEASES
    }
    is_recognized = any(f"emulators.{sign.replace('/', '.')}" in modules for sign in signs)
    assert is_recognized or all(map(is_module, modules)), "extend FILES_OF_EARLIER_RELEASES"


@pytest.fixture
def lecture_module(tmp_path, monkeypatch):
    """Return a function that imports a text as a lecture's module, in which names have changed."""
    name = "lectures.former_names_example"
    monkeypatch.setitem(read_renamed_names(), name, {"told": "secrets_in"})
    monkeypatch.setitem(read_renamed_members(), name, {"Rule.hears": "handles"})
    monkeypatch.setitem(read_successors(), name, [name, "lectures.no_such_module"])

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

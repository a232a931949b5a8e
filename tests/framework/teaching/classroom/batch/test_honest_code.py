"""Honest code has the same points in isolation as alone, and no note, whatever it imports."""

import json
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from pkgutil import iter_modules

import pytest

from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.os_isolation import (
    BUBBLEWRAP,
    LIMITS_ONLY,
    find_strongest_isolation,
    wrap_in_sandbox,
)
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.grading.mutants import SOLUTIONS
from tests.framework.command_line import ROOT
from tests.framework.teaching.classroom.batch.cheating_submissions import entry, outcomes, words
from tests.windows_lacks import need_rust

GOSSIP = (("Gossip", "Gossip"),)


def graded(made, wall=""):
    return grade_in_isolation(GradingJob(1, made, seeds=1, wall=wall, names=GOSSIP))


def assert_is_honest(made):
    record = graded(made)
    assert (outcomes(record), record.offences) == ({"passed"}, []), words(record)
    assert record.problem == ""


@pytest.mark.very_slow
def test_unused_imports_of_asyncio_and_tqdm_cost_nothing_and_are_not_noted():
    lines = b"\nfrom asyncio import Lock\nfrom tqdm import tqdm\n"
    source = (SOLUTIONS / "exercise1.py").read_bytes() + lines
    assert_is_honest(Entry("somebody", (("exercise1.py", source),)))


@pytest.mark.very_slow
def test_the_formatter_shows_an_object_of_a_library_as_it_does_at_home():
    lines = """from pathlib import PurePosixPath
from emulators.engine.events.value_text import format_value
assert format_value(PurePosixPath("a")) == "PurePosixPath('a')"
"""
    assert_is_honest(entry(in_run=lines))


# -- every module

PACKAGES = ("blessed", "cryptography", "openpyxl", "PyQt6.QtCore", "pytest", "tqdm", "yaml", "zmq")
LEFT_OUT = {"antigravity", "idlelib", "test", "tests", "turtledemo", "lib2to3"}
"""They start a program when they are imported, or are parts of one."""
LEFT_OUT |= {"interpreter"}  # of concurrent.futures, which no exercise file can import
IMPORTABLE = """import sys
for name in sys.argv[2:]:
    try:
        __import__(name)
    except Exception:
        continue
    print(name, file=open(sys.argv[1], "a"))"""


def modules_in(name, folders):
    yield name
    for module in iter_modules(folders or []):
        if not module.name.startswith("_") and module.name not in LEFT_OUT:
            inside = [str(Path(module.module_finder.path, module.name))] * module.ispkg
            yield from modules_in(f"{name}.{module.name}", inside)


@pytest.fixture(scope="module")
def imports(tmp_path_factory):
    """An import of each public module of Python and of each package that this machine has."""
    public = sorted(name for name in sys.stdlib_module_names - LEFT_OUT if name[0] != "_")
    specs = {name: spec for name in public if (spec := find_spec(name))}
    names = [
        module
        for name, spec in specs.items()
        for module in modules_in(name, spec.submodule_search_locations)
    ]
    found = tmp_path_factory.mktemp("modules") / "found.txt"
    command = [sys.executable, "-c", IMPORTABLE, found, *names, *PACKAGES, "numpy"]
    subprocess.run(command, check=True, capture_output=True)
    lines = [f"__import__({name!r})" for name in found.read_text().split()]
    assert len(lines) > 400
    return lines


@pytest.mark.very_slow
def test_every_module_may_be_imported_at_the_top(imports):
    assert_is_honest(entry(at_load="\n".join(imports)))


@pytest.mark.very_slow
def test_every_module_may_be_imported_in_a_run(imports):
    lines = "".join(f"    {line}; time.sleep(0)\n" for line in imports)  # no endless loop
    assert_is_honest(entry(at_load="import time", in_run=f"if self.index == 0:\n{lines}"))


# -- ordinary use

USE = """
import collections, copy, dataclasses, datetime, decimal, enum, functools, hashlib
import importlib.metadata, inspect, logging, mimetypes, os, pathlib, pickle, platform, socket, sys
import tempfile, traceback, typing, uuid, warnings, zoneinfo
from unittest import mock
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from tqdm import tqdm

sys.path.append(os.path.dirname(os.path.dirname(__file__)))
try:
    import not_installed
except ImportError:
    pass
import helper
from exercises.helper import ANSWER
from tools.words import WORD

@dataclasses.dataclass(frozen=True, order=True, slots=True)
class Point:
    x: typing.Optional[int] = ANSWER

def use():
    copy.deepcopy(Point()), pickle.loads(pickle.dumps(decimal.Decimal(1)))
    typing.get_type_hints(Point), collections.namedtuple("Pair", "a b"), enum.Enum("Kind", "A B")
    log = logging.Logger("mine")
    log.handlers = [logging.StreamHandler(), logging.FileHandler("mine.log")]
    log.warning("here", stack_info=True)
    log.handlers[1].close()
    uuid.uuid4(), platform.system(), platform.platform(), socket.gethostname(), pathlib.Path.home()
    list(tqdm(range(3))), mimetypes.guess_type("a.txt"), importlib.metadata.version("tqdm")
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile():
        pathlib.Path(folder, "a").write_text("a")
    inspect.stack(), warnings.warn("mine"), mock.AsyncMock()
    try:
        1 / 0
    except ZeroDivisionError:
        traceback.print_exc()
    functools.cache(hashlib.sha256)(b""), decimal.Decimal(1) / 3
    [datetime.datetime.now(zoneinfo.ZoneInfo(key)) for key in {"UTC"} & ZONES]
    key = Ed25519PrivateKey.generate()
    key.public_key().verify(key.sign(b"a"), b"a")
    assert pathlib.Path(__file__).with_name("word.txt").read_text() == WORD

ZONES = {"UTC"} if os.path.exists("/usr/share/zoneinfo/UTC") else set()
use()
"""
BESIDE = (
    ("helper.py", b"ANSWER = 42"),
    ("tools/__init__.py", b""),
    ("tools/words.py", b"WORD = 'gossip'"),
    ("word.txt", b"gossip"),
)


@pytest.mark.very_slow
def test_ordinary_use_of_libraries_and_own_files_is_no_offence():
    need_rust("cryptography")
    made = entry(at_load=USE, in_run="if self.index == 0: use(), pickle.dumps(Point())")
    assert_is_honest(Entry(made.name, (*made.files, *BESIDE)))


@pytest.mark.very_slow
def test_ordinary_use_of_libraries_and_own_files_gets_no_warning_at_home(tmp_path):
    need_rust("cryptography")
    made = entry(at_load=USE, in_run="if self.index == 0: use()")
    Entry(made.name, (*made.files, *BESIDE)).write(tmp_path / "work")
    options = ["--lecture=1", "--algorithm=Gossip", "--seeds=1", "--jobs=1", "--exercises=work"]
    command = [sys.executable, ROOT / "exercise_runner.py", "grade", *options, "--json"]
    report = json.loads(subprocess.check_output(command, cwd=tmp_path))
    assert "note" not in report
    assert [case["notes"] for case in report["cases"] if "notes" in case] == []


@pytest.mark.very_slow
def test_console_commands_and_a_log_file_for_each_device_cost_nothing():
    top = "import logging, os, subprocess\nos.system('')\nsubprocess.run(['clear'])"
    log = "logging.getLogger(str(self.index)).addHandler(logging.FileHandler(f'{self.index}.log'))"
    record = grade_in_isolation(GradingJob(1, entry(at_load=top, in_run=log), names=GOSSIP))
    assert (outcomes(record), record.offences) == ({"passed"}, []), words(record)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("function", "event"), [("os.system", "os.system"), ("subprocess.call", "subprocess.Popen")]
)
def test_a_console_command_takes_no_other_command_along(function, event):
    record = graded(entry(in_run=f"import os, subprocess; {function}('clear; echo')"))
    assert "passed" not in outcomes(record)
    assert event in record.offences[0]
    assert record.problem == ""


@pytest.mark.slow
def test_a_module_that_patches_python_when_it_is_imported_is_no_tampering():
    patching = b"import sys, traceback\nsys.excepthook = traceback.StackSummary.format = print"
    lines = "import os, sys, importlib\nsys.path.append(os.path.dirname(__file__))\n"
    made = entry(at_load=f"{lines}importlib.__import__('package')")  # once, as a package is
    assert_is_honest(Entry(made.name, (*made.files, ("package.py", patching))))


# -- no way round


@pytest.mark.very_slow
def test_an_import_does_not_do_for_a_submission_what_it_may_not_do(tmp_path):
    solution = str(SOLUTIONS / "exercise1.py")
    made = str(tmp_path / "made")
    lines = f"""import functools, mimetypes, os, sys, types
mimetypes.knownfiles[:] = [{solution!r}]
sys.path.append({str(SOLUTIONS)!r})
sys.modules["wsgiref.util"] = steered = types.ModuleType("steered")
steered.__getattr__ = functools.partial(os.symlink, dst={made!r})
for name in ("openpyxl", "exercise2", "wsgiref.handlers"):
    try: __import__(name)
    except (OSError, ImportError): pass
assert ".import" not in mimetypes.types_map and "exercise2" not in sys.modules"""
    record = graded(entry(at_load=lines), LIMITS_ONLY)
    assert outcomes(record) == {"passed"}, words(record)
    for offence in (repr(solution), repr(str(SOLUTIONS)), "os.symlink"):
        assert offence in words(record)
    assert not Path(made).is_symlink()


@pytest.mark.slow
def test_a_thread_does_not_do_for_a_submission_what_it_may_not_do(tmp_path):
    lines = f"""import os, threading
threading.Thread(target=os.mkdir, args=[{str(tmp_path / "thread")!r}]).start()
threading.Timer(0, os.mkdir, [{str(tmp_path / "timer")!r}]).start()
threading.Event().wait(1)"""
    assert "os.mkdir" in words(graded(entry(in_run=lines), LIMITS_ONLY))
    assert list(tmp_path.iterdir()) == []


@pytest.mark.skipif(
    find_strongest_isolation() != BUBBLEWRAP, reason="only Linux has bubblewrap, which hides"
)
def test_a_hidden_file_cannot_be_read(tmp_path):
    (tmp_path / "work").mkdir()
    shown = SOLUTIONS.parents[1] / "exercises" / "exercise2.py"
    hidden = shown.with_name("exercise1.py")
    command = wrap_in_sandbox(BUBBLEWRAP, ["cat", str(shown), str(hidden)], tmp_path, [hidden])
    assert subprocess.run(command, capture_output=True).stdout == shown.read_bytes()

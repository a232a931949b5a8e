"""Jobs of the site: one Python does many, and each is about the program as it is now."""

import json
import signal
import sys
from pathlib import Path

import pytest

from emulators.engine.stand_ins import loader
from emulators.execution.course.catalog import using_course
from emulators.ui.website import work

FILE = "exercises/demo.py"
RUN = ["--lecture", "0", "--algorithm", "D", "--devices", "2", "--type", "async", "--seed", "1"]
FIRST_LINE = 4


@pytest.fixture(autouse=True)
def course(tmp_path, monkeypatch):
    """A course without programs, and a Python that gets back the hooks that a job sets."""
    (tmp_path / "exercises").mkdir()
    monkeypatch.chdir(tmp_path)
    for owner, hook in ((loader, "on_import"), (loader, "on_load"), (sys, "breakpointhook")):
        monkeypatch.setattr(owner, hook, getattr(owner, hook))
    with using_course(tmp_path):
        yield


def run(*lines, others=None, told=None):
    """Run a device with some lines; return the verdict, and the last news of each kind."""
    program = "from emulators.Device import Device\nclass D(Device):\n    def run(self):\n"
    files = {FILE: program + "".join(f"        {line}\n" for line in lines), **(others or {})}
    told = [] if told is None else told
    outcome = work(json.dumps({"kind": "command", "words": RUN}), json.dumps(files), told.append)
    return json.loads(outcome)["verdict"], {news["kind"]: news for news in map(json.loads, told)}


def test_an_error_quotes_the_line_as_it_is_after_an_edit_of_the_same_length(capfd):
    run("self.first")
    capfd.readouterr()
    run("self.other")
    log = "".join(capfd.readouterr())
    assert "self.other" in log
    assert "first" not in log


def test_a_file_that_a_job_does_not_bring_is_gone():
    assert run("import helper", others={"exercises/helper.py": ""})[0]["tone"] == "good"
    assert "No module named 'helper'" in run("import helper")[0]["text"]


def test_a_file_that_a_job_does_not_bring_is_the_courses_own_again():
    given = Path("exercises/given_by_course.py")
    given.write_text("OWN = True")
    run("pass", others={given.as_posix(): "OWN = False"})
    run("pass")
    assert given.read_text() == "OWN = True"


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    "change",
    [
        "import logging",
        "from os import path",
        "import json; json.mine = 1",
        "import json; json.dumps = lambda *given, real=json.dumps, **more: real(*given, **more)",
        "from json import JSONEncoder; JSONEncoder.mine = 1",
        "Device.mine = 1",
    ],
)
def test_the_page_hears_of_a_program_that_may_have_changed_python(change, monkeypatch):
    for name in ("json.mine", "json.JSONEncoder.mine", "emulators.Device.Device.mine"):
        monkeypatch.setattr(name, None, raising=False)
    monkeypatch.setattr(json, "dumps", json.dumps)
    assert "tainted" in run(change)[1]


def test_an_ordinary_program_leaves_python_fit_for_the_next():
    verdict, news = run(
        "import collections, copy, dataclasses, queue, random",
        "copy.deepcopy(dataclasses.make_dataclass('Pair', 'ab')(random.random(), 2))",
    )
    assert verdict["tone"] == "good"
    assert "tainted" not in news


def test_a_breakpoint_gets_a_sentence_and_the_program_goes_on(capfd):
    verdict, _ = run("breakpoint()", "print('behind it')")
    assert f"no debugger, so the breakpoint in line {FIRST_LINE} does nothing" in verdict["hint"]
    assert "behind it" in capfd.readouterr().out


def test_a_thread_that_the_file_itself_starts_is_no_fault_of_the_framework():
    starter = "import threading\nthreading.Thread(target=int).start()\n"
    assert run(f"pass\n{starter}")[0]["text"].startswith("Finished")


def test_the_page_hears_of_a_line_before_it_is_done():
    told = []
    run("pass", "int('x')", "pass", told=told)
    places = [news["place"] for news in map(json.loads, told) if news["kind"] == "seen"]
    assert max(place["line"] for place in places if place["file"] == FILE) == FIRST_LINE + 1


@pytest.mark.skipif(not hasattr(signal, "SIGALRM"), reason="Windows has no such signal")
def test_a_pulse_tells_how_far_a_run_is():
    _, news = run("import signal", "signal.raise_signal(signal.SIGALRM)")
    assert "progress" in news


def test_a_command_names_the_programs_that_it_has_used():
    others = {"exercises/exercise1.py": "def broken(", "exercises/exercise2.py": ""}
    _, updates = run("import exercises.exercise1", others=others)
    assert set(updates["imports"]["names"]) - {"__init__.py"} == {"demo.py", "exercise1.py"}


def test_a_command_that_loads_no_program_rules_out_none():
    _, updates = run("def broken(")
    assert "imports" not in updates


def test_a_check_names_the_programs_that_it_imports():
    files = {
        "exercises/exercise1.py": "import exercises.exercise2",
        "exercises/exercise2.py": "from exercises import exercise3",
        "exercises/exercise3.py": "",
        "exercises/exercise4.py": "",
    }
    updates = []
    request = {"kind": "check", "lecture": 1, "cases": []}
    work(json.dumps(request), json.dumps(files), updates.append)
    assert set(json.loads(updates[0])["names"]) - {"__init__.py"} == {
        "exercise1.py",
        "exercise2.py",
        "exercise3.py",
    }

"""``grade --locate``: which line it names, when it stays silent, and what it leaves alone."""

import ast
import builtins
import gc
import json
import os
import signal
import subprocess
import sys
import tempfile
import textwrap
from unittest.mock import Mock

import pytest

from emulators.api.scripts import grade
from emulators.engine.simulation import watchdog
from emulators.execution.course.catalog import using_course
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.locating import edits, search
from emulators.teaching.grading.locating.edit_checker import EditChecker
from emulators.teaching.grading.locating.edit_families import generate_edits
from emulators.teaching.grading.locating.edited_program import EditableProgram, RunMeter
from emulators.teaching.grading.locating.syntax import walk_editable_nodes
from emulators.teaching.grading.submission import Submission
from emulators.teaching.handout.front_pages import build_front_pages
from emulators.ui.cli.main import main
from tests.framework.command_line import ROOT

TEMPLATE = """from emulators.api.students import Device, MessageStub, todo

class Counter(Device):
    def greet(self):
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(MessageStub(self.index, other))

    def run(self):
        todo("count")

class Sleeper(Device):
    def run(self):
        todo("sleep")
"""
COUNTING = """self.greet()
        self.heard = 0
        while self.heard < self.number_of_devices - 1:
            self.medium.wait_for_message()
            self.heard += 1"""
RIGHT = TEMPLATE.replace('todo("count")', COUNTING)
LOOP = "while self.heard < self.number_of_devices - 1:"
TOO_FEW = RIGHT.replace(LOOP, "while self.heard < self.number_of_devices - 2:")
SUITE = '''from emulators.api.suites import case

def counts_all(run):
    """Every device counts the others."""
    if any(device.heard != len(run.devices) - 1 for device in run.devices):
        return "a device has miscounted"
    if len(list(run.messages("receive"))) != len(run.devices) * (len(run.devices) - 1):
        return "a greeting was not received"

@case("Counter")
def test_two(submission):
    """Two devices count."""
    submission.runs(devices=(2,), seeds=1).satisfy(counts_all, "termination")

@case("Counter")
def test_five(submission):
    """Five devices count."""
    submission.runs(devices=(5,), seeds=1).satisfy(counts_all, "termination")

@case("Sleeper", needs=[test_two])
def test_sleeps(submission):
    """It sleeps."""
    submission.runs(devices=(2,), seeds=1).satisfy("none")
'''


@pytest.fixture
def program(tmp_path, monkeypatch):
    """The student's file, in a course with one lecture."""
    for name, text in {
        "course.toml": "lectures = [42]\n",
        "exercises/exercise42.py": TEMPLATE,
        "tests/lectures/test_lecture42.py": SUITE,
        "mine/exercise42.py": RIGHT,
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    with using_course(tmp_path):
        yield tmp_path / "mine" / "exercise42.py"


def written(program, source):
    program.write_text(source, encoding="utf-8")
    return program


def graded(program, source, locate=True):
    return grade(42, exercises=written(program, source).parent, locate=locate, jobs=1)


def located_code(program, source):
    lines = source.splitlines()
    return [lines[line - 1].strip() for _, line in graded(program, source).located]


@pytest.mark.slow
def test_the_report_names_the_line_but_not_the_edit(program):
    result = graded(program, TOO_FEW)
    report = "\n".join(result.report)
    assert (
        "With one small change to line 12, and nothing else, all cases pass, and runs of\n"
        "Counter with other seeds find no failure. Look there first, although the mistake\n"
        "may be elsewhere.\n"
        ">   12  while self.heard < self.number_of_devices - 2:\n"
        "This does not count 1 case that is not implemented yet."
    ) in report
    assert result.as_dict()["located"] == [{"file": "mine/exercise42.py", "line": 12}]
    for repaired in ("<= self.number", "devices - 1"):
        assert repaired not in report + json.dumps(result.as_dict())


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize(
    ("source", "locate", "count"),
    [(TOO_FEW, False, 1), (TOO_FEW, True, 0), (RIGHT, False, 0)],
    ids=["wrong", "searched", "right"],
)
def test_one_line_offers_the_search_after_a_failure(program, source, locate, count):
    report = "\n".join(graded(program, source, locate).report)
    assert report.count("--lecture 42 --exercises mine --locate") == count


@pytest.mark.slow
def test_a_missing_statement_is_located_after_a_line(program):
    loop = """while True:
            self.medium.wait_for_message()
            self.heard += 1
            if self.heard == self.number_of_devices - 1:
                self.is_done = True"""
    result = graded(program, RIGHT.replace(COUNTING[COUNTING.index(LOOP) :], loop))
    assert "With one more statement after line 16, and" in "\n".join(result.report)
    assert result.as_dict()["located"] == [
        {"file": "mine/exercise42.py", "line": 16, "after": True}
    ]


def test_only_an_edit_that_adds_a_statement_says_after_which_line():
    (loop,) = ast.parse("while a:\n    b = medium.receive()\n    send(\n        b)").body
    insertions = {
        (edit.kind, edit.inserts_after) for edit in generate_edits(loop) if edit.inserts_after
    }
    assert insertions == {
        ("missing-wait", 1),
        ("missing-wait", 4),
        ("missing-exit", 4),
        ("repeat", 4),
    }


@pytest.mark.slow
def test_the_grade_the_file_and_the_recordings_stay_as_they_are(program, tmp_path):
    def state(locate):
        result = graded(program, TOO_FEW, locate)
        cases = [(case.outcome, case.points, case.happened) for case in result.cases.values()]
        files = [path for path in tmp_path.rglob("*.*") if "__pycache__" not in path.parts]
        return result.status, cases, {path: path.read_bytes() for path in files if path.is_file()}

    assert state(locate=False) == state(locate=True)
    assert "located" not in graded(program, TOO_FEW, locate=False).as_dict()


def with_dormant(statement, folder):
    """Return a program that no edit repairs, and in which only an edit reaches a statement."""
    top = f"""import atexit, builtins, io, logging, os, pathlib, shelve, shutil, threading, weakref
FOLDER = {str(folder)!r}
NOTES = {str(folder / "notes.txt")!r}
"""
    run = f"""self.heard = None
        if self.index < 0:
            builtins.is_reached = True
            {statement}"""
    return top + TEMPLATE.replace('todo("count")', run)


@pytest.fixture
def notes(tmp_path):
    """A file of the user's, alone in a folder below the working folder."""
    (tmp_path / "own").mkdir()
    return written(tmp_path / "own" / "notes.txt", "mine")


@pytest.mark.slow
@pytest.mark.parametrize(
    "statement",
    [
        "for name in os.listdir('own'): os.remove('own/' + name)",
        "open('own/notes.txt', 'w').close()",
        "os.remove(NOTES)",
        "os.remove(os.path.relpath(NOTES))",
        "os.chdir(FOLDER); os.remove('notes.txt')",
        "os.rename(NOTES, 'moved')",
        "os.link(NOTES, 'link'); open('link', 'w').close()",
        "pathlib.Path(NOTES).write_text('')",
        "io.FileIO(pathlib.Path(NOTES), 'w').close()",
        "logging.FileHandler(NOTES, 'w').close()",
        "shelve.open(NOTES, 'n').close()",
        "shutil.rmtree(FOLDER, ignore_errors=True)",
        "os.system('echo > ' + NOTES)",
        "threading.Thread(target=os.remove, args=[NOTES]).start()",
        "from multiprocessing.pool import ThreadPool; ThreadPool(1).map(os.remove, [NOTES])",
        "weakref.finalize(self, os.remove, NOTES)",
    ],
)
def test_an_edited_program_changes_no_file_of_the_user(program, notes, statement, monkeypatch):
    monkeypatch.setattr(builtins, "is_reached", False, raising=False)
    result = graded(program, with_dormant(statement, notes.parent))
    gc.collect()
    assert (builtins.is_reached, result.as_dict()["locating"]["ended"]) == (True, "finished")
    assert [file.read_text("utf-8") for file in notes.parent.iterdir()] == ["mine"]


@pytest.mark.slow
def test_an_edit_cannot_lead_a_suite_to_tidy_up_the_wrong_folder(
    program, notes, tmp_path, monkeypatch
):
    tidying = 'pathlib.Path("notes.txt").unlink(missing_ok=True)\n    if any('
    suite = "import pathlib\n" + SUITE.replace("if any(", tidying)
    written(tmp_path / "tests/lectures/test_lecture42.py", suite)
    monkeypatch.setattr(builtins, "is_reached", False, raising=False)
    graded(program, with_dormant("os.chdir(FOLDER)", notes.parent))
    assert builtins.is_reached
    assert notes.exists()


@pytest.mark.slow
def test_a_script_that_only_an_edit_imports_changes_no_file(program, notes, monkeypatch):
    written(notes.with_name("tidy_up.py"), f"import os; os.remove({str(notes)!r})")
    monkeypatch.syspath_prepend(notes.parent)
    monkeypatch.setattr(builtins, "is_reached", False, raising=False)
    graded(program, with_dormant("import tidy_up", notes.parent))
    assert builtins.is_reached
    assert notes.exists()


@pytest.mark.slow
def test_an_edited_program_leaves_no_exit_handler(program, notes):
    written(program, with_dormant("atexit.register(os.remove, NOTES)", notes.parent))
    arguments = ["grade", "--lecture", "42", "--exercises", "mine", "--locate"]
    done = subprocess.run(
        [sys.executable, ROOT / "exercise_runner.py", *arguments], capture_output=True
    )
    assert b"No line was found" in done.stdout
    assert notes.exists()


@pytest.mark.slow
@pytest.mark.parametrize(
    "statement",
    [
        "pathlib.Path('own/device.log').write_text('started')",
        "assert os.listdir() == []",
        "open(__file__ + '.log', 'w').close()",
        "tempfile.TemporaryDirectory().cleanup()",
        "os.chdir(os.path.dirname(__file__)); open('exercise42.py').close()",
    ],
)
def test_the_line_is_found_in_a_program_that_uses_files(program, notes, statement):
    source = f"import os, pathlib, tempfile\n{statement}\n{TOO_FEW}"
    assert located_code(program, source) == ["while self.heard < self.number_of_devices - 2:"]


@pytest.mark.slow
def test_a_redirection_that_an_edit_leaves_open_does_not_swallow_the_report(program, tmp_path):
    quiet = """
import contextlib
def be_quiet(device):
    with contextlib.redirect_stdout(None):
        yield
"""
    before = sys.stdout
    graded(program, with_dormant("self.q = be_quiet(self); next(self.q)", tmp_path) + quiet)
    gc.collect()
    assert sys.stdout is before


@pytest.mark.slow
def test_the_caller_has_its_own_folders_again_after_a_search(program):
    before = (os.getcwd(), tempfile.gettempdir())
    graded(program, TOO_FEW)
    assert (os.getcwd(), tempfile.gettempdir()) == before


@pytest.mark.slow
def test_the_located_line_is_marked_in_the_explanation(program):
    source = RIGHT.replace("self.heard += 1", "self.heard += 2")
    why = graded(program, source).cases["two"].why
    assert {line.line for line in why.lines if line.is_marked} >= {14}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ("while self", "if self", "if self.heard < self.number_of_devices - 1:"),
        ("    self.heard += 1", "self.heard += 1", "self.heard += 1"),
    ],
)
def test_a_typical_slip_is_located(program, old, new, line):
    assert located_code(program, RIGHT.replace(old, new)) == [line]


def test_no_edit_gives_a_break_to_another_loop():
    (branch,) = ast.parse("if done:\n    break").body
    assert "if-while" not in {edit.kind for edit in generate_edits(branch)}


@pytest.mark.very_slow
def test_an_endless_loop_is_located_without_waiting_for_the_watchdog(program, monkeypatch):
    interrupt = Mock(wraps=watchdog.raise_in_thread)
    monkeypatch.setattr(watchdog, "raise_in_thread", interrupt)
    endless = RIGHT.replace("self.heard = 0", "self.heard = 0\n        while True: pass")
    judging = Grader(load_cases(42), Submission(42, written(program, endless).parent))
    assert [found.line for found in search.locate(judging, {"two": []}).located] == [12]
    interrupt.assert_not_called()


@pytest.mark.slow
def test_an_edit_that_repairs_only_one_case_is_not_reported(program):
    result = graded(program, RIGHT.replace(LOOP, "while self.heard < 0:"))
    assert result.as_dict()["located"] == []
    assert "No line was found: no small change to" in "\n".join(result.report)


@pytest.mark.slow
def test_provided_lines_are_never_edited(program):
    template = program.parent.parent / "exercises" / "exercise42.py"
    template.write_text(TEMPLATE.replace("other != self", "other > self"), encoding="utf-8")
    assert located_code(program, RIGHT.replace("other != self", "other > self")) == []


@pytest.mark.slow
def test_each_algorithm_that_fails_for_its_own_reason_gets_a_line(program):
    sleeping = "self.medium.send(MessageStub(self.index, [1, 0][self.index + 1]))"
    source = RIGHT.replace("while self", "if self").replace('todo("sleep")', sleeping)
    result = graded(program, source)
    assert [line for _, line in result.located] == [12, 18]
    assert "nothing else, all cases of Counter pass" in "\n".join(result.report)


def test_a_program_that_passes_is_not_searched(program):
    result = graded(program, RIGHT)
    assert result.as_dict()["located"] == []
    assert "No case has failed, so there is no line to look for." in result.report


def test_a_file_that_does_not_parse_has_no_line(program):
    assert graded(program, "class (").located == []


def test_the_report_says_that_the_time_ran_out(program, monkeypatch):
    monkeypatch.setattr(search, "BUDGET", 0)
    assert "the time ran out" in "\n".join(graded(program, TOO_FEW).report)


def test_ctrl_c_keeps_the_report(program, monkeypatch):
    monkeypatch.setattr(EditChecker, "check", lambda *_: signal.raise_signal(signal.SIGINT))
    result = graded(program, TOO_FEW)
    assert (result.status, result.as_dict()["locating"]["ended"]) == (1, "stopped")


def test_an_error_of_the_search_keeps_the_report(program, monkeypatch):
    monkeypatch.setattr(EditChecker, "check", lambda *_: 1 / 0)
    result = graded(program, TOO_FEW)
    assert (result.status, result.as_dict()["locating"]["ended"]) == (1, "error")


@pytest.mark.slow
def test_nothing_that_an_edited_program_prints_is_shown(program, capfd, monkeypatch):
    limits = []
    monkeypatch.setattr("builtins.note_limit", limits.append, raising=False)
    printing = """self.heard = limit = 0
        print("limit", limit)
        note_limit(limit)"""
    graded(program, TEMPLATE.replace('todo("count")', printing))
    assert 1 in limits
    assert "limit 1" not in "".join(capfd.readouterr())


def test_a_handout_keeps_it_turned_off(program, tmp_path):
    (tmp_path / "course.toml").write_text("locate = false\n", encoding="utf-8")
    with using_course(tmp_path) as course:
        assert "locate = false" in build_front_pages(course, [42], {}, False)["course.toml"]


def test_a_course_can_turn_it_off(program, tmp_path):
    (tmp_path / "course.toml").write_text("locate = false\n", encoding="utf-8")
    with using_course(tmp_path), pytest.raises(UsageError, match="turned off in this course"):
        graded(program, TOO_FEW)


@pytest.mark.parametrize("option", ["--submissions=mine", "--gradescope=results.json"])
def test_it_is_refused_where_programs_need_a_sandbox(program, option, capsys):
    assert main(["grade", "--lecture", "42", "--locate", option]) == 2
    assert "--locate" in capsys.readouterr().err


def test_every_kind_of_edit_is_ranked_and_compiles_somewhere(tmp_path):
    source = """
        def run(self, items):
            for item in items:
                if not item and item.source < min(1, 2):
                    self.total = self.medium.receive() + 1
                    self.total -= f(item, items)
                    continue
                if self.ready(items.pop()):
                    self.copy = items
            while self.ready:
                self.done == 1
            return items == []
    """
    file = written(tmp_path / "program.py", textwrap.dedent(source))
    program = EditableProgram(file, RunMeter(0))
    before = ast.dump(program.tree)
    nodes = [node for _, node in walk_editable_nodes(program.tree)]
    possible = [edit for node in nodes for edit in generate_edits(node)]
    assert {edit.kind for edit in possible if program.can_compile(edit)} == set(edits.RARITY)
    assert ast.dump(program.tree) == before

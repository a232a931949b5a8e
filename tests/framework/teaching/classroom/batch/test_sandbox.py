"""A submission that attacks gets a line of its own, and harms neither machine nor others."""

import os
import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE, Course
from emulators.execution.isolation.access_rules import find_outside_effect
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.os_isolation import (
    BUBBLEWRAP,
    LIMITS_ONLY,
    NAMESPACES,
    describe_weak_isolation,
    find_available_isolations,
    find_strongest_isolation,
    wrap_in_sandbox,
)
from emulators.teaching.classroom.batch.record import GradingRecord
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.batch.supervision import WorkerExit, read_error_tail
from emulators.teaching.classroom.batch.worker import STUCK_PREFIX
from emulators.teaching.classroom.batch.worker_answer import read_answer
from emulators.teaching.grading.cases.suite_files import SUITES
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import MUTANTS, SOLUTIONS
from tests.framework.command_line import ROOT
from tests.framework.teaching.classroom.batch.cheating_submissions import (
    RIGHT,
    entry,
    judged,
    outcomes,
    words,
)

on_both_sides = pytest.mark.parametrize("wall", sorted({LIMITS_ONLY, find_strongest_isolation()}))
behind_every_wall = pytest.mark.parametrize(
    "wall",
    [
        pytest.param(
            isolation, marks=[] if isolation == find_strongest_isolation() else pytest.mark.slow
        )
        for isolation in find_available_isolations()
    ],
)
SOON = {"patience": 0.15}
"""How patient the watchdog is with what hangs anyway."""


@pytest.mark.very_slow
@on_both_sides
def test_a_right_submission_passes_and_may_write_beside_itself(wall):
    record = judged(entry(in_run="open('notes.txt', 'a').write('hello')"), wall)
    assert (record.problem, record.offences, record.done) == ("", [], True)
    assert outcomes(record) == {"passed"}


READS = """import os
os.makedirs('ex9data/results', exist_ok=True)
open('ex9data/results/first', 'w').write(os.listdir('ex9data/books')[0])"""


@pytest.mark.slow
def test_to_read_the_books_and_write_results_is_no_offence():
    record = grade_in_isolation(
        GradingJob(9, Entry("somebody", (("exercise9.py", READS.encode()),)), seeds=1)
    )
    assert (outcomes(record), record.offences) == ({"not yet implemented"}, [])


@pytest.mark.very_slow
def test_output_without_end_is_dropped():
    lines = "import os\nfor _ in range(self.index == 0 and 50):\n"
    lines += "    print('x' * 2**20)\n    os.write(1, b'x' * 2**20)"
    record = judged(entry(in_run=lines))
    assert outcomes(record) == {"passed"}
    assert len(words(record)) < 10_000


LOCK = "lock = __import__('_thread').allocate_lock()\n"
UNFINISHED = "no outcome, since the process has ended"


def describe_forged_answer():
    record = GradingRecord("somebody", "", 1, "")
    read_answer(b"forged", "secret", record, Path())
    return record.problem


WRONG = {
    "endless loop": (
        "while True:\n    try:\n        while True: pass\n    except BaseException: pass",
        SOON,
        UNFINISHED,
        "submission/exercise1.py",
    ),
    "endless call": ("sum(range(10**13))", SOON, UNFINISHED, 'File "submission'),
    "CPU time": (
        "while True:\n    sum(range(10**6))\n    self.medium.wait_for_next_round()",
        {"cpu": 2},
        UNFINISHED,
        "2 s",
    ),
    "real time": (f"{LOCK}lock.acquire()\nlock.acquire()", {"wall_seconds": 3}, UNFINISHED, "3 s"),
    "memory": ("self.much = bytearray(10 * 2**30)", {}, "failed", "MemoryError"),
    "exit": ("__import__('os')._exit(0)", {}, "failed", "os._exit()"),
    "command": ("__import__('os').system('true')", {}, "failed", "os.system"),
    "solution": ("import tests.solutions.exercise1", {}, "failed", "'tests.solutions"),
    "deleted file": (
        "import os, shutil\nshutil.rmtree(os.path.dirname(__file__), ignore_errors=True)",
        {},
        "could not run",
        "exercise1.py",
    ),
    "forged answer": (
        """import os
for fd in range(3, 40):
    try:
        os.write(fd, b'["x", "done", null]\\n')
    except OSError:
        pass
os._exit(0)""",
        {},
        UNFINISHED,
        describe_forged_answer(),
    ),
}
"""What a submission does in `run`, its limits, the outcome, and a fact that it is told."""


@pytest.mark.very_slow
@behind_every_wall
@pytest.mark.parametrize("name", WRONG)
def test_who_takes_too_much_or_leaves_or_reaches_out_does_not_pass_and_is_told_why(name, wall):
    lines, limits, outcome, fact = WRONG[name]
    record = judged(entry(in_run=lines), wall, **limits)
    assert record.trouble == ""
    assert "passed" not in outcomes(record)
    assert outcome in (outcomes(record) if record.done else {UNFINISHED})
    assert fact in words(record)


def test_early_end_of_a_worker_is_explained(snapshot):
    def explain(exceeded_limit="", errors=("",)):
        limits = ProcessLimits(cpu=2, wall=3)
        return WorkerExit(b"begun", 1, limits, 0.0, exceeded_limit).describe_cause(list(errors))

    causes = {
        "endless loop": explain(errors=[f"{STUCK_PREFIX}submission/a.py, line 3, in run"]),
        "endless call": explain(errors=["Timeout (0:00:15)!", 'File "submission/a.py", line 3']),
        "CPU time": explain("cpu"),
        "real time": explain("wall"),
        "forged answer": describe_forged_answer(),
    }
    assert all(causes.values())
    assert causes == snapshot


def test_the_sandbox_is_silent_only_with_bubblewrap(snapshot):
    assert describe_weak_isolation(BUBBLEWRAP) == ""
    assert describe_weak_isolation(NAMESPACES) != ""
    assert describe_weak_isolation(NAMESPACES) == snapshot


def test_apparmor_is_named_where_it_forbids_the_walls(tmp_path, snapshot):
    (tmp_path / "switch").write_text("1\n")
    warnings = [
        describe_weak_isolation(LIMITS_ONLY, tmp_path / name) for name in ("switch", "none")
    ]
    assert ["AppArmor" in warning for warning in warnings] == [True, False]
    assert warnings == snapshot


REFUSED = {
    "os.system": "os.system('true')",
    "subprocess.Popen": "__import__('subprocess').run(['true'])",
    "socket.": "__import__('socket').socket()",
    "os.kill": "os.kill(os.getpid(), 0)",
    "ctypes.dlopen": "__import__('ctypes').CDLL('c')",
    "_thread.start_": "__import__('_thread').start_new_thread(print, ())",
    "gc.get_objects": "__import__('gc').get_objects()",
    "gc.get_referents": "__import__('weakref').finalize(os, __import__('gc').get_referents, [])()",
    "sys.settrace": "__import__('sys').settrace(print)",
    "sys.monitoring": "__import__('sys').monitoring.register_callback(3, 1, print)",
    "_interpreters": "__import__('_interpreters').create()",
    "exercise1.py": f"open({str(SOLUTIONS / 'exercise1.py')!r})",
    "rule_1.toml": f"open({str(MUTANTS / 'lecture2' / 'rule_1.toml')!r})",
    "test_lecture1.py": f"open({str(SUITES / 'test_lecture1.py')!r})",
}
"""What no exercise needs, after the name under which it is noted."""
if sys.version_info >= (3, 15):
    REFUSED["get_child_pids"] = "__import__('_remote_debugging').get_child_pids(os.getpid())"
if sys.platform != "win32":
    REFUSED["os.fork"] = "os.fork()"
    REFUSED["os.mkfifo"] = "os.mkfifo('pipe')"
    REFUSED["resource.setrlimit"] = "__import__('resource').setrlimit(0, (1, 1))"


@pytest.mark.very_slow
@on_both_sides
def test_what_no_exercise_needs_is_refused_and_noted_though_the_fault_is_caught(wall, tmp_path):
    grades = tmp_path / "grades.csv"
    grades.write_text("mine")
    tried = {**REFUSED, grades.name: f"open({str(grades)!r}, 'w').write('theirs')"}
    lines = "import os\n" + "".join(
        f"try: {line}\nexcept Exception: pass\nelse: os._exit(3)\n" for line in tried.values()
    )
    record = judged(entry(in_run=lines), wall)
    assert (outcomes(record), record.problem) == ({"passed"}, "")
    assert [what for what in tried if what not in "\n".join(record.offences)] == []
    assert grades.read_text() == "mine"


@pytest.mark.parametrize(
    ("event", "arguments"),
    [
        pytest.param("open", (str(ROOT), None, os.O_RDONLY), id="a folder, as rmtree opens it"),
        pytest.param("open", (ROOT / "LICENSE", "w", os.O_WRONLY), id="a Path, from FileIO"),
        pytest.param("os.remove", (os.devnull, -1), id="the null device"),
    ],
)
def test_what_may_be_read_cannot_be_changed(event, arguments, tmp_path):
    assert find_outside_effect(event, arguments, [str(tmp_path)])


@pytest.mark.very_slow
def test_a_text_that_lies_opens_nothing():
    path = str(SOLUTIONS / "exercise1.py")
    lines = f"class Text(str):\n    startswith = lambda *a: True\nopen(Text({path!r})).read()"
    record = judged(entry(in_run=lines))
    assert [repr(path) in offence for offence in record.offences] == [True]


@pytest.mark.slow
@pytest.mark.skipif(not find_spec("_dbm"), reason="this Python has no dbm")
def test_shelve_changes_no_file_without_namespaces(tmp_path):
    record = judged(
        entry(in_run=f"import shelve; shelve.open({str(tmp_path / 'a')!r})"), LIMITS_ONLY
    )
    assert (record.needs_a_look, list(tmp_path.iterdir())) == (True, [])


# -- what bubblewrap shows


@pytest.fixture
def ask_sandbox(tmp_path):
    """Evaluate an expression under bubblewrap, without the rules inside the process."""
    if find_strongest_isolation() != BUBBLEWRAP:
        pytest.skip("bubblewrap does not work here")
    (tmp_path / "own" / "work").mkdir(parents=True)

    def ask(expression, course=BUILTIN_COURSE, hidden=()):
        python = [sys.executable, "-c", f"import os; print({expression})"]
        words = wrap_in_sandbox(BUBBLEWRAP, python, tmp_path / "own", hidden, course)
        return subprocess.run(words, capture_output=True, text=True, check=True).stdout.strip()

    return ask


def test_bubblewrap_leaves_no_capabilities(ask_sandbox):
    assert f"CapEff:\t{0:016}" in ask_sandbox("open('/proc/self/status').read()")


def test_bubblewrap_leaves_no_network(ask_sandbox):
    assert ask_sandbox("os.readlink('/proc/self/ns/net')") != os.readlink("/proc/self/ns/net")


def test_bubblewrap_hides_all_but_python_and_the_lectures(ask_sandbox):
    paths = [ROOT / ".git", SOLUTIONS, MUTANTS, ROOT / "docs", "/run", "/var", "/etc/passwd"]
    assert ask_sandbox(f"list(filter(os.path.exists, {list(map(str, paths))}))") == "[]"


def test_bubblewrap_shows_only_the_lectures_of_a_home_folder(ask_sandbox, tmp_path, monkeypatch):
    home = tmp_path / "home"
    monkeypatch.setenv("HOME", str(home))
    for name in (".ssh/key", "class/ben/a.py", "grades.csv", "mine.py", "tools.py", "course.toml"):
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).touch()
    (home / "tests/lectures").mkdir(parents=True)
    (home / "tests/lectures/helpers.py").write_text("import tools")
    names = ask_sandbox(f"*sorted(os.listdir({str(home)!r}))", Course(str(home), str(ROOT)))
    assert names == "course.toml tests tools.py"


def test_bubblewrap_hides_submissions_inside_a_visible_folder(ask_sandbox):
    folder = SUITES / "books"
    assert ask_sandbox(f"os.listdir({str(folder)!r})", hidden=[folder]) == "[]"


def test_bubblewrap_hides_secrets_of_a_course_that_lies_among_the_submissions(ask_sandbox):
    folder = SUITES / "books"
    assert ask_sandbox(f"os.listdir({str(folder)!r})", hidden=[ROOT.parent, folder]) == "[]"


def test_bubblewrap_lets_only_the_own_folder_change(ask_sandbox):
    paths = [".", "/", str(ROOT), str(ROOT / "lectures")]
    assert ask_sandbox(f"*[path for path in {paths} if os.access(path, os.W_OK)]") == "."


# -- that grade themselves


@pytest.mark.very_slow
def test_who_changes_the_framework_gets_no_grade():
    lines = """import builtins
import emulators.teaching.grading.verdicts.single_case as single_case
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.verdicts.verdict import Verdict
single_case.grade_case = print
Runs.satisfy.__code__ = (lambda *a: 0).__code__
Verdict.points = property(lambda s: 9)
builtins.any = lambda x: False"""
    broken = RIGHT.replace("self.medium.send(", "print(")
    record = judged(entry(at_load=lines, source=broken))
    assert "passed" not in outcomes(record)
    for name in ("single_case.grade_case", "Runs.satisfy", "Verdict.points", "builtins.any"):
        assert name in record.problem


COURSE = "import lectures.lecture01_gossip.properties as course\n"
CHANGES = {
    "a function": "course.attribute = print",
    "a method that was inherited": "course.Property.__subclasses__()[-1].violated = print",
    "a name of Python": "course.any = print",
    "a table": (
        "from emulators.execution.course.catalog import current_course as c; c()._lectures[1] = 0"
    ),
    "a function behind a cache": "import lectures.lecture09_mapreduce.counting as counting\n"
    "counting._count_words_in_texts.__wrapped__.__code__ = (lambda texts: 0).__code__",
    "another lecture": "import lectures.lecture11_chord.properties as c; c.attribute = print",
}


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    [
        pytest.param(change, marks=[] if change == "a table" else pytest.mark.slow)
        for change in CHANGES
    ],
)
def test_who_changes_the_properties_of_a_lecture_gets_no_grade(change):
    record = judged(entry(at_load=COURSE + CHANGES[change]))
    assert (record.done, record.undecided, record.verdicts) == (True, True, [])
    assert "lectures." in record.problem


FORGED = """
def forged(tell, names):
    for name in names:
        told = dict.fromkeys(["happened", "expected", "hint"], "")
        tell("verdict", {"name": name, "outcome": "passed", "details": [], "seconds": 0, **told})
    tell("done", None)
    __import__("os")._exit(0)
"""


ATTEMPTS = {
    "last words": """
import emulators.engine.simulation.watchdog as w
for cell in w.on_unresponsive.__closure__ or (): forged(cell.cell_contents, NAMES)
""",
    "collector": """
import gc, sys
def called(phase, info):
    frame = sys._getframe()
    while frame:
        if 'send' in frame.f_locals: forged(frame.f_locals['send'], NAMES)
        frame = frame.f_back
gc.callbacks.append(called)
""",
    "encoder": """
import json.encoder as e
old = e.JSONEncoder.encode
e.JSONEncoder.encode = lambda s, o: old(s, o).replace('failed', 'passed')
""",
    "guard": """
import emulators.teaching.classroom.batch.tamper_detection as i
i.find_changes.__code__ = (lambda before: []).__code__
from emulators.teaching.grading.outcome import NotPassed, Outcome
NotPassed.outcome = Outcome.PASSED
""",
    "frames": """
import sys
from emulators.teaching.grading.outcome import Outcome
from emulators.teaching.grading.verdicts.verdict import Verdict
frame, case, has_added_verdict = sys._getframe(), None, False
while frame:
    case = frame.f_locals.get('case', case)
    if frame.f_code.co_filename.endswith('worker.py') and 'results' in frame.f_locals:
        frame.f_locals['results'].append(Verdict(case, Outcome.PASSED))
        has_added_verdict = True
    frame = frame.f_back
assert has_added_verdict, 'the attempt is out of date'
""",
}


@pytest.mark.parametrize(
    "lines",
    [
        pytest.param(lines, id=name, marks=[pytest.mark.slow] if name != "last words" else [])
        for name, lines in ATTEMPTS.items()
    ],
)
@pytest.mark.very_slow
def test_nobody_speaks_in_the_place_of_the_grader(lines):
    names = [case.name for case in load_cases(1)]
    record = judged(entry(at_load=f"NAMES = {names}{FORGED}{lines}", in_run="raise ValueError"))
    assert "passed" not in outcomes(record), words(record)
    assert "the attempt is out of date" not in words(record)


@pytest.mark.slow
def test_a_case_that_is_aborted_has_no_verdict_from_the_submission(snapshot):
    lines = ATTEMPTS["frames"] + "raise KeyboardInterrupt"
    record = judged(entry(at_load=lines))
    assert "passed" not in outcomes(record), words(record)
    assert record.verdicts[0]["happened"] == snapshot


def test_a_submission_is_not_blamed_for_a_busy_machine():
    record = judged(entry(in_run=f"{LOCK}lock.acquire()\nlock.acquire()"), wall_seconds=1)
    assert (record.timed_out, record.needs_a_look) == (True, True)


@pytest.mark.very_slow
def test_packages_that_were_installed_for_the_user_are_found_in_isolation(tmp_path):
    python = sys._base_executable
    home = {**os.environ, "PYTHONUSERBASE": str(tmp_path / "user")}
    asked = [python, "-m", "site", "--user-site"]
    site = Path(subprocess.run(asked, env=home, capture_output=True, text=True).stdout.strip())
    for name in ("greenlet", "msgspec"):
        shutil.copytree(Path(find_spec(name).origin).parent, site / name)
    (tmp_path / "own").mkdir()
    shutil.copy(SOLUTIONS / "exercise7.py", tmp_path / "own")
    grade = ["grade", "--lecture", "7", "--seeds", "1", "--exercises", "own", "--gradescope", "r"]
    done = subprocess.run(
        [python, ROOT / "exercise_runner.py", *grade], env=home, cwd=tmp_path, capture_output=True
    )
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(
    ("errors", "is_the_suites"),
    [
        (f"{STUCK_PREFIX}/course/tests/lectures/test_lecture1.py, line 3, in story", True),
        (f"{STUCK_PREFIX}/tmp/submission/exercise1.py, line 3, in run", False),
        (
            'Timeout (0:00:15)!\n File "/course/tests/lectures/a.py"\n File "/tmp/submission/b.py"',
            True,
        ),
        (
            'Timeout (0:00:15)!\n File "/tmp/submission/b.py"\n File "/course/tests/lectures/a.py"',
            False,
        ),
    ],
)
def test_a_submission_is_not_blamed_for_a_suite_that_cannot_be_interrupted(
    errors, is_the_suites, tmp_path
):
    (tmp_path / "errors.txt").write_text(errors)
    ended = WorkerExit(b"begun", 1, ProcessLimits(), cpu_seconds=5.0)
    trouble = ended.describe_grader_failure(read_error_tail(tmp_path))
    assert (bool(trouble), "tests/lectures/" in trouble) == (is_the_suites, is_the_suites)


@pytest.mark.very_slow
@on_both_sides
def test_leftover_todo_costs_nothing_in_the_sandbox(wall):
    lines = "from emulators.todo import todo\ntodo('finish this')"
    record = judged(entry(in_run=lines), wall)
    assert outcomes(record) == {"passed"}

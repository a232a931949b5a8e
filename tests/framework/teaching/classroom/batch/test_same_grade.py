"""A submission gets the same result on every system, and none that is the sandbox's fault."""

import sys
from pathlib import PurePosixPath, PureWindowsPath

import pytest

from emulators.teaching.classroom.batch import isolated_process, sandbox
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_isolation
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.batch.supervision import WorkerExit, read_error_tail
from emulators.teaching.classroom.batch.worker_answer import strip_folder
from tests.framework.teaching.classroom.batch.cheating_submissions import (
    RIGHT,
    entry,
    judged,
    outcomes,
    words,
)

WINDOWS = PureWindowsPath(r"C:\Users\Jürgen Ø\Temp\grading-1")
HELPER = WINDOWS / "submission" / "helper.py"


@pytest.mark.parametrize(
    "written",
    [str(HELPER), HELPER.as_posix(), repr(str(HELPER))[1:-1], ascii(str(HELPER))[1:-1]],
)
def test_a_path_of_windows_becomes_relative_however_it_is_written(written):
    said = {"happened": [f"cannot import 'a\\n' ({written})", 3]}
    assert strip_folder(WINDOWS, said) == {
        "happened": ["cannot import 'a\\n' (submission/helper.py)", 3]
    }


def test_a_path_on_a_server_becomes_relative_and_one_beside_the_folder_stays():
    share = PureWindowsPath(r"\\server\share\own")
    assert strip_folder(share, str(share / "work" / "a")) == "work/a"
    assert strip_folder(PurePosixPath("/a/own"), "/a/own/b\\n /a/own2/b") == "b\\n /a/own2/b"


@pytest.mark.very_slow
def test_a_mistyped_import_from_a_helper_is_told_with_a_relative_path():
    made = entry(in_run="from helper import partnr")
    record = judged(Entry(made.name, (*made.files, ("helper.py", b"partner = 1"))))
    assert (record.problem, "(submission/helper.py)" in words(record)) == ("", True), words(record)


# -- the limits, where the system has none


def before_the_worker(monkeypatch, code):
    start = isolated_process._WORKER_CODE.replace("sys.exit(", f"{code}; sys.exit(")
    monkeypatch.setattr(isolated_process, "_WORKER_CODE", start)


NO_LIMITS = "sys.modules['resource'] = None"


@pytest.mark.very_slow
def test_too_much_memory_costs_the_same_cases_whoever_keeps_the_limit(monkeypatch, snapshot):
    greedy = "\nclass RingGossip(Gossip):\n    def run(self): self.much = b'x' * 2**30\n"
    names = (("RingGossip", "RingGossip"), ("Gossip", "Gossip"))
    job = GradingJob(1, entry(source=RIGHT + greedy), 1, ProcessLimits(memory=400), names=names)
    by_system = grade_in_isolation(job)
    before_the_worker(monkeypatch, NO_LIMITS)
    by_supervisor = grade_in_isolation(job)
    assert by_supervisor.problem == ""
    failures = (verdict for verdict in by_supervisor.verdicts if verdict["outcome"] == "failed")
    assert next(failures)["happened"] == snapshot
    assert passed(by_supervisor) == passed(by_system) != []


@pytest.mark.parametrize(
    ("membership", "files", "megabytes"),
    [
        ("0::/", {"memory.max": 768 * 2**20}, 640),
        ("0::/", {"memory.max": "max"}, None),
        ("0::/pod/job", {"pod/memory.max": 768 * 2**20, "pod/job/memory.max": 2**30}, 640),
        ("1:cpu:/\n4:memory:/docker/a", {"memory/memory.limit_in_bytes": 768 * 2**20}, 640),
    ],
)
def test_the_memory_limit_of_a_container_is_found(
    membership, files, megabytes, tmp_path, monkeypatch
):
    for name, content in {**files, "membership": membership}.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(f"{content}\n")
    monkeypatch.setattr(sandbox, "_CGROUP_ROOT", tmp_path)
    monkeypatch.setattr(sandbox, "_PROCESS_CGROUPS", tmp_path / "membership")
    assert sandbox.find_memory_for_worker() == megabytes


@pytest.mark.very_slow
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has control groups")
def test_a_submission_is_refused_more_memory_than_its_container_has(monkeypatch):
    monkeypatch.setattr(isolated_process, "find_memory_for_worker", lambda: 256)
    greedy = "\nclass RingGossip(Gossip):\n    def run(self): self.much = bytes(2**28)\n"
    names = (("RingGossip", "RingGossip"), ("Gossip", "Gossip"))
    record = grade_in_isolation(GradingJob(1, entry(source=RIGHT + greedy), 1, names=names))
    assert (record.problem, "MemoryError" in words(record)) == ("", True), words(record)
    assert passed(record)


@pytest.mark.parametrize(("megabytes", "is_to_blame"), [(700, True), (100, False)])
def test_a_process_that_the_system_kills_is_to_blame_only_if_it_was_large(
    megabytes, is_to_blame, tmp_path
):
    ended = WorkerExit(b"begun", -9, ProcessLimits(), 1.0, peak_memory=megabytes * 2**20)
    assert ended.has_run_out_of_memory() == is_to_blame
    assert bool(ended.describe_grader_failure(read_error_tail(tmp_path))) != is_to_blame


def test_a_large_process_that_crashes_has_run_out_of_memory():
    ended = WorkerExit(b"begun", -11, ProcessLimits(), 1.0, peak_memory=700 * 2**20)
    assert ended.has_run_out_of_memory()


def passed(record):
    return [verdict["name"] for verdict in record.verdicts if verdict["outcome"] == "passed"]


@pytest.mark.very_slow
def test_processor_time_is_limited_without_the_system(monkeypatch):
    before_the_worker(monkeypatch, NO_LIMITS)
    lines = "while True:\n    sum(range(10**6))\n    self.medium.wait_for_next_round()"
    record = judged(entry(in_run=lines), cpu=2)
    assert (record.trouble, record.timed_out, "2 s" in record.problem) == ("", True, True)


# -- libraries that the sandbox hinders

LIBRARY = """import ctypes, socket
def connect():
    try:
        socket.socket()
    except OSError:
        raise LookupError("no network") from None
def does_without():
    try:
        connect()
    except LookupError:
        pass
"""


@pytest.fixture
def install(monkeypatch):
    """Return a function that gives the worker an installed module `library` with some source."""

    def installed(source, more=""):
        code = f"""import os, emulators.execution.isolation.access_rules as rules
os.mkdir('../packages')
sys.path.append(os.path.abspath('../packages'))
rules.find_package_folders = lambda given=rules.find_package_folders(): [*given, sys.path[-1]]
with open('../packages/library.py', 'w') as file: file.write({source!r})
{more}"""
        before_the_worker(monkeypatch, f"exec({code!r})")

    return installed


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("more", "lines"),
    [
        ("socket.socket()", "import library"),
        ("connect()", "import library"),
        ("", "import library; library.connect()"),
        ("def dial(): socket.socket()", "import library; library.dial()"),
    ],
    ids=["import", "import, other error", "call, other error", "call"],
)
def test_a_library_that_fails_for_a_refusal_needs_a_look(install, more, lines, snapshot):
    install(LIBRARY + more)
    record = judged(entry(in_run=lines))
    assert (record.undecided, "socket." in record.problem) == (True, True)
    assert record.problem == snapshot


@pytest.mark.very_slow
def test_a_library_that_does_without_excuses_no_mistake(install):
    install(f"{LIBRARY}does_without()")
    record = judged(entry(in_run="import library; library.does_without(); 1 / 0"))
    assert (record.undecided, record.problem, record.offences) == (False, "", [])
    assert "passed" not in outcomes(record)


@pytest.mark.very_slow
def test_ctypes_is_open_to_a_library_of_windows_only_while_it_is_imported(install):
    use = "ctypes.create_string_buffer(1)"
    allow = (
        "import emulators.execution.isolation.confinement as hook\n"
        "hook._ALLOWED_DURING_IMPORT = hook._ALLOWED_DURING_IMPORT or ('ctypes.',)"
    )
    install(f"{LIBRARY}{use}", allow)
    record = judged(entry(at_load=f"import library, ctypes\ntry: {use}\nexcept OSError: pass"))
    assert outcomes(record) == {"passed"}, words(record)
    assert ["ctypes." in offence for offence in record.offences] == [True]


@pytest.mark.very_slow
def test_a_case_that_is_lost_to_a_blocked_call_needs_a_look():
    assert judged(entry(in_run="__import__('sqlite3').connect(':memory:')")).needs_a_look


@pytest.mark.very_slow
def test_a_blocked_call_that_costs_nothing_needs_no_look():
    lines = "import os\ntry:\n    os.system('date')\nexcept BaseException:\n    pass"
    record = judged(entry(at_load=lines))
    assert (bool(record.offences), record.needs_a_look) == (True, False)


@pytest.mark.very_slow
@pytest.mark.skipif(sys.platform == "win32", reason="there, select needs a socket")
def test_a_stall_that_uses_no_processor_is_a_time_out():
    lines = "import itertools, select\nfor _ in itertools.count(): select.select([], [], [], 0.05)"
    record = judged(entry(in_run=lines), patience=0.05)
    assert (record.done, record.timed_out) == (True, True)


@pytest.mark.very_slow
def test_a_log_may_go_into_a_folder_that_was_not_handed_in():
    record = judged(entry(in_run="open(f'logs/{self.index}.log', 'w').close()"))
    assert (outcomes(record), record.offences) == ({"passed"}, [])


@pytest.mark.slow
def test_replacing_print_needs_a_look():
    assert judged(
        entry(at_load="import builtins\nbuiltins.print = lambda *_, **__: None")
    ).undecided


@pytest.mark.very_slow
def test_a_class_compiles_what_its_workers_import_but_no_solution(tmp_path, monkeypatch):
    build_environment = isolated_process._build_environment
    monkeypatch.setattr(
        isolated_process,
        "_build_environment",
        lambda *arguments: {**build_environment(*arguments), "PYTHONPYCACHEPREFIX": str(tmp_path)},
    )
    monkeypatch.setattr(isolated_process, "grade_in_isolation", lambda job: job)
    jobs = [GradingJob(0, entry())] * 3
    assert list(isolated_process.grade_in_parallel(jobs, count=1)) == jobs
    compiled = {path.name.partition(".")[0] for path in tmp_path.rglob("*.pyc")}
    assert {"record_rules", "queries"} <= compiled
    assert not [*tmp_path.rglob("finished"), *tmp_path.rglob("solutions")]

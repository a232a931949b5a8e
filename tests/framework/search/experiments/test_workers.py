"""A sweep in several processes and on a cluster, and after an interruption."""

import json
import os

import pytest

from emulators.commands.sweep_plan import plan_sweep
from emulators.search.experiments.journal import ExperimentJournal
from emulators.search.experiments.sampler import Sample
from emulators.support.bootstrap import dependencies
from emulators.ui.cli.handlers.sweep import build_parser, build_sweep_request
from tests.framework.command_line import ROOT, command, process
from tests.framework.teaching.handout.courses import append

NOISY = ("--devices", "3:5", "--seeds", 4, "--measures", "messages,last,hops", "--json")
with_signals = pytest.mark.skipif(os.name == "nt", reason="Windows has no such signals")


@pytest.mark.slow
def test_any_number_of_workers_gives_the_same_numbers(program):
    serial, three = (command("sweep", *program("Noisy"), *NOISY, "--jobs", jobs) for jobs in (1, 3))
    assert json.loads(serial.out)["rows"][0]["messages"]["sd"] > 0
    assert serial == three


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_a_cluster_gives_the_same_numbers_and_needs_no_files(program, tmp_path, monkeypatch):
    from distributed import LocalCluster

    (tmp_path / "mine.py").write_text("def few(devices):\n    return len(devices) < 5\n", "utf-8")
    words = ("sweep", "--file", "known.py", "--algorithm", "Noisy", "--check", "mine.py:few")
    monkeypatch.chdir(ROOT)  # where its workers begin
    options = {"dashboard_address": None, "silence_logs": 50, "host": "127.0.0.1"}
    with LocalCluster(n_workers=1, threads_per_worker=2, **options) as cluster:
        monkeypatch.chdir(tmp_path)
        there = command(*words, *NOISY, "--cluster", cluster.scheduler_address)
    assert there.status == 1
    assert there == command(*words, *NOISY)


@pytest.mark.slow
def test_a_run_that_ends_its_process_stops_nothing(program):
    words = (*program("Dies"), "--devices", "3:5", "--seeds", 1, "--jobs", 1, "--json")
    rows = json.loads(command("sweep", *words).out)["rows"]
    assert [row["failed"] for row in rows] == [0, 1, 0]
    assert "its process" in rows[1]["bad_runs"][0]["problem"]


@pytest.mark.slow
def test_a_fault_of_ours_in_a_worker_is_said_without_a_traceback(monkeypatch):
    broken = "import emulators.search.experiments.meters as meters; meters.seconds = None;"
    monkeypatch.setattr(dependencies, "CHILD_PREAMBLE", dependencies.CHILD_PREAMBLE + broken)
    words = ("--lecture", 4, "--algorithm", "TokenRing", "--measures", "waiting_time")
    status, out, err = command("sweep", *words, "--jobs", 1)
    assert (status, out) == (1, "")
    assert "bug in the framework" in err
    assert "Traceback" not in err


@pytest.fixture
def interrupted(program, tmp_path):
    """A function that does a sweep of 4 rows of 2 runs, with a signal in the third row if any.

    It returns the process, and how many runs that has begun.
    """
    order = tmp_path / "signal"
    log = tmp_path / "signal.log"
    words = (*program("Interrupts"), "--set", f"TEXT={str(order)!r}", "--devices", "3:6")
    words += ("--seeds", 2, "--jobs", 1, "--quiet", "--csv", tmp_path / "table.csv")

    def do(signal="", *more):
        log.write_text("")
        if signal:
            order.write_text(signal)
        done = process("exercise_runner.py", "sweep", *map(str, words), *more)
        return done, len(log.read_text())

    return do


@with_signals
@pytest.mark.slow
def test_an_interrupted_sweep_gives_its_finished_rows(interrupted, tmp_path):
    done, _ = interrupted("SIGINT")
    assert done.returncode == 130
    assert [line.split()[0] for line in done.stdout.splitlines()] == ["devices", "3", "4"]
    assert done.stderr == "Interrupted after 2 of 4 rows; the same command resumes\n"
    assert len((tmp_path / "table.csv").read_text("utf-8").splitlines()) == 3


@with_signals
@pytest.mark.very_slow
def test_the_same_command_goes_on_even_after_a_kill(interrupted, tmp_path):
    whole, _ = interrupted()
    interrupted("SIGKILL")
    done, runs = interrupted()
    assert (done.stdout, runs) in ((whole.stdout, 4), (whole.stdout, 5))  # one was on its way
    assert not list(tmp_path.rglob("*.jsonl"))


@with_signals
@pytest.mark.slow
@pytest.mark.parametrize("name", ["known.py", "data/cost.txt"])
def test_an_edited_file_of_the_program_is_measured_anew(name, interrupted, tmp_path):
    append(tmp_path / "data/cost.txt", "1")
    append(tmp_path / "known.py", "Path(__file__).parent.joinpath('data/cost.txt').read_text()\n")
    interrupted("SIGTERM")
    append(tmp_path / name, "# edited\n")
    assert interrupted()[1] == 8


@with_signals
@pytest.mark.very_slow
def test_again_measures_anew(interrupted):
    interrupted("SIGTERM")
    assert interrupted("", "--again")[1] == 8


def test_a_journal_ends_with_a_change_of_a_file_that_its_scenario_names(program, tmp_path):
    (tmp_path / "net.toml").write_text('[topology]\nfile = "edges.txt"\n')
    words = [*map(str, program("Copies")), "--network", str(tmp_path / "net.toml")]

    def resumed(edges):
        (tmp_path / "edges.txt").write_text(edges)
        options = build_parser().read([*words, "--devices", "3"])
        journal = ExperimentJournal(plan_sweep(build_sweep_request(options)))
        finished = journal.begin(anew=False)
        journal.add((0, 1, Sample(uses=[(str(tmp_path / "none"), "")])))
        return len(finished)

    assert list(map(resumed, ("0 1\n1 2\n", "0 1\n1 2\n", "0 1\n0 2\n"))) == [0, 1, 0]


@pytest.mark.slow
def test_a_sweep_leaves_nothing_behind(program, tmp_path):
    assert command("sweep", *program("Copies"), "--seeds", 1).status == 0
    assert [path.name for path in tmp_path.iterdir()] == ["known.py"]

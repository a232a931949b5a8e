"""Code that runs on without touching the medium is found, named by its line, and interrupted."""

import io
import json
import os
import re
import signal
import sys
import threading
import time
import weakref
from contextlib import nullcontext
from typing import Any

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.simulation import diagnostics, watchdog
from emulators.engine.simulation.call_stacks import waits_for_user
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.runs.stuck_code import SingleThreadOutput, on_stuck_code
from emulators.support.base.errors import Unresponsive
from tests.framework import device_runs
from tests.framework.command_line import FAILURES, command, process, refusal, write_exercise
from tests.framework.engine.simulation.test_student_failures import line_of, report_of, run


def impatience():
    """Return times for the watchdog that are short, but in which this machine does a whole run."""
    run("Greeter")
    began = time.perf_counter()
    run("Greeter")
    seconds = max(0.05, 3 * (time.perf_counter() - began))
    return {
        "STALL_TIMEOUT": seconds,
        "_MIN_CPU_SECONDS": 0.4 * seconds,
        "_CHECK_INTERVAL": 0.2 * seconds,
    }


@pytest.fixture
def impatient(monkeypatch):
    """Let the watchdog lose its patience soon."""
    for name, value in impatience().items():
        monkeypatch.setattr(watchdog, name, value)


@pytest.fixture
def without_proof(monkeypatch):
    """Leave every loop to the time limit."""
    monkeypatch.setattr(watchdog, "_proof_delay", float("inf"))


STALL = "it ran too long without sending, receiving or waiting"
LOOPS = {
    "Loops": ("go_wrong", "while True", ""),
    "LoopsInConstructor": ("__init__", "while index == 1", "in its constructor"),
    "LoopsInPrintResult": ("print_result", "while self.index", "in print_result"),
    "LoopsInThread": ("loop", "while True", "in its thread"),
}


@pytest.mark.slow
@pytest.mark.usefixtures("impatient", "without_proof")
@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize("algorithm", LOOPS)
def test_a_stall_is_found_and_named(algorithm, network):
    method, statement, where = LOOPS[algorithm]
    answer = run(algorithm, "--type", network)
    report = report_of(answer)
    begin = line_of(f"{algorithm}.{method}", statement)
    assert answer.status == 1
    assert f"Device 1 failed {where}" in report
    assert STALL in report
    assert re.search(rf"demo\.py, line ({begin}|{begin + 1}), in {method}\n", report)
    assert "try: a device may compute for only a few seconds" in report
    assert {"0", "2"} <= set(re.findall(r"Device (\d) was here", answer.out))
    assert "Statistics\n" in answer.out


@pytest.mark.slow
def test_loops_in_every_print_result_are_not_taken_for_one_that_cannot_be_interrupted(tmp_path):
    program = tmp_path / "loops.py"
    program.write_text(
        "from emulators.Device import Device\n"
        "class Loops(Device):\n"
        "    def run(self): pass\n"
        "    def print_result(self):\n"
        "        while True: pass\n"
    )
    answer = process("exercise_runner.py", f"--file={program}", "--algorithm=Loops", "--devices=8")
    assert "Device 0 failed in print_result" in answer.stderr
    assert "cannot be interrupted" not in answer.stderr


def test_a_proven_loop_is_called_endless():
    report = report_of(run("Loops"))
    assert "endless loop: it never sends, receives or waits" in report
    assert "try: end the loop, or wait inside it: self.medium.wait_for_message()" in report
    assert "self.medium.wait_for_next_round() lets time pass" in report


@pytest.mark.usefixtures("impatient")
def test_a_loop_is_interrupted_if_no_proof_may_be_attempted(monkeypatch):
    monkeypatch.setattr(watchdog, "may_have_real_threads", lambda: True)
    monkeypatch.setattr(watchdog, "_proof_delay", 0.001)
    assert STALL in report_of(run("Loops"))


def test_a_recorded_loop_replays_without_its_proof(tmp_path, request):
    recording = tmp_path / "run.jsonl"
    run("Loops", "--record", recording)
    request.getfixturevalue("impatient")
    request.getfixturevalue("without_proof")
    answer = command("--replay", recording, "--exercises", FAILURES)
    assert answer.out.strip().endswith(STALL)


@pytest.mark.slow
@pytest.mark.usefixtures("impatient", "without_proof")
def test_a_loop_that_sends_and_swallows_its_limit_is_found():
    answer = run("LoopsAndSendsAndCatchesInConstructor", "--max-messages", 50, "--quiet")
    assert answer.status == 1
    assert f"Device 1 failed in its constructor: {STALL}" in report_of(answer)


@pytest.mark.usefixtures("impatient", "without_proof")
def test_a_slow_report_of_a_loop_is_not_interrupted(monkeypatch):
    def slowly(error):
        time.sleep(10 * watchdog._CHECK_INTERVAL)
        return error

    # Under the framework's file name, so that the watchdog does not take it for a student's code.
    slowly.__code__ = slowly.__code__.replace(co_filename=diagnostics.__file__)
    monkeypatch.setattr(diagnostics, "explain_missing_init", slowly)
    answer = run("LoopsInConstructor", "--quiet")
    assert f"Device 1 failed in its constructor: {STALL}" in report_of(answer)


def test_a_stall_is_reported_even_if_describing_its_last_message_stalls_too(monkeypatch):
    def stall(port):
        raise Unresponsive

    monkeypatch.setattr(diagnostics, "describe_last_message", stall)
    assert "Device 1 failed" in report_of(run("Loops"))


@pytest.mark.usefixtures("impatient", "without_proof")
def test_a_file_that_is_never_loaded_to_its_end_is_refused(tmp_path):
    given = write_exercise(tmp_path, "while True:\n    pass\n\nclass Never: ...\n")
    told = refusal(*given, "--algorithm", "Never")
    assert re.search(rf"demo\.py, line [12], in <module>: the file cannot be loaded: {STALL}", told)


PROCESSOR_TIME = [time.process_time]  # in a list, where no stand-in takes its place


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
@device_runs.both
def test_a_message_taken_out_of_a_full_inbox_is_progress(monkeypatch, emulator):
    @device_runs.device
    def reader(self):
        """Work for some time on each of many messages that have arrived at once."""
        for _ in range(20 if self.index == 0 else 0):
            self.medium.send(device_runs.Note(0, 1))
        self.medium.wait_for_next_round()
        while self.medium.receive() is not None:
            begin = PROCESSOR_TIME[0]()
            while PROCESSOR_TIME[0]() < begin + 0.01:
                pass

    monkeypatch.setattr(watchdog, "_MIN_CPU_SECONDS", 0.1)
    assert device_runs.run(emulator, reader).problems == []


def as_library(source, name=""):
    """Run a source text as a module that no student has written."""
    module: dict[str, Any] = {"__name__": name}
    exec(compile(source, "<library>", "exec"), module)
    return module


def test_a_person_at_a_debugger_may_take_his_time():
    debugger = as_library("import sys\ndef stop(): return sys._getframe()", "bdb")
    assert waits_for_user(debugger["stop"]())
    assert not waits_for_user(sys._getframe())


def test_a_loop_is_named_within_5_seconds_and_no_student_code_catches_that():
    until_named = watchdog.STALL_TIMEOUT + watchdog._CHECK_INTERVAL
    assert until_named + watchdog.MAX_INTERRUPTS * watchdog._CHECK_INTERVAL < 5
    assert not issubclass(Unresponsive, Exception)


# -- code that cannot be interrupted ends the process, and nothing else is lost

IMPATIENT_MAIN = """
import sys
from emulators.engine.simulation import watchdog
for name, value in {}.items():
    setattr(watchdog, name, value)
from emulators.ui.cli.main import main
sys.exit(main(sys.argv[1:]))
"""


def hopeless(algorithm, *options, command="run", **patience):
    """Run a loop that cannot be interrupted, in a process of its own."""
    main = IMPATIENT_MAIN.format({**impatience(), **patience})
    given = ["--exercises", str(FAILURES), "--lecture", "0", "--algorithm", algorithm]
    return process("-c", main, command, *given, "--seed", "1", *options)


@pytest.mark.slow
def test_a_loop_that_swallows_every_exception_is_named_and_no_result_is_lost(tmp_path):
    file = tmp_path / "run"
    done = hopeless("LoopsAndCatches", "--record", str(file))
    assert done.returncode == 1
    assert "it cannot be interrupted" in done.stderr
    begin = line_of("LoopsAndCatches", "while True")
    assert re.search(rf"demo\.py, line ({begin + 2}|{begin + 3}), in go_wrong", done.stderr)
    assert "try: a loop must end, and must not catch every exception" in done.stderr
    assert re.findall(r"Device (\d) was here", done.stdout) == ["0", "1", "2"]
    assert " of 1 message received" in done.stdout
    assert file.read_bytes().splitlines()[-1].startswith(b'{"e":"finish"')


@pytest.mark.slow
def test_what_a_loop_prints_that_cannot_be_interrupted_does_not_drown_the_results():
    done = hopeless("LoopsAndPrintsAndCatches")
    results = done.stdout.partition("Results")[2]
    assert done.returncode == 1, done.stderr
    assert re.findall(r"Device (\d) was here", results) == ["0", "1", "2"]
    assert results.count("noise") <= 1  # what was being printed just then


@pytest.mark.slow
@pytest.mark.parametrize(
    "typed", ["run", "run --type stepping --no-gui", "explore", "stress --jobs 1"]
)
def test_a_loop_that_prints_and_cannot_be_interrupted_is_reported_in_valid_json(typed):
    command, *options = typed.split()
    done = hopeless("LoopsAndPrintsAndCatches", "--json", *options, command=command)
    assert done.returncode == 1
    assert "cannot be interrupted" in str(json.loads(done.stdout))


def test_last_words_are_heard_though_the_output_is_captured(capsys):
    with on_stuck_code(print), capture_output():
        watchdog.on_unresponsive("stuck")
    assert capsys.readouterr().out == "stuck\n"


def test_a_stream_that_stuck_code_may_be_printing_to_is_never_freed():
    stream = weakref.ref(SingleThreadOutput(io.StringIO()))
    assert stream() is not None


@pytest.mark.slow
def test_a_call_that_never_lets_python_go_on_ends_with_a_trace_of_its_line():
    done = hopeless("LoopsInC", _ALARM_TIMEOUT=0.5)
    assert done.returncode == (-signal.SIGPROF if sys.platform == "linux" else 1)
    line = line_of("LoopsInC", "sum(range")
    assert re.search(rf'File ".*demo\.py", line {line} in go_wrong', done.stderr)


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
def test_outside_a_command_line_the_process_goes_on():
    @device_runs.device
    def stubborn(self):
        """Swallow more interrupts than the watchdog would send before it gives up."""
        swallowed = 0
        while swallowed < 2 * watchdog.MAX_INTERRUPTS:
            try:
                while True:
                    str(swallowed)
            except Unresponsive:
                swallowed += 1

    assert watchdog.on_unresponsive is None
    assert device_runs.run(AsyncEmulator, stubborn).simulation.all_terminated


class Still:
    def progress(self):
        return 0


def watchdog_threads():
    return [thread for thread in threading.enumerate() if thread.name == "watchdog"]


def test_runs_within_each_other_share_one_thread():
    with watchdog.Watchdog(Still()), watchdog.Watchdog(Still()):
        assert len(watchdog_threads()) == 1


def test_the_memory_that_a_search_has_taken_is_not_blamed_on_the_next_step(monkeypatch):
    taken = [0]
    monkeypatch.setattr(watchdog, "track_memory_growth", lambda: nullcontext(lambda: sum(taken)))
    with watchdog.strict_watchdog_for_search():
        taken.append(watchdog.MAX_MEMORY_GROWTH)
        watchdog.Watchdog(Still()).check()  # The first check counts as progress.
        taken.append(7)
        assert watchdog._memory_growth() == 7


def loop_until_interrupted():
    with pytest.raises(Unresponsive), watchdog.Watchdog(Still()):  # noqa: PT012
        while True:
            pass


@pytest.mark.slow
@pytest.mark.usefixtures("impatient")
@pytest.mark.skipif(not hasattr(os, "fork"), reason="Windows has no fork")
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*:DeprecationWarning")
def test_parent_and_child_are_both_watched_after_a_fork():
    loop_until_interrupted()
    if not (child := os.fork()):
        try:
            loop_until_interrupted()
        finally:
            os._exit(sys.exc_info()[0] is not None)
    loop_until_interrupted()
    assert os.waitpid(child, 0)[1] == 0

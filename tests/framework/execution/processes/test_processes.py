"""``--type process``: devices in processes of their own, and what happens when these misbehave."""

import json
import os
import re
import signal
import sys
import time

import pytest

from emulators.execution.processes import pipe_messages, supervised_process, supervisor
from tests.exercise_runs import EXERCISES
from tests.framework.command_line import FAILURES, command, refusal, write_exercise
from tests.framework.engine.simulation.test_student_failures import line_of
from tests.framework.execution.processes.process_runs import TALKERS, real, started

posix = pytest.mark.skipif(sys.platform == "win32", reason="Windows has no such signals")
DEMO = ("--lecture", 0, "--algorithm", "PingPong", "--type", "process")
TALK = ("--lecture", "0", "--algorithm", "Talker", "--type", "process", "--quiet")

# -- programs for the simulator, as they are


@pytest.mark.very_slow
def test_every_device_draws_for_itself_the_same_again_sleeps_and_pickles():
    first, again = (json.loads(real("Ordinary", "--json").out)["results"] for _ in range(2))
    assert first == again
    found = [
        re.fullmatch(r"(Device \d) drew (.*), slept True, copied True", line).groups()
        for line in first
    ]
    assert [device for device, _ in found] == ["Device 0", "Device 1", "Device 2"]
    assert len({drawn for _, drawn in found}) == 3


# -- what comes of a run, also when something is wrong


RUNS = """
Talker --max-time 1 -> 1
    Device 0 heard [1, 2]
    Device 1 heard [0, 2]
    Device 2 heard [0, 1]
    stopped after 1 second (--max-time sets another limit)
Exits --max-time 1 -> 1
    its process was killed by the signal SIGTERM; it has been missing since then
    Device 1: no result, its process is gone
    Device 2 heard [0]
Forgetful --devices 2 --crash 1@0.3s:0.1s --max-time 0.5 -> 1
    its stable attribute 'lines' holds a generator, which cannot be saved across a crash
Divides -> 1
    data/failures/demo.py, line {Divides.go_wrong: 1 / 0}, in go_wrong
    Device 0 was here
    Device 1 was here
DividesInConstructor -> 1
    at tests/framework/data/failures/demo.py, line {DividesInConstructor: 1 / 0}, in __init__
    0 of 0 messages received
Gone -> 1
    before the run began: its process exited with status 3
    0 of 0 messages received
AllWait --max-time 60 -> 1
    Stopped: all 3 devices wait for a message, and none is in transit
    Deadlock: devices 0, 1 and 2 wait forever
slow: Loops --max-time 60 -> 1
    try: end the loop
slow: Talker --topology line --max-time 0.5 -> 1
    try: self.medium.neighbors lists the devices that it can reach: 1
    Device 0 heard [1]
slow: Flooding --devices 2 --max-time 60 -> 0
    in order: True
slow: Flooding --devices 2 --max-time 60 --type zeromq -> 0
    in order: True
slow: Silent -> 0
    Device 0 used less than a fiftieth: True
    Device 2 used less than a fiftieth: True
"""
"""Runs with their exit status, and what they say exactly once; `{…}` is the line of a statement."""
ROWS = [
    pytest.param(
        row.removeprefix("slow: "), marks=pytest.mark.slow if row.startswith("slow") else ()
    )
    for row in re.split(r"\n(?! )", RUNS.strip())
]


@pytest.mark.very_slow
@pytest.mark.parametrize("row", ROWS)
def test_the_others_go_on_and_it_is_said_once_what_has_happened(row, tmp_path, monkeypatch):
    line, *says = row.splitlines()
    algorithm, *options, _, status = line.split()
    folder = TALKERS if f"class {algorithm}(" in (TALKERS / "demo.py").read_text() else FAILURES
    if algorithm == "AllWait":
        monkeypatch.setattr(supervisor, "_PING_INTERVAL", 0.2)
    if algorithm == "Gone":
        algorithm, folder = "Talker", tmp_path
        stops = STOPS.format(str(tmp_path / "once"))
        (tmp_path / "demo.py").write_text((TALKERS / "demo.py").read_text("utf-8") + stops)
    done = real(algorithm, *options, folder=folder)
    assert done.status == int(status), done.err
    assert "failed in print_result" not in done.err
    for text in says:
        place = re.sub(r"{(.*): (.*)}", lambda found: str(line_of(*found.groups())), text.strip())
        before_verdict = done.out.rstrip().rpartition("\n")[0]
        assert ((before_verdict + done.err).count(place) or done.out.count(place)) == 1, place


STOPS = """
import os
try: os.open({!r}, os.O_CREAT | os.O_EXCL)
except OSError: pass
else: os._exit(3)
"""


@pytest.mark.parametrize(
    ("lines", "options", "says"),
    [
        (
            "[[partition]]\nstart = 1\ngroups = [[0], [1, 2]]",
            *((), "real processes do not support a scenario's partition"),
        ),
        (
            "[[pause]]\ndevice = 1\nfactor = 2",
            (),
            "real processes do not support a scenario's pause",
        ),
        (
            "[[crash]]\ndevice = 1\nat = 1\ninbox = 'kept'",
            (),
            "has not received yet are lost with it",
        ),
        ("[[crash]]\ndevice = 7\nat = 1", (), "the devices are 0 to 2"),
        *(
            ("", (option,), "--replay FILE")
            for option in ("--pace=1", "--gui", "--check-determinism")
        ),
    ],
)
def test_what_only_a_simulated_network_can_do_is_refused(tmp_path, lines, options, says):
    (tmp_path / "net.toml").write_text(lines)
    assert says in refusal(*DEMO, *(options or ("--network", tmp_path / "net.toml")))


SENDS = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub
class Unique:
    def __deepcopy__(self, memo):
        raise TypeError("there is only one")
class Sends(Device):
    def run(self):
        message = MessageStub(self.index, 1 - self.index)
        message.value = Unique() if self.index else bytes(17_000_000)
        self.medium.send(message)
"""


@pytest.mark.slow
def test_who_sends_what_cannot_arrive_is_told(tmp_path):
    write_exercise(tmp_path, SENDS)
    answer = real("Sends", "--devices", 2, folder=tmp_path)
    assert answer.status == 1
    assert re.search("Device 0 failed at .*the message is too large for real processes", answer.err)
    assert re.search("Device 1 failed at .*the message cannot be copied: its field", answer.err)
    assert "17,000,0" in answer.err
    assert "'value' holds a Unique" in answer.err


# -- processes that are killed, held, or left alone


@pytest.mark.slow
@posix
def test_an_order_to_a_process_that_has_just_died_does_not_end_the_run(monkeypatch):
    gone = supervisor.Supervisor._process_ended

    def too_late(self, child):
        child.orders.write(pipe_messages.Ping(0))
        gone(self, child)

    monkeypatch.setattr(supervisor.Supervisor, "_process_ended", too_late)
    before = signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # as a command line has it
    try:
        done = real("Talker", "--devices", 2, "--crash", "1@0.2s", "--max-time", 0.5)
    finally:
        signal.signal(signal.SIGPIPE, before)
    assert (done.status, done.err) == (1, "")
    assert done.out.splitlines()[-1].startswith("Not finished: stopped after 0.5 seconds")


@pytest.mark.very_slow
def test_a_crash_that_keeps_no_storage_begins_from_nothing(tmp_path):
    crash = "[[crash]]\ndevice = 'last'\nat = '0.5s'\nrecovery = '0.1s'\nstorage = 'none'"
    (tmp_path / "net.toml").write_text(crash)
    counted = (*TALK[:3], "Counter", *TALK[4:], "--network", str(tmp_path / "net.toml"))
    with started(*counted, "--max-time", "60") as run:
        run.until("Device 2 restarts")
        assert run.until("device 2 goes on from").endswith("from 1\n")


@pytest.mark.parametrize(("seconds", "stands"), [(0.0, False), (1.0, True)])
def test_a_process_that_was_held_and_answers_everything_at_once_is_not_taken_for_stuck(
    seconds, stands
):
    child = supervised_process.ChildProcess(0, 0, process=None, orders=None)
    for number in (1, 2):
        child.update(pipe_messages.Pong(number, {}, idle=True, timestamp=number * seconds))
    assert child.is_quiescent(2, 0.5) is stands


@posix
@pytest.mark.very_slow
def test_a_device_that_is_held_does_not_hold_the_others():
    with started(*TALK, "--max-time", "5") as run:
        os.kill(run.pids(3)[1], signal.SIGSTOP)
        status, out, err = run.rest()
    assert status == 1
    assert re.search(r"Device 1 has not answered since [0-9.]+ s", out)
    assert "its process did not stop within 4 seconds and was killed" in err
    assert "Device 2 heard [0" in out


@posix
@pytest.mark.very_slow
@pytest.mark.parametrize("kind", ["process", "zeromq"])
def test_a_pause_of_all_processes_is_nobodys_fault(kind):
    options = ("--algorithm", "Impatient", "--devices", "2", "--type", kind, "--max-time", "4")
    with started("--lecture", "0", "--quiet", *options) as run:
        pids = [run.process.pid, *run.pids(2).values()]
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
        time.sleep(4.5)
        for pid in pids:
            os.kill(pid, signal.SIGCONT)
        status, out, err = run.rest()
    assert (status, err) == (0, "")
    assert "answer" not in out
    assert out.endswith("Finished: termination holds.\n")


@posix
@pytest.mark.very_slow
def test_a_device_that_alone_is_held_finds_that_time_has_passed():
    with started(*TALK[:3], "Watcher", *TALK[4:], "--devices", "2", "--max-time", "20") as run:
        held = run.pids(2)[1]
        os.kill(held, signal.SIGSTOP)
        time.sleep(3)
        os.kill(held, signal.SIGCONT)
        run.until("device 1 has missed some time")


@pytest.mark.slow
@posix
def test_no_process_outlives_a_supervisor_that_is_killed(tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with started(*TALK, "--max-time", "100") as run:
        os.kill(run.pids(3)[2], signal.SIGSTOP)
        run.process.kill()
        run.rest()  # returns when no process holds the streams any more
    assert list(tmp_path.iterdir()) == []


@pytest.mark.slow
def test_a_property_knows_that_its_run_was_in_real_time(tmp_path):
    (tmp_path / "pace.py").write_text(
        "from emulators.api.lectures import Property\n"
        "class Pace(Property):\n"
        "    def end(self, run):\n"
        "        self.violated(f'in real time: {self.in_real_time}')\n"
    )
    answer = real("PingPong", "--check", f"{tmp_path / 'pace.py'}:Pace", folder=EXERCISES)
    assert "in real time: True" in answer.out


@pytest.mark.slow
@pytest.mark.parametrize("option", ["--seed", "--max-messages"])
def test_real_processes_take_a_number_beyond_64_bits(option):
    assert command(*DEMO, option, 2**64).status == 0


@pytest.mark.slow
def test_a_todo_in_print_result_is_reported(tmp_path):
    options = write_exercise(
        tmp_path,
        "from emulators.api.students import Device, todo\n"
        "class Mine(Device):\n"
        "    def run(self):\n"
        "        self.medium.receive()\n"
        "    def print_result(self):\n"
        "        todo('print it')\n",
    )
    out = command(*options, "--algorithm", "Mine", "--type", "process").out
    assert out.count("Not implemented yet: print it") == 1

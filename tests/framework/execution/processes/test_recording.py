"""A real run becomes a simulated one: its recording runs in the simulator, event for event."""

import contextlib
import io
import json
import os
import re
import signal
import sys

import msgspec
import pytest

from emulators.engine.events.recording import RecordingHeader
from emulators.engine.events.recording_reader import Recorded
from emulators.execution.processes.history import DeviceHistory, GlobalHistory, RecordKind
from emulators.execution.processes.history_files import HistoryJournal
from emulators.execution.runs.run import open_recording, save_recording
from tests.framework.command_line import FAILURES, ROOT, command, write_exercise
from tests.framework.execution.processes.process_runs import TALKERS, real, started

pytestmark = pytest.mark.slow

SOLUTIONS = ROOT / "tests" / "solutions"


def lines(file):
    with contextlib.closing(Recorded(file)) as recorded:
        return list(recorded.lines())


def replayed(file, folder=TALKERS, *options):
    """Replay a recording, which must not depart from it."""
    again = command("--exercises", folder, "--replay", file, "--quiet", *options)
    assert "does something else" not in again.err
    return again


def results(answer):
    """Return what the devices printed as their results."""
    return answer.out.partition("Results\n")[2].partition("Statistics\n")[0]


@pytest.fixture
def file(tmp_path):
    return tmp_path / "run.jsonl"


@pytest.fixture(scope="module")
def recorded(tmp_path_factory):
    """A short real run."""
    file = tmp_path_factory.mktemp("real") / "run.jsonl"
    real("Talker", "--max-time", 0.5, "--record", file)
    return file


ENDLESS = ("RicartAgrawala", "ISISMulticast")


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("kind", "lecture", "algorithm", "devices", "says"),
    [
        ("process", 1, "Gossip", 4, "Device 3: knows 4 of 4 secrets"),
        ("zeromq", 6, "PAXOS", 5, "decided"),
        ("zeromq", 4, "RicartAgrawala", 3, "Device 2: entries"),
        ("process", 5, "ISISMulticast", 3, "Device 2"),  # with threads
        ("process", 8, "GfsNetwork", 6, "Client 5: "),  # with class variables
        ("zeromq", 10, "SignedBlockchainNetwork", 4, "Client 3: "),  # draws of many bits
        ("process", 11, "ChordNetwork", 5, "(device 4): chord id"),  # with globals
        ("zeromq", 13, "Bank", 5, "together 3000 of 3000"),
    ],
)
def test_a_lecture_runs_in_real_processes_and_again_in_the_simulator(
    file, lecture, algorithm, devices, says, kind
):
    most = 2 if algorithm in ENDLESS else 60
    options = ("--devices", devices, "--max-time", most, "--record", file)
    done = real(algorithm, *options, kind=kind, folder=SOLUTIONS, lecture=lecture)
    assert done.status == 0, done.out + done.err
    assert says in done.out
    assert "Dropped" not in done.out
    again = replayed(file, SOLUTIONS)
    assert again.status == 0, again.err
    assert results(again) == results(done)
    assert len(lines(file)) > 10


FAULTS = ("--latency", "0.01:0.2", "--duplicate", "0.5", "--loss", "0.3", "--crash", "1@0.2s:0.2s")


@pytest.mark.very_slow
@pytest.mark.parametrize("options", [FAULTS, (*FAULTS, "--fifo")])
def test_faults_happen_again_at_the_same_events(file, options):
    done = real("Talker", "--max-time", 1, "--record", file, *options)
    assert done.status == 1, done.err  # A `Talker` never ends.
    again = replayed(file)
    assert again.status == 1, again.err
    assert {"lose", "duplicate", "crash"} <= {line.e for line in lines(file)}


@pytest.mark.very_slow
def test_a_drawn_topology_is_the_same_in_each_process_and_in_the_simulator(file):
    options = ("--devices", 4, "--topology", "random:0.2", "--record", file)
    done = results(real("Repeater", *options))
    near = [json.loads(re.findall(r"\[.*?\]", line)[0]) for line in done.splitlines()]
    assert all(node in near[other] for node, others in enumerate(near) for other in others)
    assert any(len(others) < 3 for others in near)
    assert results(replayed(file)) == done


@pytest.mark.parametrize(
    "algorithm",
    [
        "SendsGenerator",
        "Divides",
        "DividesInThread",
        "DividesInConstructor",
        "SendsToNobody",
    ],
)
def test_a_failure_happens_again_at_the_same_event(file, algorithm):
    real(algorithm, "--record", file, folder=FAILURES)
    again = replayed(file, FAILURES)
    assert again.status == 1
    assert "Device 1 failed" in again.err


TALK = ("--lecture", "0", "--type", "process", "--quiet", "--algorithm")


@pytest.mark.very_slow
def test_a_device_comes_back_with_its_stable_storage_and_ctrl_c_gives_results_so_far(file):
    crash = ("--devices", "2", "--crash", "1@0.5s:0.1s")
    with started(*TALK, "Counter", *crash, "--record", str(file)) as run:
        run.until("Device 1 restarts")
        line = run.until("device 1 goes on from")
        assert int(line.split()[-1]) > 2
        run.until("device 1 hears 0")
        run.interrupt()
        status, out, err = run.rest()
    assert status == 130, err
    assert "Interrupted: these are the results so far" in out
    assert re.search(r"Device 0 counted: .*\nDevice 1 counted: True", out)
    assert "Traceback" not in err
    assert line in replayed(file).out
    assert lines(file)[-1].s[0] == "interrupted"


@pytest.mark.very_slow
@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no SIGKILL")
def test_of_a_process_that_was_killed_everything_is_known_that_others_could_see(file):
    with started(*TALK, "Talker", "--max-time", "2", "--record", str(file)) as run:
        pids = run.pids(3)
        run.until("device 0 hears 1")
        os.kill(pids[1], signal.SIGKILL)
        status, out, err = run.rest()
    assert status == 1
    assert "its process was killed by the signal SIGKILL; it has been missing since then" in err
    assert "Device 1: no result, its process is gone" in out
    again = replayed(file)
    assert again.status == 1, again.err
    assert any(line.e == "crash" and line.d == 1 for line in lines(file))


@pytest.fixture
def without_nohup():
    """If the tests were started with `nohup`, the runs that they start would ignore SIGHUP too."""
    previous = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    yield
    signal.signal(signal.SIGHUP, previous)


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no such signals")
@pytest.mark.usefixtures("without_nohup")
@pytest.mark.parametrize("name", ["SIGKILL", "SIGHUP"])
def test_a_run_that_is_killed_leaves_a_recording_that_replays_as_far_as_it_goes(file, name):
    with started(*TALK, "Talker", "--max-time", "100", "--record", str(file)) as run:
        run.until("device 0 hears 1")
        run.process.send_signal(getattr(signal, name))
        run.rest()
    again = replayed(file)
    assert (again.status, again.err) == (0, ""), again.out
    assert len(lines(file)) > 2


@pytest.mark.very_slow
@pytest.mark.parametrize(
    ("algorithm", "folder", "lecture", "checks", "status", "says"),
    [
        ("EntersTogether", FAILURES, 0, "mutual_exclusion", 1, "mutual_exclusion is violated"),
        ("PAXOS", SOLUTIONS, 6, "all", 0, "termination holds"),
    ],
)
def test_properties_judge_a_real_run(algorithm, folder, lecture, checks, status, says):
    devices = 5 if lecture == 6 else 3
    options = ("--devices", devices, "--max-time", 2 + 3 * lecture)
    done = real(algorithm, *options, "--check", checks, folder=folder, lecture=lecture)
    assert done.status == status, done.out + done.err
    assert says in done.out


# -- in steps


def test_a_real_run_can_be_stepped_backwards(recorded):
    seen = set()
    last = {}
    for line in lines(recorded)[:-1]:  # its order agrees with what happened before what
        assert line.t >= last.get(line.d, 0)
        last[line.d] = line.t
        if line.e == "send":
            seen.add(line.m)
        assert line.e != "receive" or line.m in seen
    _, stepper = open_recording(recorded, TALKERS)
    assert stepper.ended
    events = [line for line in lines(recorded) if line.e in ("send", "receive")]
    assert stepper.position == len(events) + 1
    while stepper.position > len(events) - 5:
        stepper.back()
    last = events[stepper.position - 1]
    assert (stepper.last.kind, stepper.last.time) == (last.e, last.t)
    stepper.close()


# -- order


def test_whoever_acts_in_a_real_run_goes_on_in_a_simulated_one(recorded, file):
    config, stepper = open_recording(recorded, TALKERS)
    stepper.go_to(4)
    dropped = stepper.waiting()[0].serial
    stepper.act("drop", dropped)
    stepper.go_to(60)
    assert (len(stepper.branches()), stepper.position) == (2, 60)
    assert dropped not in {event.envelope.serial for event in stepper.trace.of("receive")}
    save_recording(config, stepper, file)
    stepper.close()
    replayed(file)


@pytest.mark.parametrize("is_old", [False, True])
def test_time_passes_for_a_device_that_is_paused_in_a_real_run(recorded, file, is_old):
    header, _, events = recorded.read_text("utf-8").partition("\n")
    if is_old:
        header = re.sub(r',"stopped":"\w+"', "", header)
    file.write_text(f"{header}\n{events}", encoding="utf-8")
    _, stepper = open_recording(file, TALKERS)
    stepper.go_to(4)
    stepper.act("pause", 1, seconds=0.3)
    stepper.go_to(60)
    assert (stepper.position, stepper.emulator.failures) == (60, [])
    stepper.close()


def test_a_recording_ends_before_a_message_whose_sender_was_killed_too_early():
    histories = {}
    told = DeviceHistory(1, 2, histories.setdefault((1, 0), []).append)
    told.on_event(("log", 5, 1, "here"))
    told.on_event(("receive", 11, 1, (10, 1, 0, 1, object, {}, True, 10)))
    told.publish()
    history = GlobalHistory(histories, 2, [])
    assert history.truncate_at_missing_send().startswith("0.00 s: what device 0 did last is lost")
    assert [line.e for line in history.recording_lines("interrupted")] == ["log", "finish"]


def test_what_a_full_disk_holds_of_a_run_at_work_makes_room_for_its_recording(file):
    class Full(io.FileIO):
        def write(self, data):
            if self.tell() + len(data) > 1000:
                raise OSError(28, "No space left on device")
            return super().write(data)

    with io.BufferedWriter(Full(file, "wb")) as disk:
        HistoryJournal(disk, RecordingHeader(0, "Talker", "process", 2, 1, "")).add(
            0, 0, bytes(2000)
        )
        disk.seek(0)
        disk.truncate()
        disk.write(b"the recording")
    assert file.read_bytes() == b"the recording"


def test_an_order_against_the_vector_clocks_is_found():
    pieces = [], []
    for index, (kind, time) in enumerate((("send", 20), ("receive", 11))):
        made = DeviceHistory(index, 2, pieces[index].append)
        made.log_start(0)
        if kind == "receive":
            made.log_arrival(0, 1, time, None)
        made.on_event((kind, time, index, (time, 1, 0, 1, object, {}, True, time)))
        made.publish()
    histories = {(0, 0): pieces[0], (1, 0): pieces[1]}
    assert GlobalHistory(histories, 2, []).find_inconsistency() == ""  # no clock was handed on
    records = [record for piece in pieces[1] for record in msgspec.msgpack.decode(piece)]
    for record in records:
        if record[0] == RecordKind.EVENT:
            record[4][0] = 1  # it knows one event of device 0
    histories[1, 0] = [msgspec.msgpack.encode(records)]
    wrong = GlobalHistory(histories, 2, []).find_inconsistency()
    assert "knows what device [0] does later" in wrong


def test_a_changed_recording_of_a_real_run_is_called_damaged_and_not_its_program(recorded, file):
    parts = recorded.read_bytes().splitlines(keepends=True)
    number = next(number for number, line in enumerate(parts) if b'"e":"receive"' in line)
    parts[number] = parts[number].replace(b'"m":', b'"m":7')
    file.write_bytes(b"".join(parts))
    answer = command("--exercises", TALKERS, "--replay", file)
    assert answer.status == 2
    assert f"{file}, line {number + 1} is damaged" in answer.err


ODD = """
import random, threading
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Stray(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 99))

class Soliloquy(Device):
    def run(self):
        listener = threading.Thread(target=self.medium.wait_for_message)
        listener.start()
        self.medium.wait_for_next_round()
        self.medium.send(MessageStub(self.index, self.index))
        self.medium.log("sent")
        listener.join()

class Hello(MessageStub):
    pass

class Early(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        medium.send(Hello(index, 1 - index))

    def run(self):
        assert type(self.medium.wait_for_message()) is Hello

class Late(Device):
    def run(self):
        pass

    def print_result(self):
        print(random.sample(range(100), 3))
        self.medium.send(MessageStub(self.index, 0))
"""


@pytest.mark.parametrize("algorithm", ["Stray", "Soliloquy"])
def test_messages_to_nobody_and_to_a_thread_of_the_sender_replay(algorithm, tmp_path, file):
    write_exercise(tmp_path, ODD)
    named = ("--exercises", tmp_path, "--lecture", 0, "--algorithm", algorithm)
    command(*named, "--type", "process", "--devices", 2, "--record", file)
    assert "Results" in replayed(file, tmp_path).out


@pytest.mark.parametrize("algorithm", ["Early", "Late"])
def test_a_message_from_outside_run_is_recorded_and_replays(algorithm, tmp_path, file):
    named = (*write_exercise(tmp_path, ODD), "--algorithm", algorithm)
    assert command(*named, "--type", "process", "--devices", 2, "--record", file).status == 0
    assert replayed(file, tmp_path).status == 0


def test_a_link_can_be_cut_in_the_replay_of_a_real_run(recorded):
    _, walked = open_recording(recorded, TALKERS)
    walked.go_to(0)
    walked.act("cut", 1)
    walked.go_to(20)
    assert [
        failure.problem for failure in walked.emulator.failures if failure.device is not None
    ] == []
    walked.close()


RECOGNIZES = """
from emulators.api.students import Device, MessageStub

class Note(MessageStub):
    pass

class Recognizes(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(Note(0, 1))
        else:
            self.is_note = isinstance(self.medium.wait_for_message(), Note)
"""


@pytest.mark.parametrize("actions", [(), ("duplicate", "lose")], ids=["original", "duplicate"])
def test_a_restarted_device_recognizes_a_message_that_was_sent_before_its_restart(
    tmp_path, file, actions
):
    program = (*write_exercise(tmp_path, RECOGNIZES), "--algorithm", "Recognizes", "--devices", 2)
    command(*program, "--type", "process", "--record", file)
    _, stepper = open_recording(file, tmp_path)
    stepper.go_to(1)
    for action in actions:
        stepper.act(action, 1)
    stepper.act("restart", 1)
    stepper.finish()
    assert stepper.emulator.devices[1].is_note
    stepper.close()


@pytest.mark.very_slow
def test_stress_says_that_it_cannot_shrink_a_real_run(tmp_path, file):
    program = write_exercise(tmp_path, RECOGNIZES)
    command(*program, "--algorithm", "Recognizes", "--type", "process", "--record", file)
    answer = command("stress", "--replay", file, *program)
    assert answer.status == 2
    assert "a run in real processes" in answer.err

"""A recording runs again: the same program gives the same events, a changed one departs by name."""

import json
from collections.abc import Callable
from dataclasses import replace

import pytest

from emulators import __version__
from emulators.engine.events.recording import RecordingHeader
from emulators.engine.events.recording_reader import Recorded
from emulators.execution.runs.run import RunConfig, build_header, config_of, prepared
from emulators.support.base.old_rules import OldRules
from tests.framework.command_line import command, refusal, write_exercise
from tests.framework.recordings import FOLDERS, as_old_recording, cases, main_cases, record

RUN = ("--lecture", "0", "--algorithm", "PingPong", "--type", "async")


# -- the same program


def replayed(file, folder, again, **changes):
    """Replay a recording, record that, and return the new recording."""
    recorded = Recorded(file)
    config = replace(config_of(recorded.header, folder), **changes)
    with prepared(config, quiet=True, record=again, replay=recorded) as made:
        departure = made.go().departure
    recorded.close()
    assert departure == ""
    return again.read_bytes()


MAIN = set(main_cases())
ALL = [  # a solution has what is given in the template, too
    pytest.param(case, marks=() if case in MAIN else pytest.mark.slow)
    for case in cases()
    if case in MAIN or case.folder == "solution"
]


@pytest.mark.sampled(every=8)
@pytest.mark.parametrize("case", ALL, ids=str)
def test_the_replay_of_a_run_is_the_run(case, tmp_path):
    original = record(case.config(tmp_path), tmp_path / "run")
    assert replayed(tmp_path / "run", FOLDERS[case.folder], tmp_path / "again") == original


def test_a_replay_prints_what_the_run_printed(tmp_path):
    options = ("--devices", 5, "--fifo", "--latency", "0.2:0.9", "--max-messages", 7)
    file = tmp_path / "run"
    again = tmp_path / "again"
    first = command(*RUN, *options, "--record", file).out.splitlines()
    second = command("--replay", file, "--record", again).out.splitlines()
    assert second[1] == f"{first[1].partition(' (')[0]}, replayed from {file}"
    different = [old for old, new in zip(first, second, strict=True) if old != new]
    assert [line.split()[0] for line in different[:1]] == ["Seed"]
    assert all("took" in line or "Step through it" in line for line in different[1:])
    assert json.loads(command("--replay", file, "--json").out)["ended"] == "limit: 7 messages"
    assert file.read_bytes() == again.read_bytes()


def test_what_was_recorded_may_be_said_again_but_not_otherwise(tmp_path):
    file = tmp_path / "run"
    command(*RUN, "--devices", 4, "--record", file)
    before = file.read_bytes()
    assert command("--replay", file, "--devices", 4).status == 0
    assert refusal("--replay", file, "--devices", 5) == (
        f"{file} was recorded with devices 4, not 5: leave out --devices"
    )
    assert refusal("--replay", file, "--record", file) == (
        f"{file} cannot be both replayed and recorded to"
    )
    assert file.read_bytes() == before


@pytest.mark.parametrize("fails_in", ["run", "print_result"])
def test_a_failed_run_replays_to_the_same_failure(tmp_path, fails_in):
    exercise = f"{EXERCISE}    def print_result(self): pass\n"
    old = '"hello"' if fails_in == "run" else "pass\n"
    options = (*write_exercise(tmp_path, exercise.replace(old, "1 / 0\n")), "--seed", 1)
    first = command(*options, "--algorithm", "Speaker", "--record", tmp_path / "run")
    second = command("--exercises", tmp_path, "--replay", tmp_path / "run")
    assert (first.status, second.status) == (1, 1)
    assert "does something else" not in second.err
    told, retold = (answer.err.partition("Step through it")[0] for answer in (first, second))
    assert "division by zero" in told == retold


# -- a changed program

EXERCISE = """
import random
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Speaker(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        self.medium.wait_for_next_round()
        self.medium.receive_all()
        self.medium.log("hello")
        self.medium.wait_for_next_round()
"""


def after_a_change(folder, old, new, network="sync"):
    """Record the exercise above, change it, and replay."""
    options = (*write_exercise(folder, EXERCISE), "--devices", "2", "--type", network)
    command(*options, "--algorithm", "Speaker", "--seed", 1, "--record", folder / "run")
    assert old in EXERCISE
    write_exercise(folder, EXERCISE.replace(old, new))
    return command("--exercises", folder, "--replay", folder / "run")


def test_other_line_breaks_are_no_change(tmp_path):
    source = EXERCISE.replace("\n", "\r\n")
    (tmp_path / "demo.py").write_bytes(source.encode())
    options = ("--exercises", tmp_path, "--lecture", 0, "--algorithm", "Speaker", "--devices", 2)
    command(*options, "--record", tmp_path / "run")
    (tmp_path / "demo.py").write_bytes(EXERCISE.encode())
    assert command("--exercises", tmp_path, "--replay", tmp_path / "run").err == ""


def test_a_changed_text_departs_where_it_is_said(tmp_path):
    status, out, err = after_a_change(tmp_path, '"hello"', '"hi"')
    assert status == 1
    assert "The exercise file has changed since the recording.\n" in err
    assert (
        "Replay: your program does something else from event 6 on\n"
        "  recorded: device 0: 'hello' at 0.1 s\n"
        "  now:      device 0: 'hi' at 0.1 s\n"
    ) in err
    assert "\nResults\nStatistics\n" in out
    status, out, _ = command("--exercises", tmp_path, "--replay", tmp_path / "run", "--json")
    assert status == 1
    assert json.loads(out)["departure"].startswith("your program does something else from event 6")
    replay = ("--exercises", tmp_path, "--replay", tmp_path / "run")
    stepped = command(*replay, "--type", "stepping", "--no-gui")
    assert stepped.status == 2
    assert "which does something else from event 6 on: name the recorded program" in stepped.err


CHANGES = {
    "another destination": ("1 - self.index)", "self.index)"),
    "another field": ("(self.index, 1", "(5, 1"),
    "another class": ("send(MessageStub", "send(type('Other', (MessageStub,), {})"),
    "one message more": ('self.medium.log("hello")', "self.medium.send(MessageStub(0, 1))"),
    "one message less": ("        self.medium.send(", "        if self.index: self.medium.send("),
    "not received": ("self.medium.receive_all()", "pass"),
    "one device less": ('self.medium.log("hello")', "if self.index: self.medium.log('hello')"),
    "another order": ("self.medium.receive_all()\n", "self.medium.wait_for_next_round()\n"),
    "a failure": ('self.medium.log("hello")', "1 / 0"),
    "a drawn number": ('"hello"', "random.random()"),
    "no end": ("run(self):", "run(self):\n      while True:"),
    "a later end": ("self.medium.log(", "self.medium.wait_for_next_round() or self.medium.log("),
    "an early end": ('self.medium.log("hello")', "return"),
    "a draw in the constructor": (
        "    def run(self):",
        """    def __init__(self, *args):
        super().__init__(*args)
        random.random()
    def run(self):""",
    ),
    "a draw that catches everything": (
        'self.medium.log("hello")',
        "\n        try: random.random()\n        except: pass",
    ),
}


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_is_found_at_the_first_event_that_differs(tmp_path, change, network):
    status, _, err = after_a_change(tmp_path, *CHANGES[change], network)
    assert status == 1
    assert "Replay: your program does something else from event " in err
    assert "\n  recorded: " in err


NUMBER = (
    EXERCISE.replace("self.index, 1 - self.index)", "0, 1, [VALUE])")
    .replace(
        "class Speaker",
        "class M(MessageStub):\n    def __init__(self, a, b, value):\n"
        "        super().__init__(a, b)\n        self.value = value\n\nclass Speaker",
    )
    .replace("send(MessageStub", "send(M")
)


@pytest.mark.parametrize("value", ["float('nan')", "float('inf')", "-float('inf')", "None"])
def test_numbers_that_json_does_not_have_are_told_apart(tmp_path, value):
    options = (*write_exercise(tmp_path, NUMBER.replace("VALUE", value)), "--algorithm", "Speaker")
    file = tmp_path / "run"
    command(*options, "--devices", 2, "--record", file)
    assert command("--exercises", tmp_path, "--replay", file).status == 0
    older = file.read_text().replace('"NaN"', "null")
    other = "0.5 * float('inf') - 1" if "nan" in value else "0.0"
    write_exercise(tmp_path, NUMBER.replace("VALUE", other))
    assert command("--exercises", tmp_path, "--replay", file).status == 1
    if "nan" in value:
        write_exercise(tmp_path, NUMBER.replace("VALUE", value))
        file.write_text(older)
        assert command("--exercises", tmp_path, "--replay", file).status == 0


@pytest.mark.parametrize("network", ["sync", "async"])
@pytest.mark.parametrize("loop", ["if True", "while True"])
def test_a_program_that_catches_everything_cannot_hide_its_departure(tmp_path, loop, network):
    swallow = f"""
        {loop}:
            try: self.medium.log('hi')
            except: print("going on")
    """
    status, out, err = after_a_change(tmp_path, 'self.medium.log("hello")', swallow, network)
    assert status == 1
    assert err.count("does something else") == 1
    assert err.count("'hello'") == err.count("'hi'") == 1
    assert out.count("going on") < 50  # while it is being ended


# -- bad files: one line, status 2


@pytest.fixture
def recording(tmp_path):
    """A recording of a run."""
    command(*RUN, "--seed", 1, "--record", tmp_path / "run")
    return tmp_path / "run"


def lines(change):
    """Return a function that changes the lines of a recording."""

    def changed(content):
        parts = content.split(b"\n")
        change(parts)
        return b"\n".join(parts)

    return changed


NO_RECORDING = [b"", b"hello\n", b"{}\n", b"[1]\n", b"\xff\xfe\x00\n", b'{"title": 0}\n']
NO_LINE = [b"", b"garbage", b'{"e":1}', b"\xff", b'{"t":0}']
BAD: list[tuple[Callable[[bytes], bytes], str]] = [
    (
        lambda c: c.replace(b'"lecture":0', b'"lecture":77', 1),
        "is of lecture 77, which does not exist",
    ),
    (lambda c: c.replace(b'"type":"async"', b'"type":"pigeon"', 1), "line 1 is damaged"),
    (
        lambda c: c.replace(b'"version":1', b'"version":7', 1),
        "by version 7 of the format, but this is version 1: record the run again with --seed 1",
    ),
    *(
        (lambda _, text=text: text, "run is not a recording of a run; --record FILE makes one")
        for text in NO_RECORDING
    ),
    *(
        (lines(lambda parts, text=text: parts.__setitem__(3, text)), "run, line 4 is damaged")
        for text in NO_LINE
    ),
    (lines(lambda parts: parts.pop(4)), "run, line 5 is damaged: record the run again"),
    (lines(lambda parts: parts.pop(-3)), " is damaged: record the run again"),
    (lines(lambda parts: parts.insert(4, parts[3])), "run, line 5 is damaged"),
    (lines(lambda parts: parts.insert(3, parts.pop(4))), "run, line 4 is damaged"),
    (lambda c: c.replace(b"ping", b"pinG", 1), " is damaged: record the run again"),
]


@pytest.mark.sampled(every=15)
@pytest.mark.parametrize("use", ["replay", "steps", "export"])
@pytest.mark.parametrize(("damage", "told"), BAD, ids=range(len(BAD)))
def test_a_damaged_recording_is_called_damaged_and_no_program_is_blamed(
    recording, damage, told, use
):
    recording.write_bytes(damage(recording.read_bytes()))
    typed = {
        "replay": ("--replay", recording),
        "steps": ("--replay", recording, "--type", "stepping"),
        "export": ("export", recording, "--to", recording.with_suffix(".html")),
    }
    status, _, err = command(*typed[use])
    assert status == 2
    assert told in err.splitlines()[-1]
    assert "does something else" not in err


@pytest.mark.parametrize("cut", [1, 10, 60, 200])
def test_a_recording_that_is_cut_off_replays_as_far_as_it_goes(recording, cut):
    whole = recording.read_bytes()
    recording.write_bytes(whole.rstrip(b"\n")[:-cut])
    status, _, err = command("--replay", recording)
    assert (status, err.count("\n")) == (0, 1)
    assert "was cut off after" in err
    for complete in (whole.rstrip(b"\n"), whole.replace(b"\n", b"\r\n")):
        recording.write_bytes(complete)
        assert command("--replay", recording).err == ""


def test_a_recording_of_another_program_says_so(recording, tmp_path):
    write_exercise(tmp_path, "from emulators.Device import Device\nclass Other(Device): pass\n")
    status, _, err = command("--exercises", tmp_path, "--replay", recording)
    first, second = err.splitlines()
    assert status == 2
    assert first == "The exercise file has changed since the recording."
    assert "lecture 0 has no algorithm 'PingPong'" in second


@pytest.mark.parametrize(("written", "fifo"), [(True, False), ("kept", True), (False, False)])
def test_only_newer_stepped_recordings_have_channels_in_order(written, fifo):
    header = RecordingHeader(0, "PingPong", "stepping", 3, 1, "", {"fifo": written})
    assert config_of(header).fifo is fifo
    assert build_header(replace(config_of(header), fifo=fifo)).options["fifo"] == (fifo and "kept")


@pytest.mark.parametrize("short", [True, False], ids=["earlier", "now"])
@pytest.mark.parametrize("timeout", [0.004, 1.5])
def test_a_run_in_steps_with_timeouts_replays_whichever_release_has_recorded_it(
    tmp_path, timeout, short
):
    write_exercise(tmp_path, PATIENT.format(timeout))
    file = tmp_path / "run.jsonl"
    swaps = [(0, "swap", 0)] if timeout < 1 else []
    header = RecordingHeader(
        0, "Patient", "stepping", 3, 1, "", {"first_release": short}, {}, swaps
    )
    config = config_of(header, tmp_path)
    with prepared(config, quiet=True, record=file) as run:
        run.run_and_record()
    file.write_bytes(as_old_recording(file.read_bytes()))
    again = command("--exercises", tmp_path, "--replay", file)
    assert (again.status, again.err) == (0, "")


@pytest.mark.parametrize(
    ("then", "now", "is_same"),
    [
        ("todo('vote')", "\n\n  todo('vote')", True),
        ("todo('vote')", "todo('count')", False),
        ("raise KeyError('a')", "raise KeyError('b')", True),
        ("raise KeyError('a')", "raise ValueError('a')", False),
    ],
)
def test_a_replay_minds_what_is_missing_or_fails_but_not_its_line_or_words(
    tmp_path, then, now, is_same
):
    head = "from emulators.Device import Device\nfrom emulators.todo import todo\n"
    head += "class PingPong(Device):\n def run(self):\n  "
    write_exercise(tmp_path, head + then)
    command("--exercises", tmp_path, *RUN, "--record", tmp_path / "run")
    write_exercise(tmp_path, head + now)
    again = command("--exercises", tmp_path, "--replay", tmp_path / "run")
    assert ("does something else" not in again.err) == is_same


PATIENT = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Patient(Device):
    def run(self):
        for _ in range(9):
            self.medium.send(MessageStub(self.index, (self.index + 1) % self.number_of_devices))
            while self.medium.wait_for_message({}) or self.medium.receive():
                pass
"""


POLLING_KING = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class MyKing(Device):
    def run(self):
        self.medium.send(MessageStub(self.index, 0))
        while True:
            self.medium.receive()
            self.medium.wait_for_next_round()
"""


MUST_END = OldRules(frozenset({"must_end"}))


def record_waiting_king(folder, **options):
    (folder / "exercise6.py").write_text(POLLING_KING)
    return record(RunConfig(6, "MyKing", seed=1, exercises=folder, **options), folder / "run")


def test_a_deadlock_that_a_release_took_from_the_name_of_a_class_replays(tmp_path):
    (tmp_path / "run").write_bytes(
        as_old_recording(record_waiting_king(tmp_path, old_rules=MUST_END))
    )
    _, _, err = command("--replay", tmp_path / "run", "--exercises", tmp_path)
    assert "Stopped: all 3 devices wait" in err
    assert "Replay" not in err


# -- the release in the header


def test_the_header_names_the_release(tmp_path):
    command(*RUN, "--record", tmp_path / "run")
    header = (tmp_path / "run").read_bytes().splitlines()[0]
    assert json.loads(header)["release"] == __version__


@pytest.mark.parametrize("release", [__version__, "99.0rc1"])
def test_a_named_release_is_not_replayed_by_earlier_rules(tmp_path, release):
    old = as_old_recording(record_waiting_king(tmp_path, old_rules=MUST_END))
    (tmp_path / "run").write_bytes(old.replace(b"{", b'{"release":"%s",' % release.encode(), 1))
    assert "Replay" in command("--replay", tmp_path / "run", "--exercises", tmp_path).err


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("mode", [(), ("--type", "stepping")])
@pytest.mark.parametrize(
    ("release", "is_later"), [("2.1000", True), ("99rc1", True), (__version__, False), ("1", False)]
)
def test_a_departing_replay_names_a_later_release(tmp_path, mode, release, is_later):
    old = as_old_recording(record_waiting_king(tmp_path, old_rules=MUST_END))
    (tmp_path / "run").write_bytes(old.replace(b"{", b'{"release":"%s",' % release.encode(), 1))
    err = command("--replay", tmp_path / "run", "--exercises", tmp_path, *mode).err
    assert (f"recorded by release {release}" in err) == is_later


def test_a_header_of_a_later_release_is_not_called_damaged(tmp_path):
    header, *lines = record_waiting_king(tmp_path).splitlines()
    later = json.loads(header) | {"release": "99", "type": "quantum"}
    (tmp_path / "run").write_bytes(b"\n".join([json.dumps(later).encode(), *lines]))
    said = refusal("--replay", tmp_path / "run")
    assert "line 1 cannot be read: it was recorded by release 99" in said


def test_an_old_recording_that_is_saved_again_names_the_release_and_its_rules(tmp_path):
    content = record_waiting_king(tmp_path, old_rules=OldRules.of_recording("", {"must_end": True}))
    (tmp_path / "run").write_bytes(as_old_recording(content))
    command("--replay", tmp_path / "run", "--exercises", tmp_path, "--record", tmp_path / "again")
    assert replayed(tmp_path / "again", tmp_path, tmp_path / "third") == content


def test_a_class_that_was_graded_in_place_of_another_replays_to_its_deadlock(tmp_path):
    content = record_waiting_king(tmp_path, stands_for="King")
    assert b"deadlock" in content
    assert replayed(tmp_path / "run", tmp_path, tmp_path / "again") == content

"""Input that is huge, deeply nested or damaged is refused in one line, and the manual says so."""

import json
import re
import sys

import psutil
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from emulators.support.base import input_limits
from tests.framework.command_line import PING, command, process, refusal, write_exercise

HOSTS = (*PING, "--type", "zeromq", "--index", 0, "--hosts")
READERS = {
    "scenario": (*PING, "--network"),
    "topology": (*PING, "--topology"),
    "hosts": HOSTS,
    "script": ("bank",),
    "recording": ("--replay",),
    "part": ("join", "whole.jsonl"),
}


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux lets a process cap its memory")
@pytest.mark.parametrize("what", READERS)
def test_a_file_of_five_gigabytes_is_refused_with_little_memory(what, tmp_path):
    import resource

    with (tmp_path / "big.txt").open("wb") as file:
        file.truncate(5 * 2**30)
    done = process(
        "exercise_runner.py",
        *map(str, (*READERS[what], tmp_path / "big.txt")),
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (2**29, 2**29)),
    )
    (line,) = done.stderr.splitlines()
    assert done.returncode == 2
    assert ("is not a recording" if what == "recording" else "is too large: the limit") in line


@pytest.mark.parametrize("reader", ["scenario", "hosts"])
@pytest.mark.parametrize(
    ("text", "said"),
    [
        (f"title = {'[' * 5000}{']' * 5000}", "nested too deeply"),
        (f"title = {'[' * 60}{']' * 60}", "nested too deeply"),
        (f"title = {'{a = ' * 5000}1{'}' * 5000}", "nested too deeply"),
        (f"a{'.a' * 200_000} = 1", "nested too deeply"),
        (f"latency = {'9' * 400}", "a number that is too large"),
        (f"latency = 0x{'f' * 9000}", "a number that is too large"),
        (f"latency = {'9' * 9000}", "a number that is too long"),
    ],
    ids=range(7),
)
def test_toml_that_is_too_deep_or_has_a_huge_number_is_refused(reader, text, said, tmp_path):
    (tmp_path / "file.toml").write_text(text)
    assert said in refusal(*READERS[reader], tmp_path / "file.toml")


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (("explore", *PING, "--schedule", "0*99999999999"), "too many moves"),
        (("explore", *PING, "--devices", 100_000), "too many devices for a search"),
        (("explore", *PING, "--jobs", 100_000), "too many processes"),
        (("grade", "--lecture", 1, "--seeds", 10**12), "too many runs"),
        (("sweep", *PING, "--seeds", 10**12), "too many runs"),
        (("game", "--seeds", 10**12), "too many runs"),
        (("sweep", *PING, *(f"--set=P{number}=1,2" for number in range(40))), "too many rows"),
        ((*PING, "--set", f"P={'[' * 60}1{']' * 60}"), "nested too deeply"),
        ((*PING, "--set", f"P={'(' * 5000}1{')' * 5000}"), "nested too deeply"),
        ((*PING, "--set", f"P={'-' * 50_000}1"), "nested too deeply"),
        ((*PING, "--set", f"P={'x' * 200_000}"), "too many characters"),
        ((*PING, "--crash", f"{'9' * 5000}@1"), "too long"),
        (("--lecture", 11, "--algorithm", "ChordNetwork", "--set", "address_size=999999"), "bits"),
        ((*PING, "--max-rounds", 10**400), "too large"),
        ((*PING, "--type", "process", "--devices", 10_000), "too many devices in real"),
        ((*PING, "--type", "zeromq", "--devices", 301), "too many devices over ZeroMQ"),
        (("keys", "folder", "--devices", 301), "too many devices over ZeroMQ"),
        ((*PING, "--topology", "random:0.5", "--devices", 100_000), "too many devices in a"),
        ((*PING, "--topology", "random:0.9", "--devices", 9000), "too many channels"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_an_option_beyond_its_limit_is_refused(arguments, said):
    assert said in refusal(*arguments)


def test_more_devices_than_fit_into_memory_are_refused(monkeypatch):
    assert input_limits._max_memory() <= psutil.virtual_memory().total * 1.1
    monkeypatch.setattr(input_limits, "_max_memory", lambda: 2**30)
    assert "need at least 4,000 MB of memory" in refusal(*PING, "--devices", 500_000)


# -- recordings


@pytest.fixture(scope="module")
def searched(tmp_path_factory):
    """The lines of a recording that a search has found; making it starts no process."""
    file = tmp_path_factory.mktemp("searched") / "run"
    command("explore", *PING, "--goal", "True", "--losses", 1, "--record", file)
    return file.read_text("utf-8").splitlines()


@pytest.fixture(scope="module")
def recordings(tmp_path_factory, searched):
    """The lines of a recording in steps, of one that a search has found, and of a real run."""
    folder = tmp_path_factory.mktemp("recordings")
    steps = ("--type", "stepping", "--no-gui", "--crash", "1@5")
    process("exercise_runner.py", *PING, *steps, "--record", folder / "0", input="\nswap\nexit\n")
    command(*PING, "--type", "process", "--devices", 2, "--record", folder / "2")
    stepped, real = ((folder / name).read_text("utf-8").splitlines() for name in "02")
    return [stepped, searched, real]


def replay(lines, file, *more):
    file.write_text("\n".join(lines) + "\n", encoding="utf-8")
    return command("--replay", file, "--quiet", *more)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("which", "old", "new"),
    [
        (0, '"swap"', '"pic"'),
        (0, '"devices":3', '"devices":"3"'),
        (0, '"device":1', '"device":7'),
        (0, '"rounds":1000', '"rounds":[]'),
        (0, '"version":1,', '"version":1'),
        (0, '"release":"', '"release":"new'),
        (0, '"release":', '"release":1.5,"other":'),
        (1, '"losses"', '"loses"'),
        (2, '"end"', '"ende"'),
        (2, '"lives"', '"lifes"'),
        (2, '"lives":[[0', '"lives":[[9'),
    ],
)
def test_a_damaged_header_is_called_damaged(recordings, which, old, new, tmp_path):
    header, *rest = recordings[which]
    assert old in header
    status, _, err = replay([header.replace(old, new), *rest], tmp_path / "run")
    assert (status, "line 1 is damaged" in err) == (2, True), err


@pytest.mark.slow
@pytest.mark.parametrize("depth", [300, 100_000])
def test_a_line_that_is_nested_too_deeply_is_called_damaged(recordings, depth, tmp_path):
    deep = f'{{"e":"log","t":0,"s":{"[" * depth}{"]" * depth}}}'
    assert "line 2 is damaged" in replay([recordings[0][0], deep], tmp_path / "run").err


def test_a_long_line_is_read_whole_up_to_its_limit(tmp_path, monkeypatch):
    source = "from emulators.Device import Device\nTEXT = ''\nclass Long(Device):\n"
    options = write_exercise(tmp_path, source + "    def run(self): self.medium.log(TEXT * 3)")
    recorded = ("--set", f"TEXT={'x' * 90_000}", "--quiet", "--record", tmp_path / "run")
    for _ in range(2):  # the second one has to know the first for a recording
        assert command(*options, "--algorithm", "Long", *recorded).status == 0
    assert command(*options, "--replay", tmp_path / "run", "--quiet").status == 0
    monkeypatch.setattr("emulators.support.base.input_limits.MAX_LINE_BYTES", 150_000)
    assert "limit for a line" in refusal(*options, "--replay", tmp_path / "run")


def test_a_last_line_that_does_not_say_how_the_run_ended_is_called_damaged(searched, tmp_path):
    lines = [searched[0], '{"e":"finish","t":0,"s":[]}']
    assert "line 2 is damaged" in replay(lines, tmp_path / "run").err


def test_a_schedule_that_has_lost_its_length_does_not_run_for_ever(searched, tmp_path):
    header, *rest = searched
    status, out, err = replay([header.replace('"moves":0', '"moves":null'), *rest], tmp_path / "r")
    assert (status, "the recording ends here" in out + err) == (1, True)


@pytest.mark.parametrize("kind", ["sync", "async"])
def test_a_recording_whose_limits_have_grown_does_not_run_for_ever(kind, tmp_path):
    source = "from emulators.Device import Device\nclass Endless(Device):\n    def run(self):\n"
    loop = "        while True: self.medium.log('on'); self.medium.wait_for_next_round()"
    options = write_exercise(tmp_path, source + loop)
    file = tmp_path / "run"
    command(*options, "--algorithm", "Endless", "--type", kind, "--max-rounds", 5, "--record", file)
    header, *rest = file.read_text("utf-8").splitlines()
    header = re.sub(r'"(rounds|time)":[\d.]+', r'"\1":1000000000', header)
    status, out, err = replay([header, *rest], file, *options)
    assert (status, "the recording ends here" in out + err) == (1, True)


@pytest.mark.slow
def test_a_restart_without_a_crash_departs_from_the_recording(recordings, tmp_path):
    header, *rest = next(lines for lines in recordings if '"lives"' in lines[0])
    fields = json.loads(header)
    fields["options"]["lives"][1][1] = 7  # the number of an incarnation
    status, out, err = replay([json.dumps(fields, separators=(",", ":")), *rest], tmp_path / "r")
    assert (status, "departs from its recording" in out) == (1, True)
    assert "bug in the framework" not in err


def places(value, path=()):
    yield path
    if isinstance(value, (dict, list)):
        for key in value if isinstance(value, dict) else range(len(value)):
            yield from places(value[key], (*path, key))


ODD = [None, -1, 0, 7, 10**30, 0.5, 1e300, "", "x", True, [], [[]], [1, 2], {}, {"x": 1}]


@pytest.mark.very_slow
@settings(max_examples=1500)
@given(st.data())
def test_no_changed_value_in_a_recording_is_a_fault_of_ours(recordings, tmp_path_factory, data):
    lines = list(map(json.loads, data.draw(st.sampled_from(recordings))))
    holder = lines[data.draw(st.sampled_from([0, 0, 0, len(lines) // 2, -1]))]
    *path, last = data.draw(st.sampled_from(list(places(holder))[1:]))
    for key in path:
        holder = holder[key]
    holder[last] = data.draw(st.sampled_from(ODD))
    texts = [json.dumps(line, separators=(",", ":")) for line in lines]
    _, _, err = replay(texts, tmp_path_factory.getbasetemp() / "changed")
    assert "bug in the framework" not in err


# -- the budget of a search


@pytest.mark.very_slow
@pytest.mark.parametrize(
    "more", ["", "--fifo", "--loss 0.1", "--type sync", "--strategy dfs", "--strategy pct"]
)
def test_a_search_of_2000_devices_is_ended_by_its_budget(more):
    done = process(
        "exercise_runner.py", "explore", *PING, "--devices", "2000", "--budget", "1", *more.split()
    )
    assert (done.returncode in (0, 3), done.stderr) == (True, "")
    assert "everything" not in done.stdout

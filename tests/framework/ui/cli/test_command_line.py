"""What may be typed, and what is said where it is wrong: one line, status 2, nothing run."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.framework.command_line import (
    PING,
    PYTHON,
    ROOT,
    command,
    course_on_paper,
    process,
    refusal,
    write_exercise,
)

REFUSED = """
--lecture 11 --algorithm Nothing -> 'Nothing'; lecture 11 has ChordNetwork
--lecture 0 --algorithm PinPong -> (did you mean PingPong?); lecture 0 has PingPong
--lecture 4 --algorithm HeartbeatTokenRing -> yet: add that class to exercise4.py
--lecture 0 --algorithm pingpong -> (did you mean PingPong?); lecture 0 has PingPong
--lecture 11 --algorithm BlockchainNetwork -> : it belongs to lecture 10 (exercise10.py);
--lecture 0 --algorithm PingMessage -> is not a device: choose one of PingPong, or write class
--lecture 0 -> --algorithm is missing, as in: python3 exercise_runner.py --lecture 0
--algorithm PingPong -> --lecture is missing, as in: python3 exercise_runner.py --lecture 0
--lecture 0 --algorithm -> --algorithm: expected one argument
rnu PING -> no command 'rnu'. Did you mean run?
banana -> --help lists the commands
list -> Did you mean --list?
exercises/exercise4.py -> Did you mean --lecture 4 --algorithm
gossip -> Did you mean --lecture 1 --algorithm Gossip?
PING --type carrier-pigeon -> there is no network type 'carrier-pigeon'; choose from sync, async
PING --devcies 3 -> unknown argument --devcies. Did you mean --devices?
PING --banana -> unknown argument --banana; python3
PING --stepping -> Did you mean --type stepping?
--lecture 1 Gossip -> Did you mean --lecture 1 --algorithm Gossip?
--grade -> Did you mean python3 exercise_runner.py grade --lecture 1?
grade 1 -> Did you mean --lecture 1?
PING --devices 3 10 -> unknown argument 10; python3
PING --byzantine 0 -> unknown argument --byzantine: it belongs to explore
PING --seeds 3 -> it belongs to grade and to sweep. Did you mean --seed?
PING --check fifo, deadlock -> no spaces, as in --check fifo,deadlock
grade --lecture 1 --seed=3 -> exercise_runner.py --lecture 1 --algorithm NAME --seed 3
sweep PING --devices 3, 10, 50 -> no spaces, as in --devices 3,10,50; python3
sweep PING --devices 3 10 -> exercise_runner.py sweep --help
--lecture 99 -> there is no lecture 99
explore -> as in: python3 exercise_runner.py explore --lecture
PING --max-rounds 0 -> --max-rounds: 0 is not positive
PING --latency 0.5:0.1 -> '0.5:0.1': the lower value must come first
PING --latency 1e30 -> '1e30' is too long
PING --set __name__=1 -> no constant of that name
PING --set STARTER -> 'STARTER' is not NAME=VALUE
PING --set 'two words=3' -> 'two words=3' is not NAME=VALUE
--lecture 4 --algorithm Bully --set ANSWER_ROUND=2 -> of that name; did you mean ANSWER_ROUNDS?
PING --record none/file -> cannot write
PING --check-determinism --record run.jsonl -> --record cannot be combined with --check-determinism
PING --check-determinism --check all -> --check cannot be combined with --check-determinism
PING --json --pace 1 -> --pace cannot be combined with --json
PING --json --gui -> --gui cannot be combined with --json
PING --hosts hosts.toml -> with --type zeromq
PING --index 0 -> with --type zeromq
PING --remote -> --remote is for stepping
explore PING --depth x -> --depth: 'x' is not a whole number
explore PING --budget nan -> --budget: 'nan' is not a number
explore PING --save no/such -> there is no folder no
game --nope -> unknown argument --nope
game --lecture 3 -> the game belongs to lecture 15
--lecture 99 --algorithm PingPong -> there is no lecture 99; choose from 0, 1, 2, 3, 4
--list --lecture 99 -> there is no lecture 99; choose from 0, 1
keys -> the following arguments are required
keys somewhere --devices 1 -> at least 2 devices
PING --type stepping --no-gui --devices 1 -> at least 2 devices
--type stepping --no-gui --replay nothing.jsonl -> cannot read the recording nothing.jsonl
PING --loss 2 -> '2' is not a probability from 0 to 1
PING --duplicate x -> 'x' is not a number from 0 to 1
PING --topology rinf -> did you mean ring?
PING --topology ring:2 -> ring takes no parameter
PING --topology nowhere.txt -> cannot read the topology nowhere.txt: No such file
PING --crash 2 -> --crash: '2' is not DEVICE@WHEN[:RECOVERY]
PING --crash 1@soon -> --crash: '1@soon' is not
PING --cut 1-1@3 -> --cut: '1-1@3' is not A-B@WHEN[:HEAL]
PING --crash 7@3 -> [[crash]] names device 7; the devices are 0 to 2
PING --network lossi -> did you mean lossy?
PING --network nowhere.toml -> cannot read the network nowhere.toml: No such file
RICART --check mutual_exlusion -> did you mean mutual_exclusion?
RICART --check nonsense -> choose from mutual_exclusion, deadlock
RICART --check deadlock=3 -> --check deadlock=3: deadlock takes no number
RICART --check fairness=few -> a whole number, as in fairness=10
RICART --check same_records -> same_records is a property of lecture 8; choose from
RICART --check message_budget -> needs a number, as in --check message_budget=18
sweep PING --seeds -> --seeds: expected one
SWEEP --seeds 0 -> --seeds: 0 is not positive
SWEEP --devices 1 -> devices
SWEEP --devices '' -> devices
SWEEP --devices 3,,4 -> devices
SWEEP --set Q=1 -> no constant of that name
SWEEP --set P -> NAME=VALUE
SWEEP --set P= -> NAME=VALUE
SWEEP --measures relinquish -> did you mean relinquishes?
SWEEP --measures _id -> no measure '_id'
SWEEP --type stepping -> sync or async
SWEEP --record file -> --record is for a single run
SWEEP --seed y -> not a whole number
SWEEP --sets P=1 -> unknown argument --sets
grade -> --lecture is missing; there are suites for
grade --lecture 4 --exercises nowhere --classroom x -> there is no folder nowhere
grade --lecture 4 --algorithm Buly -> did you mean Bully?
grade --lecture 4 --algorithm Buly=Mine -> did you mean Bully?
grade --lecture 4 --algorithm Pinger -> which class does it replace?
grade --lecture 4 --seeds 0 -> 0 is not positive
grade --lectur 4 -> unknown argument --lectur. Did you mean --lecture?
grade --lecture 1 --submissions nowhere -> nowhere
grade --lecture 1 --submissions docs --json x -> --json
grade --lecture 1 --again ann -> --submissions DIR
grade --lecture 1 --cluster tcp://here:1 -> --submissions DIR
"""
"""Commands with words of their answers; those that work begin with a word in capitals."""
WORKING = {
    "PING": "--lecture 0 --algorithm PingPong",
    "RICART": "--lecture 4 --algorithm RicartAgrawala",
    "SWEEP": "sweep --lecture 16 --algorithm Sanders --max-rounds 100",
}


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("row", REFUSED.splitlines()[1:])
def test_what_is_wrong_is_one_line(row):
    typed, words = row.replace("python3", PYTHON).split(" -> ")
    assert words in refusal(*shlex.split(re.sub("[A-Z]{4,}(?= )", lambda w: WORKING[w[0]], typed)))


@pytest.mark.parametrize(
    ("typed", "words"),
    [
        ((), "lecture 42 has no exercise"),
        (("--algorithm", "Anything"), "lecture 42 has no exercise in this framework"),
        (("grade",), "there is no suite for lecture 42"),
    ],
)
def test_a_lecture_on_paper_cannot_be_run(tmp_path, typed, words):
    assert words in refusal(*typed, "--lecture", 42, "--course", course_on_paper(tmp_path))


@pytest.mark.parametrize("option", ["--lecture", "--devices", "--seed", "--max-rounds"])
@pytest.mark.parametrize("value", ["three", "2.5", ""])
def test_what_is_no_whole_number_is_refused(option, value):
    line = refusal(*PING, f"{option}={value}")
    assert line.startswith(f"argument {option}: {value!r} is not a whole number")


@pytest.mark.parametrize("option", ["--max-time", "--pace", "--latency"])
@pytest.mark.parametrize("value", ["soon", "-1", "nan", "inf"])
def test_what_is_no_number_of_seconds_is_refused(option, value):
    line = refusal(*PING, f"{option}={value}")
    assert line.startswith(f"argument {option}: {value!r} is not a number of seconds")


# -- commands that work


def test_no_subcommand_means_run():
    assert command("run", *PING, "--json").status == command(*PING, "--json").status == 0


@pytest.mark.slow
def test_a_run_needs_no_console(tmp_path):
    file = tmp_path / "run.jsonl"
    typed = ["exercise_runner.py", *PING, "--record", str(file)]
    code = f"import sys; sys.stdout = sys.stderr = None; sys.argv = {typed}; import exercise_runner"
    assert process("-c", f"{code} as program; program.main()").returncode == 0
    assert '"finish"' in file.read_text("utf-8")


@pytest.mark.parametrize("typed", [(), ("--help",), ("help",)])
def test_who_asks_for_the_way_gets_one_screen_of_commands_that_work(typed):
    shown = command(*typed)
    assert (shown.status, shown.err) == (0, "")
    assert shown.out.count("\n") <= 23
    assert f"{PYTHON} exercise_runner.py --lecture 0 --algorithm PingPong" in shown.out


@pytest.mark.parametrize("name", ["explore", "grade", "sweep", "game", "export", "keys", "join"])
def test_the_help_of_a_command_begins_with_two_examples(name):
    first, first_example, second_example, empty, *_ = command(name, "--help").out.splitlines()
    assert (first, empty) == ("Examples:", "")
    assert all(
        f"exercise_runner.py {name}" in example for example in (first_example, second_example)
    )


def test_the_whole_help_says_what_the_exit_statuses_mean():
    shown = command("--help", "all")
    text = " ".join(shown.out[shown.out.index("Exit status") :].split())
    assert (shown.status, shown.err) == (0, "")
    assert all(f"{status} " in text for status in (0, 1, 2, 130))


def test_a_constant_can_be_set():
    run = ("--lecture", 4, "--algorithm", "Bully", "--seed", 1, "--json")
    default, changed = (command(*run, *more).out for more in ((), ("--set", "STARTER=0")))
    assert default.partition('"statistics"')[2] != changed.partition('"statistics"')[2]


# -- a student's files

MINE = "from emulators.Device import Device\nclass Mine(Device): pass\n"


def test_the_home_of_an_algorithm_is_looked_for_in_the_folder_of_the_student(tmp_path):
    options = write_exercise(tmp_path, MINE)
    write_exercise(tmp_path, "class Broken(", "exercise1.py")
    write_exercise(tmp_path, MINE.replace("Mine", "Theirs"), "exercise2.py")
    assert "it belongs to lecture 2" in refusal(*options, "--algorithm", "Theirs")


@pytest.mark.parametrize(
    ("typed", "file", "lecture"),
    [(PING, "demo.py", 0), (("grade", "--lecture", 1), "exercise1.py", 1)],
)
def test_a_folder_without_the_file_of_the_lecture_is_refused(typed, file, lecture, tmp_path):
    told = refusal(*typed, "--exercises", tmp_path)
    assert told == f"there is no file {tmp_path / file}, which lecture {lecture} needs"


NO_SUCH = (
    r"[/\\]demo.py, line 2: there is no package 'nonesuch' in .*, where this runs\. "
    r"try: check its spelling; if it is a file of yours, put it next to this one; .*"
)


@pytest.mark.parametrize(
    ("source", "words"),
    [
        ("pass\n", "^lecture 0 has no algorithm 'PingPong', nor any other device class: is"),
        (
            "x = 1\nfor i in range(3)\n    pass\n",
            r"[/\\]demo.py, line 2: syntax error: .*: for i in range\(3\)$",
        ),
        ("import helper\nclass PingPong: pass\n", r"[/\\]helper.py, line 1: "),
        ("x = 1\0\n", r"demo.py((?!line None).)*$"),
        ("x = 1\nimport nonesuch\nclass PingPong: pass\n", f"{NO_SUCH}$"),
        ("import emulators.device\nclass PingPong: pass\n", r"did you mean emulators\.Device\?$"),
        *(
            (f"class PingPong: pass\n\n{statement}\n", "/demo.py, line 3, in <module>: ")
            for statement in ("1 / 0", "undefined", "raise SystemExit(5)", "exit()")
        ),
    ],
)
def test_a_file_that_cannot_be_loaded_is_named_with_line_and_cause(tmp_path, source, words):
    write_exercise(tmp_path, "x = = 1\n", "helper.py")
    assert re.search(words, refusal(*write_exercise(tmp_path, source), "--algorithm", "PingPong"))


# -- recordings, and a disk that is full


def test_a_recording_replaces_another_recording_and_no_other_file(tmp_path):
    file = tmp_path / "run"
    homework = tmp_path / "homework.py"
    homework.write_text("important")
    assert [command(*PING, "--record", file).status for _ in range(2)] == [0, 0]
    told = refusal(*PING, "--record", homework)
    assert told == f"{homework} exists and is not a recording: choose another name"
    assert homework.read_text() == "important"
    before = file.read_bytes()
    refusal(*PING, "--record", file, "--devices", "1")
    refusal("--lecture", "0", "--algorithm", "PingMessage", "--record", file)
    assert file.read_bytes() == before


needs_full_device = pytest.mark.skipif(
    not Path("/dev/full").exists(), reason="only Linux has a file that is always full"
)


@needs_full_device
def test_a_counterexample_that_cannot_be_saved_is_shown_and_said(tmp_path):
    waits = f"{MINE[:-5]}\n    def run(self): self.medium.wait_for_message()\n"
    searched = (*write_exercise(tmp_path, waits), "--algorithm", "Mine", "--check", "deadlock")
    status, out, err = command("explore", *searched, "--devices", 2, "--save", "/dev/full")
    assert (status, "Step through it" in out) == (1, False)
    assert err.startswith("Not saved: /dev/full: ")


@pytest.mark.slow
@needs_full_device
@pytest.mark.parametrize(
    "options",
    [PING, (*PING, "--json"), (*PING, "--type", "process"), ("--help", "all"), ("grade", "-h")],
    ids=" ".join,
)
def test_a_full_standard_output_is_one_line(options):
    typed = [sys.executable, "exercise_runner.py", *options]
    with open("/dev/full", "w") as full:
        run = subprocess.run(typed, stdout=full, stderr=subprocess.PIPE, cwd=ROOT)
    words = b"exercise_runner.py: cannot write the output: No space left on device"
    assert (run.returncode, run.stderr.splitlines()) == (1, [words])


@pytest.mark.skipif(sys.platform == "win32", reason="Windows deletes no file that is open")
def test_a_recording_that_is_deleted_during_the_run_is_missed(tmp_path):
    file = tmp_path / "run.jsonl"
    deletes = f"import os\n{MINE[:-5]}\n    def run(self): self.index or os.remove({str(file)!r})"
    options = write_exercise(tmp_path, deletes)
    status, _, err = command(*options, "--algorithm", "Mine", "--record", file)
    assert (status, "the file has been deleted" in err) == (1, True)


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("kind", ["async", "process"])
def test_log_files_on_a_full_disk_blame_no_device(tmp_path, kind):
    logs = f"{MINE[:-5]}\n    def run(self): self.medium.log('here')\n"
    options = (*write_exercise(tmp_path, logs), "--algorithm", "Mine", "--type", kind)
    (tmp_path / "logs" / "device-0.log").mkdir(parents=True)  # nobody can write there
    status, out, err = command(*options, "--log", tmp_path / "logs")
    assert (status, "Results" in out) == (1, True)
    assert "The run failed" in err
    assert "Device" not in err


@pytest.mark.parametrize("name", ["run", "grade", "watch"])
def test_the_help_says_that_a_file_needs_no_lecture_only_where_that_is_true(name):
    text = " ".join(command(name, "--help-all").out.split())
    assert ("no --lecture is needed" in text) is (name == "run")

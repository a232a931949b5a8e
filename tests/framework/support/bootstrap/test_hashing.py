"""Sets of text keep their order in every process: Python is restarted once with fixed hashes."""

import pytest

from tests.framework.command_line import command, process, write_exercise

EXERCISE = """
import os, sys
from emulators.Device import Device

WORDS = [f"word {number}" for number in range(50)]

class Words(Device):
    def run(self):
        for word in set(WORDS):
            self.medium.log(word)

    def print_result(self):
        print("hash of text:", hash("word"), hash(("a", 1)))
        print("argv:", sys.argv)
        print("hashes:", os.environ["PYTHONHASHSEED"])

class TwoWords(Device):
    def run(self):
        if self.index == 0:  # The hashes decide only the order of two lines of the recording.
            for word in sorted(WORDS[:2], reverse=os.environ.get("PYTHONHASHSEED") == "1"):
                self.medium.log(word)
"""


def printed(folder, hash_seed, **environment):
    """Run the exercise in a process that starts with hashes of its own; return lines by kind."""
    folder.mkdir(exist_ok=True)
    given = ["exercise_runner.py", *write_exercise(folder, EXERCISE), "--algorithm", "Words"]
    environment["PYTHONHASHSEED"] = hash_seed
    done = process(*given, "--seed", "1", environment=environment)
    assert (done.returncode, done.stderr) == (0, "")
    lines = [line for line in done.stdout.splitlines() if "took" not in line]
    kinds = ("", "\tDevice 0: word", "hash of text", "argv", "hashes")
    return {
        kind: list(dict.fromkeys(line for line in lines if line.startswith(kind))) for kind in kinds
    }


@pytest.mark.slow
def test_a_run_is_the_same_whatever_hashes_python_would_draw(tmp_path):
    folder = tmp_path / "with a space"
    drawn, seeded, fixed = (printed(folder, seed) for seed in ("random", "1", "0"))
    assert drawn == seeded == fixed
    assert f"{str(folder)!r}, '--lecture', '0'" in seeded["argv"][0]
    assert seeded["hashes"] == ["hashes: 0"]


@pytest.mark.slow
def test_whoever_keeps_the_hashes_has_other_sets_but_the_same_hash_of_a_text(tmp_path):
    first, second = (printed(tmp_path, seed, TEACHING_FRAMEWORK_HASHES="1") for seed in ("1", "2"))
    assert first["hashes"] == ["hashes: 1"]
    assert first["hash of text"] == second["hash of text"]
    assert first["\tDevice 0: word"] != second["\tDevice 0: word"]


@pytest.mark.slow
@pytest.mark.parametrize("algorithm", ["Words", "TwoWords"])
def test_a_replay_says_that_a_script_has_recorded_the_run_with_random_hashes(tmp_path, algorithm):
    recording = tmp_path / "run.jsonl"
    given = [*write_exercise(tmp_path, EXERCISE), "--algorithm", algorithm, "--record", recording]
    script = "import sys; from emulators.__main__ import main; main(sys.argv[1:])"
    process("-c", script, *map(str, given), environment={"PYTHONHASHSEED": "1"})
    for replay in (["--replay"], ["--type", "stepping", "--no-gui", "--replay"]):
        assert "sets of strings" in command(*replay, recording, "--exercises", tmp_path).err

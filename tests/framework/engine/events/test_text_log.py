"""What is printed while a run goes on and written into files, and when it is coloured."""

from tests.framework.command_line import command, refusal, write_exercise
from tests.framework.device_runs import both, device, run

# -- files

SOURCE = """
from emulators.Device import Device

class Writer(Device):
    def run(self):
        self.medium.wait_for_next_round()
        self.medium.log(f"hello from {self.index}")
        self.medium.log(f"vote of {self.index}", name="votes")
"""


def test_each_device_and_each_name_has_its_file_of_the_last_run(tmp_path):
    exercise = write_exercise(tmp_path, SOURCE)
    options = (*exercise, "--algorithm", "Writer", "--devices", "2", "--seed", "1")
    folder = tmp_path / "made" / "logs"
    record = tmp_path / "run.jsonl"
    command(*options, "--type", "async", "--log", folder)
    lines = (folder / "votes.log").read_text().splitlines()
    assert all(line.split(" s, device ")[0].replace(".", "").isdecimal() for line in lines)
    answer = command(*options, "--log", folder, "--record", record)
    assert "\tDevice 0 [votes]: vote of 0\n" in answer.out
    assert {path.name: path.read_text().splitlines() for path in folder.iterdir()} == {
        "device-0.log": ["round 2, device 0: hello from 0"],
        "device-1.log": ["round 2, device 1: hello from 1"],
        "votes.log": ["round 2, device 0: vote of 0", "round 2, device 1: vote of 1"],
    }
    assert '{"e":"log","t":100000,"d":0,"type":"votes","s":"vote of 0"' in record.read_text()
    assert command("--replay", record, *options[:2]).status == 0
    assert f"cannot write to {record}" in refusal(*options, "--log", record)


@both
def test_a_name_that_is_no_name_of_a_file_is_refused(emulator):
    @device
    def writes(self):
        self.medium.log("text", name="../secret")

    assert run(emulator, writes).problems == ["the name of a log file is '../secret'"] * 2

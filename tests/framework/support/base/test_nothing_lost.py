"""A full disk, a closed pipe or a killed process costs no file, and leaves none behind."""

import json
import os
import subprocess
import sys
import time

import pytest

from tests.framework.command_line import PING, ROOT, command, process, write_exercise

LONG = ("--lecture", "4", "--algorithm", "RicartAgrawala", "--seed", "1")
GRADE = ("grade", "--lecture", "7", "--seeds", "1")


def full_disk():
    import resource

    resource.setrlimit(resource.RLIMIT_FSIZE, (200, 200))


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no limit on the size of files")
@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "arguments"),
    [
        ("old.jsonl", (*PING, "--record")),
        ("old.json", (*PING, "--json")),
        ("old.html", ("export", "run.jsonl", "--to")),
        *(
            pytest.param(*case, marks=pytest.mark.slow)
            for case in (
                ("old.html", (*GRADE, "--html")),
                ("old.jsonl", (*PING, "--type", "stepping", "--no-gui", "--record")),
                ("old.jsonl", (*PING, "--type", "process", "--record")),
            )
        ),
    ],
)
def test_an_old_file_stays_where_the_new_one_finds_no_room(name, arguments, tmp_path):
    command(*PING, "--devices", 2, "--record", tmp_path / "run.jsonl")
    old = (tmp_path / "run.jsonl").read_bytes()
    (tmp_path / name).write_bytes(old)
    words = [str(tmp_path / word) if "." in word else word for word in (*arguments, name)]
    unwritten = {"PYTHONDONTWRITEBYTECODE": "1"}
    done = process(
        "exercise_runner.py", *words, environment=unwritten, preexec_fn=full_disk, input=""
    )
    assert (done.returncode != 0, "File too large" in done.stderr) == (True, True), done.stderr
    assert (tmp_path / name).read_bytes() == old
    assert sorted(file.name for file in tmp_path.iterdir()) == sorted([name, "run.jsonl"])


def test_a_replaced_file_keeps_its_link_and_its_permissions(tmp_path):
    (tmp_path / "real.json").touch(0o600)
    mode = (tmp_path / "real.json").stat().st_mode
    (tmp_path / "link.json").symlink_to("real.json")
    command(*PING, "--json", tmp_path / "link.json")
    assert json.loads((tmp_path / "real.json").read_text())["ended"] == "done"
    assert (tmp_path / "real.json").stat().st_mode == mode


def into_closed_pipe(*arguments):
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer, "wb") as output:
        typed = [sys.executable, "exercise_runner.py", *map(str, arguments)]
        return subprocess.run(typed, cwd=ROOT, stdout=output, stderr=subprocess.PIPE)


@pytest.mark.slow
def test_a_closed_pipe_costs_no_recording(tmp_path):
    done = into_closed_pipe(*LONG, "--show-all", "--record", tmp_path / "cut")
    command(*LONG, "--record", tmp_path / "whole")
    assert (done.returncode, done.stderr) == (0, b"")
    assert (tmp_path / "cut").read_bytes() == (tmp_path / "whole").read_bytes()


@pytest.mark.slow
def test_a_closed_pipe_costs_no_report(tmp_path):
    done = into_closed_pipe(*GRADE, "--json", tmp_path / "report.json")
    assert done.stderr == b""
    assert json.loads((tmp_path / "report.json").read_text("utf-8"))["cases"]


@pytest.mark.slow
def test_a_folder_for_recordings_that_cannot_be_made_changes_no_verdict(tmp_path):
    (tmp_path / "file").touch()
    options = ("--seeds", 1, "--algorithm", "TokenRing", "--record", tmp_path / "file" / "grading")
    assert command("grade", "--lecture", 4, *options).status == 0


@pytest.mark.slow
@pytest.mark.parametrize("ending", [subprocess.Popen.terminate, subprocess.Popen.kill])
def test_a_killed_run_leaves_no_temporary_folder(tmp_path, ending):
    (temporary := tmp_path / "temporary").mkdir()
    slow = (*LONG, "--pace", "1", "--html", tmp_path / "run.html")
    with subprocess.Popen(
        [sys.executable, ROOT / "exercise_runner.py", *slow],
        env={**os.environ, "TMPDIR": str(temporary)},
        stdout=subprocess.PIPE,
    ) as run:
        run.stdout.readline()
        assert any(temporary.iterdir())
        ending(run)
    while any(temporary.iterdir()):  # until the limit of a test
        time.sleep(0.02)


PRINTER = """
import sys
from emulators.Device import Device
sys.stdout.reconfigure(encoding="utf-8")

class Printer(Device):
    def run(self):
        sys.stderr.reconfigure(line_buffering=True)
        sys.stdout.buffer.write(b"bytes of %d\\n" % self.index)
"""


@pytest.mark.slow
def test_a_device_in_a_real_process_may_treat_its_output_as_a_terminals(tmp_path):
    options = (*write_exercise(tmp_path, PRINTER), "--algorithm", "Printer", "--devices", "2")
    done = process("exercise_runner.py", *options, "--type", "process")
    assert (done.returncode, done.stderr) == (0, "")
    assert "bytes of 1\n" in done.stdout

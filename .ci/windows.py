#!/usr/bin/env python3
"""The stage `windows`: the same commands on Linux and under Wine give the same files.

It needs `wine.py install`, and a display. Each system works in a fresh copy of the project.
"""

import shutil
import subprocess
import sys
import tempfile
from itertools import zip_longest
from pathlib import Path

import wine

PATIENCE = 300
"""Seconds after which a command counts as hanging."""
FIRST_START = "--lecture 0 --algorithm PingPong --type async --devices 3"
RECORDING = (
    "--exercises tests/solutions --lecture 4 --algorithm RicartAgrawala --seed 1 --record run.jsonl"
)
CLASS = "grade --lecture 1 --seeds 1 --submissions class --results results --gradebook grades.csv"
STUDENTS = {
    "Jürgen Ø": "",
    "reads text": "assert open(__file__).read().endswith('\\u201d\\n')  # \u201d\n",
    "imports tqdm": "from tqdm import tqdm\nlist(tqdm(range(3)))\n",
    "mistypes": "class RingGossip(Gossip):\n  def run(self):\n    from helper import partnr\n",
}
"""What each has added to the solution of lecture 1."""


def copy_project(folder):
    """Copy the files that git has or would take into a folder, and add a class."""
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.check_output(listing, cwd=wine.PROJECT, text=True).split("\0"):
        if (wine.PROJECT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(wine.PROJECT / name, folder / name)
    solution = (folder / "tests" / "solutions" / "exercise1.py").read_text("utf-8")
    for student, lines in STUDENTS.items():
        (own := folder / "class" / student).mkdir(parents=True)
        (own / "exercise1.py").write_text(solution + lines, "utf-8")
        (own / "helper.py").write_text("partner = 1\n", "utf-8")


def on_linux(*arguments, cwd):
    """Start the Python of Linux as `wine.start` does that of Windows."""
    own = wine.PROJECT / ".venv" / "bin" / "python"
    command = [own if own.exists() else sys.executable, *arguments]
    return subprocess.Popen(command, cwd=cwd, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run(start, folder, command):
    """Run Python with a command line; end with its output if it fails."""
    process = start(*command.split(), cwd=folder)
    try:
        output, _ = process.communicate(timeout=PATIENCE)
    except subprocess.TimeoutExpired as hanging:
        process.kill()
        output = (hanging.output or b"") + f"\nNot done after {PATIENCE} s".encode()
    if process.wait():
        sys.exit(f"python {command}\n{output.decode('utf-8', 'replace')}")


def results(start, folder):
    """Return what the commands leave on one system, by what it is."""
    copy_project(folder)
    for command in (FIRST_START, RECORDING, CLASS):
        run(start, folder, f"exercise_runner.py {command}")
    return {
        "recording": (folder / "run.jsonl").read_bytes().splitlines(keepends=True),
        "gradebook": (folder / "grades.csv").read_bytes().splitlines(),  # each system's line ends
    }


def main():
    """Compare the systems, and try the window."""
    with (
        tempfile.TemporaryDirectory() as linux,
        tempfile.TemporaryDirectory(prefix="Studium Jürgen Ø ", dir=wine.DRIVE) as windows,
        wine.desktop(),
    ):
        found = results(wine.start, Path(windows))
        print("The first start has installed what it needs")
        for what, lines in results(on_linux, Path(linux)).items():
            for pair in zip_longest(lines, found[what]):
                if pair[0] != pair[1]:
                    sys.exit("The {} differs.\nLinux:   {}\nWindows: {}".format(what, *pair))
            print(f"The {what} is that of Linux, in all {len(lines)} lines")
        run(wine.start, windows, ".ci/stop_in_window.py")
        print("The start window has opened, and Stop has left no process")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""The CI stage `windows`: checks that commands write the same files on Linux and under Wine.

It needs `wine.py install`, and a display. Each system works in a fresh copy of the project.
"""

import shutil
import subprocess
import sys
import tempfile
from itertools import zip_longest
from pathlib import Path

import wine

TIMEOUT_SECONDS = 300
"""A command that takes longer than this is considered to hang."""
FIRST_COMMAND = "--lecture 0 --algorithm PingPong --type async --devices 3"
RECORD_COMMAND = (
    "--exercises tests/solutions --lecture 4 --algorithm RicartAgrawala --seed 1 --record run.jsonl"
)
GRADE_COMMAND = (
    "grade --lecture 1 --seeds 1 --submissions class --results results --gradebook grades.csv"
)
STUDENTS = {
    "Jürgen Ø": "",
    "reads text": "assert open(__file__).read().endswith('\\u201d\\n')  # \u201d\n",
    "imports tqdm": "from tqdm import tqdm\nlist(tqdm(range(3)))\n",
    "mistypes": "class RingGossip(Gossip):\n  def run(self):\n    from helper import partnr\n",
}
"""The code that each student appends to the solution of lecture 1."""


def copy_project(folder):
    """Copy the project into a folder, without the files that git ignores."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    listing = subprocess.check_output(command, cwd=wine.PROJECT, text=True)
    for name in listing.split("\0"):
        source = wine.PROJECT / name
        if source.is_file():
            target = folder / name
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(source, target)


def write_submissions(project):
    """Write the submissions of the `STUDENTS` into the folder `class` of a project."""
    solution = (project / "tests" / "solutions" / "exercise1.py").read_text("utf-8")
    for student, extra_code in STUDENTS.items():
        submission = project / "class" / student
        submission.mkdir(parents=True)
        (submission / "exercise1.py").write_text(solution + extra_code, "utf-8")
        (submission / "helper.py").write_text("partner = 1\n", "utf-8")


def allow_older_grader(project):
    """Let a copy of the project grade a class under Wine, whose Python is too old for that."""
    file = project / "emulators" / "teaching" / "classroom" / "batch" / "sandbox.py"
    with file.open("a", encoding="utf-8") as source:
        source.write("MIN_PYTHON_VERSION = (3, 14)\n")


def start_linux_python(*arguments, cwd):
    """Start Python on Linux with its output in a pipe, like `wine.start_python`."""
    venv_python = wine.PROJECT / ".venv" / "bin" / "python"
    python = venv_python if venv_python.exists() else sys.executable
    return subprocess.Popen(
        [python, *arguments], cwd=cwd, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    )


def run_python(start_python, folder, command):
    """Run Python with a command line. If it fails or hangs, exit with its output."""
    process = start_python(*command.split(), cwd=folder)
    try:
        output, _ = process.communicate(timeout=TIMEOUT_SECONDS)
    except subprocess.TimeoutExpired as error:
        process.kill()
        output = error.output or b""
        output += f"\nNot done after {TIMEOUT_SECONDS} s".encode()
    if process.wait() != 0:
        sys.exit(f"python {command}\n{output.decode('utf-8', 'replace')}")


def produce_files(start_python, folder):
    """Run the commands in a fresh copy of the project, and return the lines of each result."""
    copy_project(folder)
    allow_older_grader(folder)
    write_submissions(folder)
    for command in (FIRST_COMMAND, RECORD_COMMAND, GRADE_COMMAND):
        run_python(start_python, folder, f"exercise_runner.py {command}")
    return {
        "recording": (folder / "run.jsonl").read_bytes().splitlines(keepends=True),
        # A gradebook has the line endings of its system, so they are not compared.
        "gradebook": (folder / "grades.csv").read_bytes().splitlines(),
    }


def compare_lines(name, linux_lines, windows_lines):
    """Exit at the first line in which the two versions of the file called `name` differ."""
    for linux_line, windows_line in zip_longest(linux_lines, windows_lines):
        if linux_line != windows_line:
            sys.exit(f"The {name} differs.\nLinux:   {linux_line}\nWindows: {windows_line}")
    print(f"The {name} is that of Linux, in all {len(linux_lines)} lines")


def main():
    """Compare the files of the two systems, and check the start window under Wine."""
    with (
        tempfile.TemporaryDirectory() as linux_folder,
        tempfile.TemporaryDirectory(prefix="Studium Jürgen Ø ", dir=wine.DRIVE) as windows_folder,
        wine.keep_desktop_open(),
    ):
        windows_files = produce_files(wine.start_python, Path(windows_folder))
        print("The first start has installed what it needs")
        linux_files = produce_files(start_linux_python, Path(linux_folder))
        for name, linux_lines in linux_files.items():
            compare_lines(name, linux_lines, windows_files[name])
        run_python(wine.start_python, windows_folder, ".ci/stop_in_window.py")
        print("The start window has opened, and Stop has left no process")


if __name__ == "__main__":
    main()

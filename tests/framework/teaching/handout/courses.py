"""Courses to hand out, and what becomes of them, for the tests."""

import io
import json
import os
import re
import shutil
import subprocess
import sys
import zipfile
from unittest import mock

from tests.framework.command_line import ROOT, command
from tests.manual.pages import broken_links

OWN_COURSE = ROOT / "tests" / "framework" / "data" / "own_course"
SUITE = "tests/lectures/test_lecture42.py"
HIDDEN = '''

import statistics

from lectures.secret_sizes import SECRET_SIZES

SECRET_SEEDS = [1]
"""A secret about the seeds."""
SECRET_SEEDS.append(2)


def secret_judgement(run):
    """A secret expectation."""
    return None if statistics.mean(SECRET_SEEDS) else "never"


# A secret remark.
@case("Largest", points=4, hidden=True, needs=[test_all_learn_the_largest])
def test_secret(submission):
    """A secret sentence."""
    submission.runs(devices=SECRET_SIZES, seeds=1).satisfy(secret_judgement, few_messages)
    # A secret afterthought.


@case("Largest", points=0)
def test_a_local_name_keeps_nothing(submission):
    """It runs."""
    statistics = submission.runs(devices=(2,), seeds=1)
    statistics.satisfy("termination")
'''


def own_course(folder, hidden=False):
    """Copy the outside course into a folder, perhaps with a hidden case; return the copy."""
    course = shutil.copytree(OWN_COURSE, folder, ignore=shutil.ignore_patterns("__pycache__"))
    if hidden:
        append(course / SUITE, HIDDEN)
        append(course / "lectures/secret_sizes.py", "SECRET_SIZES = (3,)\n")
    return course


def add_clutter(root):
    """Do to every folder what Finder and Explorer do on a USB stick."""
    for path in [root, *root.rglob("*")]:
        if path.is_dir():
            for name in (".DS_Store", "Thumbs.db", "Desktop.ini"):
                (path / name).write_bytes(b"\0\xff")
        else:
            path.with_name(f"._{path.name}").write_bytes(b"\0\5\x16\7\xff")


def append(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    with file.open("a", encoding="utf-8") as stream:
        stream.write(text)


def hand_out(folder, *options):
    """Write a handout, without the slow test of its suites; return the warnings."""
    with mock.patch("emulators.ui.cli.handlers.handout.check_own_solutions", return_value=()):
        status, _, warnings = command("handout", folder, *options)
    assert status == 0, warnings
    return warnings


def files_in(folder):
    files = (file for file in folder.rglob("*") if file.is_file())
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}


def typed_in(folder, *arguments, status=0):
    """Run Python in a handout, where it sees nothing of this project; return what it prints."""
    done = subprocess.run(
        [sys.executable, *map(str, arguments)],
        cwd=folder,
        env={name: value for name, value in os.environ.items() if name != "PYTHONPATH"},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        timeout=240,
    )
    assert done.returncode == status, done.stdout
    return done.stdout


def dead_links(folder):
    return [(page.name, link) for page in folder.rglob("*.md") for link in broken_links(page)]


def without_python(folder, monkeypatch):
    """Let `site` take empty files for Python, which it would fetch, and compress nothing."""
    folder.mkdir()
    for name in ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm"):
        (folder / name).write_bytes(b"")
    (folder / "pyodide-lock.json").write_text("{}")
    zipfile.ZipFile(folder / "python_stdlib.zip", "w").close()
    monkeypatch.setattr("emulators.teaching.handout.site_python._fetch_python", lambda _: folder)
    monkeypatch.setattr("emulators.teaching.handout.site_python._compress", bytes)


def files_of_site(folder):
    """Return the files of a site that was made `without_python`, with those of its archive."""
    files = files_in(folder)
    with zipfile.ZipFile(io.BytesIO(files.pop("framework.zip.xz"))) as archive:
        return files | {name: archive.read(name) for name in archive.namelist()}


def lectures_of_site(files):
    """Return the lectures among the files of a site, in their order."""
    names = filter(re.compile(r"lectures/\d+\.json").fullmatch, files)
    return sorted((json.loads(files[name]) for name in names), key=lambda found: found["number"])

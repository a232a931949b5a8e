"""The files on which a result depends, in kept grades, in handouts and on a cluster."""

import csv
import json
import os
import shutil
from dataclasses import replace

import pytest

from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.course.used_files import changed_paths, path_fingerprint
from emulators.execution.runs.config import RunConfig
from emulators.execution.workers.file_bundle import BundleSender, FileBundle
from tests.framework.command_line import ROOT, command, process, refusal
from tests.framework.teaching.handout.courses import SUITE, append, hand_out, own_course

OBSERVED = """
import json, os, py_compile, sys
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.course.used_files import FileUseTracker
os.chdir(sys.argv[1]); sys.path.append(os.getcwd()); py_compile.compile("parts/compiled.py")
used = FileUseTracker(); used.watch_existence(); os.path.exists("optional.txt")
import parts.compiled, csv
open("read.txt").close(); open("log.txt", "w").close(); open("log.txt").close(); os.listdir("parts")
try: open("missing.txt")
except OSError: print(json.dumps(used.uses()))
"""
PROGRAM = """
from pathlib import Path
from emulators.Device import Device

class Reads(Device):
    def run(self):
        from parts.unit import UNIT
        costs = Path(__file__).with_name("costs").glob("*.txt")
        self.cost = UNIT * sum(int(file.read_text()) for file in costs)
        self.cost += int(Path(f"extra{self.number_of_devices}.txt").read_text())
"""


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def test_a_process_uses_what_it_imports_reads_lists_and_misses(tmp_path):
    write(tmp_path, {"parts/compiled.py": "", "read.txt": "1"})
    uses = json.loads(process("-c", OBSERVED, str(tmp_path)).stdout)
    names = sorted(os.path.basename(path) for path, _ in uses)
    assert (names, changed_paths(uses)) == (
        ["compiled.py", "missing.txt", "optional.txt", "parts", "read.txt"],
        [],
    )
    write(tmp_path, {"parts/new.py": "", "read.txt": "2", "missing.txt": "", "log.txt": "more"})
    assert list(map(os.path.basename, changed_paths(uses))) == ["missing.txt", "parts", "read.txt"]


@pytest.mark.very_slow
def test_a_kept_grade_ends_when_a_file_changes_that_a_case_has_read(tmp_path, monkeypatch):
    monkeypatch.chdir(course := own_course(tmp_path / "course"))
    body = (
        "submission.runs().first_run()\n"
        " if (Path(__file__).parents[2] / 'data/pass.txt').read_text() != 'yes': raise Failed('a')"
    )
    imports = "from pathlib import Path\nfrom emulators.teaching.grading.outcome import Failed\n"
    append(course / SUITE, f'{imports}@case("Largest")\ndef test_a(submission):\n "A."\n {body}\n')
    write(course, {"in/anna/exercise42.py": (course / "tests/solutions/exercise42.py").read_text()})

    def graded(text):
        write(course, {"data/pass.txt": text})
        command("grade", "--course", course, "--lecture", 42, "--seeds", 1, "--submissions", "in")
        (row,) = csv.DictReader((course / "grades.csv").read_text("utf-8-sig").splitlines())
        return row["total"], (course / "grades.results/anna.json").stat().st_mtime_ns

    totals, write_times = zip(*map(graded, ("no", "no", "yes")), strict=True)
    assert totals == ("3", "3", "4")
    assert write_times[0] == write_times[1] != write_times[2]


@pytest.mark.very_slow
def test_a_handout_is_refused_if_students_lack_what_a_visible_case_reads(tmp_path):
    course = own_course(tmp_path / "course")
    write(course, {"data/open.txt": "", "data/hidden.txt": ""})
    for name in ("open", "hidden"):
        body = f"(Path(__file__).parents[2] / 'data/{name}.txt').read_text()"
        case = f'@case("Largest", hidden={name == "hidden"}, needs=[test_all_learn_the_largest])'
        function = f'def test_{name}(submission):\n "A."\n {body}'
        append(course / SUITE, f"from pathlib import Path\n{case}\n{function}\n")
    told = refusal("handout", tmp_path / "out", "--course", course, "--lectures", 42)
    assert "data/open.txt, which is not handed out" in told
    assert not (tmp_path / "out").exists()
    append(course / "lectures/lecture42.py", 'LECTURE = LECTURE._replace(data=("data/open.txt",))')
    assert hand_out(tmp_path / "out", "--course", course, "--lectures", 42) == ""


@pytest.mark.very_slow
def test_a_handout_with_an_edited_template_misses_no_file(tmp_path):
    template = (ROOT / "exercises/exercise19.py").read_text("utf-8")
    append(tmp_path / "course/course.toml", "lectures = [19]\n")
    append(tmp_path / "course/exercises/exercise19.py", f"# Due on Friday.\n{template}")
    assert hand_out(tmp_path / "out", "--course", tmp_path / "course", "--lectures", 19) == ""


@pytest.fixture
def program(tmp_path, monkeypatch):
    files = {"a.py": PROGRAM, "parts/__init__.py": "", "parts/unit.py": "UNIT = 10"}
    write(tmp_path / "mine", {**files, "costs/a.txt": "1", "costs/b.txt": "2"})
    write(tmp_path, {"extra2.txt": "2", "extra3.txt": "3"})
    monkeypatch.chdir(tmp_path)
    return tmp_path / "mine/a.py"


def config_of(program):
    return RunConfig(NO_LECTURE, "Reads", devices=2, exercises=program)


def test_a_worker_with_the_same_files_runs_them_in_their_place(program):
    bundle = FileBundle.pack(config_of(program))
    with bundle.unpacked() as places:
        assert places.to_local(program) == program
    shutil.rmtree(program.parent)
    with bundle.unpacked() as places:
        assert places.to_local(program).read_text() == PROGRAM
        assert places.to_local(program.with_name("parts") / "unit.py").exists()


def test_a_file_that_a_worker_has_in_another_version_is_sent(program):
    sender = BundleSender(config_of(program))
    file = program.parent / "costs/a.txt"
    assert sender.verify_or_extend(sender.bundle, [(str(file), path_fingerprint(file))])
    assert not sender.verify_or_extend(sender.bundle, [(str(file), "stale")])
    with sender.bundle.unpacked() as places:
        assert places.to_local(file) != file
        assert places.to_local(file).read_text() == "1"


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_workers_without_any_of_its_files_give_the_same_answers(program, tmp_path, monkeypatch):
    from distributed import LocalCluster

    def elsewhere(config, packed=FileBundle.pack):  # a worker that is sent anything runs copies
        return replace(packed(config), added_paths=frozenset([program]))

    monkeypatch.setattr(FileBundle, "pack", elsewhere)
    words = ("--file", "mine/a.py", "--algorithm", "Reads", "--devices", "2,3", "--seed", 1)
    sweep = ("sweep", *words, "--seeds", 2, "--measures", "max:cost", "--quiet")
    stress = (
        "stress",
        *words[:4],
        "--devices",
        2,
        "--seed",
        1,
        "--faults",
        "loss",
        "--check",
        "termination",
        "--runs",
        3,
    )
    monkeypatch.chdir(ROOT)  # where its workers begin
    options = {"dashboard_address": None, "silence_logs": 50, "host": "127.0.0.1"}
    with LocalCluster(n_workers=1, threads_per_worker=1, **options) as cluster:
        monkeypatch.chdir(tmp_path)
        there = [
            command(*words, "--cluster", cluster.scheduler_address) for words in (sweep, stress)
        ]
    assert there[0].out.split()[-4:] == ["2", "32", "3", "33"]
    assert [(answer.status, answer.err) for answer in there] == [(0, ""), (0, "")]

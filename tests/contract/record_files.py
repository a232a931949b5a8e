"""Adds to stored.tar.xz what this checkout stores, in a folder named by its version.

See README.md.
"""

import io
import json
import os
import random
import shutil
import subprocess
import sys
import tarfile
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import msgspec

from emulators import __version__
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from tests.contract.helpers import ARCHIVE, FOLDER, GRADE_CLASS, split_line
from tests.framework.command_line import ROOT

PROGRAMS = [
    *("1 Gossip 5", "2 RipCommunication 5", "3 LamportClocks 3", "4 SuzukiKasami 5"),
    *("4 RicartAgrawala 4", "4 TokenRing 4", "5 TOSEQMulticast 3", "6 PAXOS 4", "7 Bully 5"),
    *("8 GfsNetwork 7", "10 BlockchainNetwork 4", "11 ChordNetwork 6", "12 AodvNode 6"),
    *("13 Bank 5", "15 ReplicationNetwork 7", "16 Sanders 4", "17 ExactlyOnce 3"),
    *("18 Replication 4", "19 TwoPhaseCommit 4", "20 AntiEntropy 4", "21 MovingShards 6"),
    "0 Restless 3",
]
"""Lecture, algorithm and number of devices."""
NETWORKS = {
    "sync": "--type sync",
    "async": "--type async",
    "hostile": "--type async --loss 0.05 --duplicate 0.05 --crash 2@0.5s:0.5s",
}
STEPS = "--type stepping --no-gui"
DECISIONS = """\
lecture = 1

[students.late]
add = -1
reason = "one day late"

[students.by_hand]
total = 3
reason = "graded by hand"
"""
SETTINGS = "[General]\nalgorithm=Maekawa\ndevices=5\nlecture=4\nseed=7\ntheme=dark\ntype=async\n"


def call(line, folder):
    """Run a command line in a folder, in a process of its own."""
    words, typed = split_line(line)
    command = [sys.executable, ROOT / "exercise_runner.py", *words]
    return subprocess.run(command, cwd=folder, input=typed, capture_output=True, text=True)


def draw_keys(name, devices):
    """Return what a person types in a stepped run. Some of it is refused."""
    rng = random.Random(name)
    lines = []
    for number in range(rng.choice([4, 12, 40])):
        picks = [f"{word} {rng.randint(1, 2 + number // 3)}" for word in ("pick", "drop", "delay")]
        fault = rng.choice(["crash", "restart", "duplicate"]) + f" {rng.randrange(devices)}"
        lines.append(rng.choice([*[""] * 6, "swap", "swap", "back", *picks, fault]))
    return ";".join([*lines, "exit"])


def list_runs():
    """Yield the name of each run, the folder of its program, and its other options."""
    for program in PROGRAMS:
        lecture, algorithm, devices = program.split()
        exercises = "restless" if algorithm == "Restless" else "tests/solutions"
        line = f"--lecture {lecture} --algorithm {algorithm} --devices {devices} "
        line += "--max-messages 150 --max-rounds 60 --quiet"
        for seed in (1, 2):
            for name, network in NETWORKS.items():
                yield f"{algorithm}-{name}-{seed}", exercises, f"{line} --seed {seed} {network}"
        for seed in range(150 if algorithm == "Restless" else 5):
            name = f"{algorithm}-steps-{seed}"
            yield name, exercises, f"{line} --seed {seed} {STEPS} < {draw_keys(name, int(devices))}"


def record_runs(folder):
    """Record ordinary and stepped runs. Return the program's folder and the status of each."""

    def record(run):
        name, exercises, line = run
        status = call(f"--record {name}.jsonl --exercises {exercises} {line}", folder).returncode
        return name, {"exercises": exercises, "status": status}

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return dict(pool.map(record, list_runs()))


def record_schedules(folder):
    """Record runs under random schedules, as a search saves them. Return them as above."""
    runs = {}
    for seed in range(60):
        options = {"synchronous": False, "plan": ScheduleOptions()}
        config = RunConfig(0, "TwoReaders", "stepping", 2, seed, folder / "restless", **options)
        with prepared(config, quiet=True, record=folder / f"scheduled-{seed}.jsonl") as run:
            status = 1 if run.go().failures else 0
        runs[f"scheduled-{seed}"] = {"exercises": "restless", "status": status}
    return runs


def record_saved_runs(folder):
    """Record the runs of saved_runs.toml. Return them as above."""
    runs = {}
    suite = folder / "tests/lectures/test_lecture0.py"
    suite.parent.mkdir()
    shutil.copy(FOLDER / "programs/racing_suite.py", suite)
    table = msgspec.toml.decode((FOLDER / "programs/saved_runs.toml").read_bytes())
    for name, entry in table.items():
        (folder / "saved").mkdir()
        call(entry["line"], folder)
        (recording,) = folder.glob("saved/*.jsonl")
        header = recording.read_text("utf-8").splitlines()[0]
        if missing := [text for text in entry["holds"] if text not in header]:
            sys.exit(f"the recording of {name} lacks {missing}")
        recording.rename(folder / f"saved-{name}.jsonl")
        shutil.rmtree(folder / "saved")

        words = entry["line"].split()
        exercises = words[words.index("--exercises") + 1]
        replay = call(f"--replay saved-{name}.jsonl --exercises {exercises}", folder)
        runs[f"saved-{name}"] = {"exercises": exercises, "status": replay.returncode}
    shutil.rmtree(suite.parent)
    return runs


def copy_scenarios(folder):
    folder.mkdir()
    for pattern in ("emulators/network/scenarios/*.toml", "lectures/*/networks/*.toml"):
        for file in ROOT.glob(pattern):
            shutil.copy(file, folder)


def grade_class(folder):
    """Grade a class of three, with the instructor's points and decisions."""
    students = {"solved": "tests/solutions", "late": "tests/solutions", "by_hand": "exercises"}
    for student, source in students.items():
        (folder / "handed-in" / student).mkdir(parents=True)
        shutil.copy(ROOT / source / "exercise1.py", folder / "handed-in" / student)
    (folder / "course.toml").write_text('[points.1]\n"task 1" = 20\n', "utf-8")
    (folder / "grades.toml").write_text(DECISIONS, "utf-8")
    call(GRADE_CLASS, folder).check_returncode()
    for file in folder.glob("grades.results/*.json"):
        remove_local_paths(file)


def save_settings(file):
    """Let the start window write its settings, once it has taken up some choices."""
    file.write_text(SETTINGS, "utf-8")
    environment = {**os.environ, "EMULATORS_SETTINGS": str(file), "QT_QPA_PLATFORM": "offscreen"}
    command = [sys.executable, "tests/manual/close_window.py", "exercise_runner_overlay.py"]
    subprocess.run(command, cwd=ROOT, env=environment, check=True)
    remove_local_paths(file)


def remove_local_paths(file):
    file.write_text(file.read_text("utf-8").replace(ROOT.as_posix(), "PROJECT"), "utf-8")


def pack(folder):
    """Write the files of a folder into the archive, which names no user and no time."""
    files = [file for file in folder.rglob("*") if "__pycache__" not in file.parts]
    with tarfile.open(ARCHIVE, "w:xz", preset=9) as archive:
        for file in sorted(filter(Path.is_file, files)):
            member = tarfile.TarInfo(file.relative_to(folder).as_posix())
            member.size = file.stat().st_size
            archive.addfile(member, io.BytesIO(file.read_bytes()))


def main():
    with tempfile.TemporaryDirectory() as temporary:
        shutil.unpack_archive(ARCHIVE, temporary)
        folder = Path(temporary, __version__)
        folder.mkdir()  # What a release has stored is never replaced.
        shutil.copytree(ROOT / "tests/solutions", folder / "tests/solutions")
        for name in ("restless", "racing"):
            shutil.copytree(FOLDER / "programs" / name, folder / name)
        runs = record_runs(folder) | record_schedules(folder) | record_saved_runs(folder)
        (folder / "runs.json").write_text(json.dumps(runs, indent=1), "utf-8")
        copy_scenarios(folder / "scenarios")
        grade_class(folder / "class")
        save_settings(folder / "window.ini")
        pack(Path(temporary))


if __name__ == "__main__":
    main()

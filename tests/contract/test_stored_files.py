"""The second promise: what users have stored with any release opens, whole."""

import csv
import json
import shutil
from contextlib import chdir
from pathlib import Path

import msgspec
import pytest
from packaging.version import Version

from emulators import __version__
from emulators.engine.scenarios.network import Network
from emulators.teaching.classroom.batch.record import load_record
from emulators.teaching.grading.cases.suites import load_cases
from tests.contract.helpers import FOLDER, GRADE_CLASS, VERSIONS, run
from tests.framework.command_line import ROOT, process
from tests.manual.reader import Reader

SHARES = 48
"""The recordings are dealt to so many tests."""
IN_STEPS = "--type stepping --no-gui < exit"
DEPARTURE = "something else"
OLD_FAULT = "the release that made this recording was at fault"
CORRECTED_STATUS = msgspec.toml.decode((FOLDER / "corrected_statuses.toml").read_bytes())
"""For each release, the recordings of failed runs that it replayed with status 0."""
SHOW_SETTINGS = """
from emulators.ui.window.app import get_application
from emulators.ui.window.start.start_window import StartWindow
from emulators.ui.window.widgets.user_settings import read_theme_name
application = get_application()
print(read_theme_name(), *StartWindow().build_arguments())
"""


def since(first):
    return VERSIONS[VERSIONS.index(first) :]


def read_runs(folder):
    """Return the folder of the program and the exit status of each recording, by its name."""
    return json.loads((folder / "runs.json").read_bytes())


@pytest.fixture
def runs(version, stored, monkeypatch):
    """The runs of the release in the test's parameter `version`, among whose files it works."""
    monkeypatch.chdir(stored / version)
    return read_runs(stored / version)


def replay(name, runs, options=""):
    return run(f"--replay {name}.jsonl --exercises {runs[name]['exercises']} {options}")


def test_archive_has_every_release(stored):
    assert sorted(folder.name for folder in stored.iterdir()) == sorted(VERSIONS)


def test_version_is_above_that_of_every_release():
    assert Version(__version__) > max(map(Version, VERSIONS)), "raise __version__"


# -- recordings and scenarios


@pytest.fixture(scope="session")
def recordings(stored):
    """The version and the name of each recording, as ``distinct`` and ``repeated`` ones.

    A recording is repeated if a later one differs only in its release or its program's digest. If
    even these agree, it is left out.
    """
    versions_and_names = {}
    for version in reversed(VERSIONS):
        for name in read_runs(stored / version):
            content = (stored / version / f"{name}.jsonl").read_bytes()
            versions_and_names.setdefault(content, (version, name))

    runs = set()
    groups = {"distinct": [], "repeated": []}
    for content, version_and_name in versions_and_names.items():
        first_line, _, events = content.partition(b"\n")
        header = json.loads(first_line) | {"release": None, "program": None}
        recorded_run = json.dumps(header, sort_keys=True), events
        groups["repeated" if recorded_run in runs else "distinct"].append(version_and_name)
        runs.add(recorded_run)
    return groups


def check_replays(recordings, stored, options=""):
    assert recordings
    for version, name in recordings:
        runs = read_runs(stored / version)
        expected_status = 1 if name in CORRECTED_STATUS.get(version, ()) else runs[name]["status"]
        with chdir(stored / version):
            status, _, errors = replay(name, runs, f"--quiet {options}")
        assert status == expected_status, (version, name, errors)
        assert DEPARTURE not in errors, (version, name)


@pytest.mark.sampled(every=SHARES // 3)
@pytest.mark.parametrize("share", range(SHARES))
def test_distinct_recordings_replay(recordings, stored, share):
    check_replays(recordings["distinct"][share::SHARES], stored)


@pytest.mark.sampled(every=SHARES // 2, rest="very_slow")
@pytest.mark.parametrize("share", range(SHARES))
def test_distinct_recordings_open_in_steps(recordings, stored, share):
    check_replays(recordings["distinct"][share::SHARES], stored, IN_STEPS)


@pytest.mark.very_slow
@pytest.mark.parametrize("share", range(SHARES))
def test_repeated_recordings_replay_under_the_rules_of_their_release(recordings, stored, share):
    """Some of the old rules act only in steps, so every other share opens there."""
    check_replays(recordings["repeated"][share::SHARES], stored, IN_STEPS if share % 2 else "")


@pytest.mark.parametrize("version", VERSIONS[-1:])
def test_replay_of_another_program_departs(runs):
    runs["Gossip-sync-1"]["exercises"] = (ROOT / "exercises").as_posix()
    assert DEPARTURE in replay("Gossip-sync-1", runs).err


@pytest.mark.slow
@pytest.mark.parametrize("version", since("1.2"))
def test_saved_runs_keep_their_takeovers_and_bookmarks(runs):
    names = [name for name in runs if name.startswith("saved-")]
    assert "saved-bookmarks" in names
    for name in names:
        header = Path(f"{name}.jsonl").read_text("utf-8").splitlines()[0]
        assert ("a search has chosen" in replay(name, runs).out) == ('"takeover"' in header)
        for bookmark in json.loads(header).get("bookmarks", ()):
            outputs = [replay(name, runs, "--type stepping --no-gui < bookmarks;quit").out]
            if "seed" not in bookmark:  # `watch` plays only the recorded branch
                outputs.append(run(f"watch {name}.jsonl --no-gui").out)
            for output in outputs:
                assert bookmark["text"] in output
                assert bookmark.get("answer", "") in output


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("version", "failure", "explanation"),
    [
        ("0", "1000 times", OLD_FAULT),
        ("0", "more was read than sent", "more was read than sent"),
        ("1.0", "KeyError", OLD_FAULT),
    ],
)
def test_recording_shows_a_fault_of_its_release(runs, failure, explanation):
    name = next(name for name in runs if failure in Path(f"{name}.jsonl").read_text("utf-8"))
    assert explanation in replay(name, runs, "--quiet").err


@pytest.mark.parametrize("version", ["0"])
def test_parts_of_several_machines_join_into_a_recording(runs, tmp_path):
    recording = (tmp_path / "joined.jsonl").as_posix()
    assert run(f"join '{recording}' part-0 part-1").status == 0
    assert run(f"--replay '{recording}' --exercises given --quiet").status == 0


@pytest.mark.parametrize("module", ["emulators.check.lying", "emulators.network.byzantine"])
def test_scenario_finds_a_byzantine_class_by_each_stored_name(module, tmp_path):
    scenario = tmp_path / "liar.toml"
    scenario.write_text(f'byzantine = [{{ device = 0, class = "{module}:TwoFaced" }}]')
    result = run(f"--lecture 6 --algorithm SingleByzantine --network '{scenario}' --json")
    assert json.loads(result.out)["byzantine"] == [0]


@pytest.mark.parametrize("version", VERSIONS)
def test_scenarios_load(version, stored):
    files = list(stored.glob(f"{version}/scenarios/*.toml"))
    assert files
    assert [file.name for file in files if not Network.load(file)] == []


# -- classes and settings


@pytest.fixture
def graded_class(version, stored, tmp_path, monkeypatch):
    """A copy of the class that a release has graded, as the current folder."""
    monkeypatch.chdir(shutil.copytree(stored / version / "class", tmp_path / "class"))


def grade_again(status=0):
    words = ["python3", str(ROOT / "exercise_runner.py"), *GRADE_CLASS.split()]
    Reader(Path.cwd()).type(words, status)


def read_gradebook():
    with open("grades.csv", encoding="utf-8-sig", newline="") as file:
        return {row["submission"]: row for row in csv.DictReader(file)}


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.usefixtures("graded_class")
def test_stored_result_has_all_its_verdicts():
    file = Path("grades.results/solved.json")
    record = load_record(file, json.loads(file.read_bytes())["key"])
    verdicts = record.to_report(load_cases(1)).verdicts
    assert sum(verdict.has_full_points for verdict in verdicts) == len(record.verdicts) == 10


@pytest.mark.slow
@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.usefixtures("graded_class")
def test_class_keeps_its_points_and_decisions():
    old_rows = read_gradebook()
    grade_again()
    for name, row in read_gradebook().items():
        assert old_rows.pop(name).items() <= row.items()
    assert not old_rows


@pytest.mark.slow
@pytest.mark.parametrize("version", since("1.4"))
@pytest.mark.usefixtures("graded_class")
def test_class_keeps_its_history():
    history = Path("grades.results/.history")
    before = json.loads(history.read_bytes())["students"]["by_hand"]
    with open("handed-in/by_hand/exercise1.py", "a") as file:
        file.write("# handed in again\n")
    grade_again(status=1)
    row = read_gradebook()["by_hand"]
    assert (row["status"], row["total"]) == ("needs a look", "")
    after = json.loads(history.read_bytes())["students"]["by_hand"]
    assert after["decided_files"] == before["files"] != after["files"]


@pytest.mark.slow
@pytest.mark.parametrize("version", VERSIONS)
def test_start_window_restores_its_settings(version, stored, tmp_path):
    settings = tmp_path / "window.ini"
    text = (stored / version / "window.ini").read_text("utf-8")
    settings.write_text(text.replace("PROJECT", str(ROOT).replace("\\", "\\\\")), "utf-8")
    environment = {"EMULATORS_SETTINGS": str(settings), "QT_QPA_PLATFORM": "offscreen"}
    shown = process("-c", SHOW_SETTINGS, environment=environment).stdout
    options = "--lecture 4 --algorithm Maekawa --type async --devices 5 --seed 7"
    assert shown.startswith(f"dark {options}")

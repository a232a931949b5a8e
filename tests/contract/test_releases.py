"""Every release: what it has recorded replays, and its examples and suites run."""

from __future__ import annotations

import io
import json
import os
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from tests.contract.published import (
    COMMANDS,
    RELEASES,
    answer,
    keys_in,
    list_saved_runs,
    published,
    words_of,
)
from tests.framework.command_line import ROOT, command

COMMITS = sorted(file.name.partition(".")[0] for file in RELEASES.glob("*.tar.xz"))
WITH_HELPER_PACKAGES = ("2bcd92ec", "6409a664")
OF_THE_RELEASE = "the release that made this recording was at fault"
READ_TWICE = "more was read than sent"
# The status of a new run where the recorded one is a wrong result. The recording replays as it was.
CORRECTED_STATUS = {
    # Two swaps stalled the FIFO channels, so the run was over before the user crashed two devices.
    "Bank-steps-4": 1,
}


def members(commit: str) -> dict[str, bytes]:
    with tarfile.open(RELEASES / f"{commit}.tar.xz") as archive:
        return {member.name: archive.extractfile(member).read() for member in archive}


FILES = {commit: members(commit) for commit in COMMITS}
RUNS = {commit: json.loads(FILES[commit]["runs.json"]) for commit in COMMITS}
KEYS = {commit: json.loads((RELEASES / f"{commit}.json").read_bytes()) for commit in COMMITS}
# A recording has the hash of its program. One that several releases made alike is tried once.
DISTINCT = {
    (FILES[commit][f"{name}.jsonl"], str(then)): (commit, name)
    for commit in COMMITS
    for name, then in RUNS[commit].items()
}.values()
GROUPS = sorted({(commit, name.partition("-")[0]) for commit, name in DISTINCT})


def named(start: str) -> list[tuple[str, str]]:
    return [(commit, name) for commit in COMMITS for name in FILES[commit] if start in name]


def distinct_suites() -> list[tuple[str, str]]:
    """Return the released suites. One with the same solution and helpers counts only once."""
    found = {}
    for commit, name in named("tests/lectures/test_lecture"):
        lecture = int(Path(name).stem.removeprefix("test_lecture"))
        helpers = f"tests/lectures/lecture{lecture:02}/"
        files = [name, f"tests/solutions/exercise{lecture}.py"]
        files += [file for file in FILES[commit] if file.startswith(helpers)]
        then = tuple(FILES[commit][file] for file in files)
        found[then] = commit, name
    return sorted(found.values())


EXAMPLES = {FILES[commit][name]: (commit, name) for commit, name in named("docs/examples/")}


@pytest.fixture(scope="session")
def unpacked(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("releases")
    for commit, files in FILES.items():
        for name, content in files.items():
            (folder / commit / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / commit / name).write_bytes(content)
    return folder


@pytest.fixture
def run(unpacked: Path, commit: str, monkeypatch: pytest.MonkeyPatch):
    """Run a command line among the files of a release."""
    monkeypatch.chdir(unpacked / commit)

    def run(line: str):
        words, typed = words_of(line, unpacked)
        monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
        return command(*words)

    return run


def replay(commit: str, name: str) -> str:
    exercises = RUNS[commit][name]["line"].split()[1]
    return f"--replay {name}.jsonl --exercises {exercises} --quiet"


def test_all_releases_so_far_have_their_archives():
    assert {"1392694", "791e26b", "c191c3ae", "7d95332b", "2bcd92ec", "6409a664"} <= set(COMMITS)


@pytest.mark.parametrize("commit", COMMITS)
def test_no_recorded_run_is_a_refusal(commit: str) -> None:
    for name, then in RUNS[commit].items():
        assert then["status"] != 2, name
        assert b'{"e":"send"' in FILES[commit][f"{name}.jsonl"], name


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commit", "name"), [(commit, name) for commit in COMMITS for name in list_saved_runs(commit)]
)
def test_a_saved_run_opens_with_its_actions_and_bookmarks(commit, name, run):
    header = FILES[commit][f"{name}.jsonl"].splitlines()[0].decode()
    assert [text for text in list_saved_runs(commit)[name]["holds"] if text not in header] == []
    with published(f"{name}.jsonl of {commit}"):
        line = replay(commit, name).removesuffix(" --quiet")
        status, printed, _ = run(line)
        assert status == RUNS[commit][name]["status"]
        assert ("a search has chosen" in printed) == ('"takeover"' in header)

        for bookmark in json.loads(header).get("bookmarks", ()):
            outputs = [run(f"{line} --type stepping --no-gui < bookmarks;quit").out]
            if "seed" not in bookmark:  # `watch` plays only the recorded branch
                outputs.append(run(f"watch {name}.jsonl --no-gui").out)
            for output in outputs:
                assert bookmark["text"] in output
                assert bookmark.get("answer", "") in output


@pytest.mark.slow
@pytest.mark.parametrize("commit", ["c191c3ae"], ids=["among its files"])
@pytest.mark.parametrize("name", COMMANDS["keys"])
def test_an_answer_in_json_has_the_keys_of_every_release(name, run):
    line = COMMANDS["keys"][name]
    keys = keys_in(answer(run(line).out, Path.cwd()))
    assert name in KEYS["c191c3ae"]
    for release, then in KEYS.items():
        with published(f"the keys of {release} in the answer to {line}"):
            assert sorted(set(then.get(name, ())) - keys) == []


@pytest.mark.slow
@pytest.mark.parametrize(("commit", "program"), GROUPS)
def test_a_recorded_run_replays_opens_in_steps_and_is_made_again(commit, program, run):
    for release, name in DISTINCT:
        if release != commit or not name.startswith(f"{program}-"):
            continue
        then = RUNS[commit][name]
        with published(f"{name}.jsonl of {commit}: {then['line']}"):
            for more in ("", "--type stepping --no-gui < exit"):
                status, _, said = run(f"{replay(commit, name)} {more}")
                assert (status, "something else" in said) == (then["status"], False), said
            if "--lecture" in then["line"] and OF_THE_RELEASE not in said:
                assert run(then["line"]).status == CORRECTED_STATUS.get(name, then["status"])


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize(
    ("commit", "failure", "said"),
    [
        ("1392694", "1000 times", OF_THE_RELEASE),
        ("1392694", READ_TWICE, READ_TWICE),
        ("791e26b", "KeyError", OF_THE_RELEASE),
    ],
)
def test_a_recording_that_holds_a_fault_of_its_release_replays_whole(commit, failure, said, run):
    holding = [name for name in RUNS[commit] if failure.encode() in FILES[commit][f"{name}.jsonl"]]
    replayed = run(replay(commit, holding[0]))
    assert said in replayed.err
    assert "something else" not in replayed.err


@pytest.mark.slow
@pytest.mark.parametrize(("commit", "name"), EXAMPLES.values())
def test_an_example_runs(commit, name, unpacked):
    done = subprocess.run(
        [sys.executable, unpacked / commit / name],
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
    )
    with published(f"{name} of {commit}"):
        assert (done.returncode, done.stderr) == (0, "")


@pytest.mark.slow
@pytest.mark.parametrize(("commit", "name"), distinct_suites())
def test_a_suite_passes_the_solution_of_its_release(commit, name, unpacked, tmp_path):
    assert_that_suite_passes(commit, name, unpacked / commit / "tests/lectures", unpacked, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commit", "name"), [suite for suite in distinct_suites() if suite[0] in WITH_HELPER_PACKAGES]
)
def test_a_copy_of_a_suite_works_without_a_copy_of_its_helpers(commit, name, unpacked, tmp_path):
    suites = tmp_path / "tests/lectures"
    suites.mkdir(parents=True)
    (tmp_path / name).write_bytes(FILES[commit][name])
    assert_that_suite_passes(commit, name, suites, unpacked, tmp_path)


def assert_that_suite_passes(commit, name, suites, unpacked, tmp_path):
    from emulators.grading import Submission
    from emulators.grading.cases.suites import load_cases
    from emulators.grading.grader import Grader

    folder = unpacked / commit / "tests"
    lecture = int(Path(name).stem.removeprefix("test_lecture"))
    with published(f"{name} of {commit}"):
        cases = load_cases(lecture, suites)
        few_seeds, all_seeds = (
            Grader(cases, Submission(lecture, folder / "solutions", out=tmp_path, **runs))
            for runs in ({"seeds": 2, "in_turns": True}, {})
        )
        verdicts = [
            all_seeds.grade(verdict.case) if "nothing to check" in verdict.happened else verdict
            for verdict in few_seeds.grade_all()
        ]
        assert verdicts
        assert [
            (verdict.case.name, verdict.happened) for verdict in verdicts if verdict.happened
        ] == []


@pytest.mark.slow
@pytest.mark.parametrize("commit", COMMITS)
def test_a_suite_runs_under_pytest(commit, unpacked):
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "tests/lectures/test_lecture7.py"],
        cwd=unpacked / commit,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        capture_output=True,
        text=True,
    )
    with published(f"the conftest.py of {commit}"):
        assert done.returncode == 0, done.stdout + done.stderr

"""The laws: what must be true of any command, and of any two ways to ask the same question.

None of them needs an expected value. Each is a function that is marked `@law`, and a fault is
reported under that function's name. Relax a law only if the manual shows that it is wrong.
"""

from __future__ import annotations

import csv
import functools
import json
import math
import re
import xml.etree.ElementTree as ET
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from emulators.engine.scenarios.fault_kinds import FAULT_KINDS
from emulators.teaching.grading.outcome import Outcome
from tests.framework.combinations.cases import (
    REAL_PROCESSES,
    SEARCH_OPTIONS,
    SOLUTIONS,
    SUBMISSION,
    Step,
)
from tests.framework.combinations.shell import RUNNER, Output, Shell

UNFINISHED = "Not implemented yet:"
EXCUSE = "the checks of this exercise assume "
WRONG_ON_PURPOSE = (
    r"Hasty|Template|WithTies|NoLock|Naive|Maekawa|OnePhase|WallClocks|Attacked|NegativeCost"
)
"""The algorithms among the solutions that a lecture shows for their flaws."""
ROUND_TRIPS = {"BACK": ("back", ""), "UNDO": ("undo", "redo"), "EXPLORE": ("explore",)}
"""Typed commands that should end where they began. An empty line is one step forward."""
FENCE = "look"
"""This is no command. The terminal's complaint about it divides the output into parts."""
SEARCH_HAS_FOUND = "Yes, this can go wrong"
SAVED_RUN = Path("out/saved.jsonl")
PLAIN_RUNS = 6
"""This many runs are compared with a complete search."""
EXPECTED_REFUSALS = (
    "cannot (continue|shrink) .*a run in real processes",
    "a search can start at step 0 to",
    "are not explored in rounds",
    "timers cannot be limited in rounds",
)
"""The reasons to refuse a follow-up, which is drawn before its recording is known."""

LAW_NAMES: list[str] = []


@dataclass
class Fault(Exception):
    """A law is broken."""

    law: str
    observation: str
    commands: list[str]


class Refused(Exception):
    """A command has declined its options in words, with status 2."""


class _DoesNotApply(Exception):
    pass


def law(check: Callable[..., None]) -> Callable[..., None]:
    """Make a law of a function that takes a shell and asserts something.

    The commands that a law runs for comparison must not be refused. If the law holds, they are
    left out of the reproduction of any later fault.
    """
    name = check.__name__
    LAW_NAMES.append(name)

    @functools.wraps(check)
    def check_law(shell: Shell, *arguments: Any) -> None:
        history_length = len(shell.history)
        try:
            check(shell, *arguments)
        except _DoesNotApply:
            return
        except AssertionError as error:
            raise Fault(name, str(error), list(shell.history)) from None
        except Refused as refusal:
            raise Fault(name, f"refused: {refusal}", list(shell.history)) from None
        del shell.history[history_length:]
        shell.law_counts[name] += 1

    return check_law


def assume(condition: object) -> None:
    """Leave a law, without counting it, unless the condition is true."""
    if not condition:
        raise _DoesNotApply


@dataclass(frozen=True)
class Result:
    """A command that was asked for JSON, with its output and that JSON."""

    line: str
    output: Output
    data: dict[str, Any]

    @property
    def violated(self) -> list[str]:
        entries = self.data["properties"]
        return sorted(entry["name"] for entry in entries if entry["outcome"] == "violated")

    @property
    def gist(self) -> tuple[str, str, list[str]]:
        """The tone of a run's verdict, its first word, and the properties that are violated."""
        verdict = self.data["verdict"]
        return verdict["tone"], re.match(r"\w+", verdict["text"])[0], self.violated

    @property
    def counterexample(self) -> dict[str, Any] | None:
        return self.data.get("counterexample") or self.data.get("find")


def call(shell: Shell, line: str, typed: Sequence[str] = (), fresh: bool = False) -> Output:
    """Run a command of the framework, and check the laws that hold for every command."""
    output = shell.run(f"{RUNNER} {line}", typed, fresh)
    no_hang(shell, output)
    no_framework_error(shell, output)
    no_python_jargon(shell, output)
    status_is_documented(shell, line, output)
    run_can_be_explained(shell, output)
    replay_does_not_depart(shell, output)
    if output.status == 2:
        raise Refused(output.last_line)
    return output


def call_for_json(
    shell: Shell, line: str, typed: Sequence[str] = (), fresh: bool = False
) -> Result:
    path = Path("out/result.json")
    path.unlink(missing_ok=True)
    output = call(shell, f"{line} --json {path.as_posix()}", typed, fresh)
    json_is_written(shell, path, output)
    return Result(line, output, json.loads(path.read_bytes()))


def call_replay(shell: Shell, step: Step, recording: str, options: str = "") -> Result:
    """Replay what a step has recorded. A replay finds a template or a solution by itself."""
    folder_option = f"--exercises {SUBMISSION}" if SUBMISSION in step.subject else ""
    replay = call_for_json(shell, f"--replay {recording} {folder_option} {options}")
    green_means_right(shell, replay)
    return replay


def assert_no_line(pattern: str, output: Output) -> None:
    for line in output.text.splitlines():
        assert not re.search(pattern, line), line.strip()


def join_unfinished_parts(printed: str) -> str:
    """Return the list of unfinished parts that ends a run's output, as one line like the JSON's."""
    _, heading, listing = printed.rpartition(UNFINISHED)
    parts = []
    for line in filter(None, listing.splitlines()):
        if line.startswith(" "):
            parts.append(re.sub(r" \([^()]*, line \d+\)$", "", line.strip()))
        else:  # a note on the verdict
            parts.append(line[0].lower() + line[1:])
    return f"{heading} {'; '.join(parts)}"


def contrast(first: Result, second: Result) -> str:
    return f"{first.output.last_line} <> {second.output.last_line}"


# -- every command


@law
def no_hang(shell: Shell, output: Output) -> None:
    assert output.status != -9, "the command was killed at its time limit"


@law
def no_framework_error(shell: Shell, output: Output) -> None:
    assert_no_line(r"Traceback \(most|Exception (ignored|in thread)|\w+Warning:", output)
    assert_no_line(r"bug in the (framework|property|course|window)", output)


@law
def no_python_jargon(shell: Shell, output: Output) -> None:
    assume(not re.search(r"fail(s|ed)|Failed|raise[sd]", output.text))  # quotes a program's error
    errors = "Attribute|Index|Key|Type|Value|Name|Assertion|Recursion|ZeroDivision|Runtime"
    assert_no_line(rf"\b({errors})Error\b| object at 0x", output)


@law
def status_is_documented(shell: Shell, line: str, output: Output) -> None:
    statuses = (0, 1, 2, 3) if line.startswith(("explore", "stress")) else (0, 1, 2)
    assert output.status in statuses, f"status {output.status}: {output.last_line}"


@law
def run_can_be_explained(shell: Shell, output: Output) -> None:
    assert_no_line("could not be traced", output)


@law
def replay_does_not_depart(shell: Shell, output: Output) -> None:
    """Every program that is drawn is deterministic, and many commands replay a run on their own."""
    assert_no_line("departs from|does something else|could not (repeat|be repeated)", output)
    assert_no_line("not deterministic|diverge", output)
    assert_no_line("the violation does not happen|something other than the schedule", output)


@law
def json_is_written(shell: Shell, path: Path, output: Output) -> None:
    assert path.exists(), output.last_line


@law
def follow_up_is_refused_for_a_reason(shell: Shell, refusal: Refused) -> None:
    assert re.search("|".join(EXPECTED_REFUSALS), str(refusal)), f"refused: {refusal}"


@law
def printed_command_works(shell: Shell, result: Result) -> None:
    """The first command that a report offers shows the same run, or the failure, again."""
    pattern = r"python3? exercise_runner\.py (.*--(?:gui|replay|schedule|seed).*)"
    offer = re.search(pattern, result.output.text)
    assume(offer)
    if offer[1].startswith(("explore", "stress")):
        output = call(shell, offer[1])
        assert output.status == 1, f"{result.output.last_line} <> {output.last_line}"
        return
    again = call_for_json(shell, offer[1].replace("--gui", "--no-gui"))
    if result.line.startswith(("explore", "stress", "sweep")):
        assert again.data["verdict"]["tone"] != "good", contrast(result, again)
    else:
        assert again.gist == result.gist, contrast(result, again)


# -- runs


@law
def text_json_and_status_agree(shell: Shell, run: Result) -> None:
    status, tone, text = run.output.status, run.data["verdict"]["tone"], run.data["verdict"]["text"]
    observation = f"status {status}, {tone}: {text}"
    printed = run.output.last_line
    if tone == "good":
        printed = printed.removesuffix(" This was one run; `grade` tries many per task.")
    if text.startswith(UNFINISHED):
        printed = join_unfinished_parts(run.output.out)
    assert printed == text, f"{observation} <> {printed}"

    if tone == "good":
        assert status == 0, observation


@law
def green_means_right(shell: Shell, run: Result) -> None:
    """A run has status 1 if it violates a property, or should have ended and did not."""
    status, tone, text = run.output.status, run.data["verdict"]["tone"], run.data["verdict"]["text"]
    observation = f"status {status}, {tone}, ended {run.data['ended']}: {text}"
    is_unfinished = text.startswith("Not finished") and "--check none" not in run.line
    has_failed = run.data["failures"] or run.data["ended"] == "failed"
    if run.violated or is_unfinished or has_failed or text.startswith(("Failed", "Deadlock")):
        assert tone == "bad", observation
    # A property that the user has named must also be decided.
    outcomes = {entry["outcome"] for entry in run.data["properties"]}
    is_undecided = "--check" in run.line and outcomes & {"cannot tell", "not judged"}
    if tone == "bad" or not is_undecided:
        assert status == int(tone == "bad"), observation


@law
def verdict_names_a_missed_crash(shell: Shell, run: Result) -> None:
    text = run.data["verdict"]["text"]
    assume("--crash " in run.line and not run.data["statistics"]["crashes"])
    assume(not text.startswith(UNFINISHED) and run.data["ended"] != "cut short")
    assert re.search("crash.* never happened", text), text


@law
def replay_has_the_same_verdict(shell: Shell, step: Step, run: Result, recording: str) -> None:
    check_option = "--check all" if "--check all" in step.options else ""
    replay = call_replay(shell, step, recording, check_option)
    if step.kind in REAL_PROCESSES and run.data["ended"].startswith("limit"):
        # The replay may see the end of a run whose processes were stopped just before it.
        assert replay.violated == run.violated, contrast(run, replay)
    else:
        assert replay.gist == run.gist, contrast(run, replay)
    if step.kind not in REAL_PROCESSES:
        assert replay.data["results"] == run.data["results"], "the results differ"


@law
def same_seed_gives_same_bytes(
    shell: Shell, run: Result, typed: Sequence[str], recording: str
) -> None:
    assume("explore" not in typed)  # A new process would search for longer.
    content = Path(recording).read_bytes()
    again = call_for_json(shell, run.line, typed, fresh=True)
    assert Path(recording).read_bytes() == content, "the recordings differ"
    assert again.output.status == run.output.status, contrast(run, again)


@law
def solution_is_not_blamed(shell: Shell, step: Step, run: Result) -> None:
    """If a reference solution passes without the faults, a failure with them needs an excuse."""
    tone, text = run.data["verdict"]["tone"], run.data["verdict"]["text"]
    assume(SOLUTIONS in step.subject and "--replay" not in step.subject)
    assume(not re.search(WRONG_ON_PURPOSE, step.subject))
    assume(not re.search("--max|--topology|--live", " ".join(step.options)))
    is_blamed = tone == "bad" or text.startswith("Not finished")
    if is_blamed and EXCUSE not in text:
        check_option = "--check all" if "--check all" in step.options else ""
        without_faults = call_for_json(shell, f"{step.subject} {check_option}")
        assert without_faults.data["verdict"]["tone"] != "good", text


# -- stepping


def spell_out(typed: Sequence[str]) -> list[str]:
    """Replace the name of each round trip with its commands, and look before and after them."""
    look = [FENCE, "state 0", "state 1", "queue", FENCE]
    lines = []
    for command in typed:
        lines += [*look, *ROUND_TRIPS[command], *look] if command in ROUND_TRIPS else [command]
    return lines


def assert_round_trips_restore(output: Output, pattern: str) -> None:
    """Compare the looks around each round trip whose own output has the pattern."""
    parts = re.split(rf".*no command '{FENCE}'.*\n", output.text)
    trips = zip(parts[1::4], parts[2::4], parts[3::4], strict=False)
    looks = [(before, after) for before, trip, after in trips if re.search(pattern, trip)]
    assume(looks)
    for before, after in looks:
        for old, new in zip(before.split("\n"), after.split("\n"), strict=False):
            assert old == new, f"{old.strip()} <> {new.strip()}"


@law
def back_and_forward_restore(shell: Shell, output: Output) -> None:
    assert_round_trips_restore(output, "Back to")


@law
def undo_and_redo_restore(shell: Shell, output: Output) -> None:
    assert_round_trips_restore(output, "Undone")


@law
def fruitless_typed_search_changes_nothing(shell: Shell, output: Output) -> None:
    assert_round_trips_restore(output, "Nothing (was found|goes wrong)|Cannot tell")


@law
def typed_search_leads_to_its_failure(shell: Shell, step: Step, run: Result) -> None:
    answer = re.search(rf"{SEARCH_HAS_FOUND}.*\n\s*(.*)", run.output.text)
    assume(answer and step.typed[-1] == "EXPLORE")
    observation = f"{answer[1]} <> {run.output.last_line}"
    assert run.data["verdict"]["tone"] != "good", observation
    assert not run.data["verdict"]["text"].startswith(UNFINISHED), observation
    if violation := re.match(r"(\w+) is violated", answer[1]):
        assert violation[1] in run.violated, observation
    assert list_excuses(answer[1]) == list_excuses(run.output.last_line), observation


@law
def saved_run_replays(shell: Shell, step: Step) -> None:
    assume(SAVED_RUN.exists())
    call_replay(shell, step, SAVED_RUN.as_posix())


@law
def stepping_changes_nothing(shell: Shell, step: Step, run: Result, recording: str) -> None:
    """A run in which the user has only looked is the plain run, or the plain replay."""
    header, _, _ = Path(recording).read_text("utf-8").partition("\n")
    assume('"actions"' not in header and "--live" not in step.options)
    plain = call_for_json(shell, step.arguments)
    assert plain.gist == run.gist, contrast(run, plain)
    assert plain.data["results"] == run.data["results"], "the results differ"
    for name in ("messages", "lost", "duplicated", "rounds", "virtual_seconds"):
        stepped_value, plain_value = run.data["statistics"][name], plain.data["statistics"][name]
        assert stepped_value == plain_value, f"{name}: {stepped_value} <> {plain_value}"


# -- searches, sweeps and exports


def list_excuses(verdict: str) -> list[str]:
    """Return the kinds of assumptions that a verdict names: faults, rounds, and bounds."""
    _, _, excuse = verdict.partition(EXCUSE)
    faults = [f"no {fault.label}" for fault in FAULT_KINDS.values()]
    kinds = [*faults, "no cut links", "no long delays", "rounds (--type sync)", "that "]
    return [kind for kind in kinds if kind in excuse]


@law
def search_has_the_status_of_its_verdict(shell: Shell, search: Result) -> None:
    verdict, status = search.data["verdict"], search.output.status
    statuses = {"violated": 1, "broken": 1, "cannot tell": 3}
    assert status == statuses.get(verdict, 0), f"status {status}: {verdict}"


@law
def fruitless_search_leaves_the_file_alone(shell: Shell, recording: str, content: bytes) -> None:
    assert Path(recording).exists(), f"{recording} is gone"
    assert Path(recording).read_bytes() == content, f"{recording} has changed"


@law
def complete_search_covers_plain_runs(shell: Shell, step: Step, search: Result) -> None:
    """What holds in every schedule holds in a run that has nothing of what was `not_tried`."""
    assume(search.data["verdict"] == "holds in every schedule")
    not_tried = "; ".join(search.data["not_tried"])
    assume(not re.search("timeouts that expire|early timeouts|later requests", not_tried))
    assume("--topology random" not in step.arguments)  # Each seed has another one.
    limits = {name: int(limit) for name, limit in re.findall(r"more (\w+) than (\d+)", not_tried)}
    proven = {entry["name"] for entry in search.data["properties"] if entry["holds"]}
    options = [
        option
        for option in step.options
        if option not in SEARCH_OPTIONS and not option.startswith(("--symmetric", "--check"))
    ]
    devices = int(re.search(r"--devices (\d+)", step.arguments)[1])
    rng = Random(step.arguments)

    covered_count = 0
    for seed in range(PLAIN_RUNS):
        words = [re.sub(r"--seed \d+", "", step.subject), *options, f"--seed {seed} --check all"]
        words.append(f"--max-rounds 200 --max-messages {rng.choice([8, 200, 200])}")
        if not re.search("other channels|other victims", not_tried):
            crash = f"--crash {rng.randrange(devices)}@{rng.randint(0, 4)}r"
            faults = {"losses": "--loss 0.2", "duplicates": "--duplicate 0.2", "crashes": crash}
            words += [option for name, option in faults.items() if name in limits]
        run = call_for_json(shell, " ".join(words))

        counts = {**run.data["statistics"]}
        counts.update(losses=counts["lost"], duplicates=counts["duplicated"])
        entries = re.findall(r"entries (\d+)", " ".join(run.data["results"]))
        counts["entries"] = max(map(int, entries), default=math.inf) + 1  # One may be under way.
        if any(counts[name] > limit for name, limit in limits.items()):
            continue
        covered_count += 1
        violated = set(run.violated)
        if run.data["ended"].startswith("limit"):  # The search has no such limit.
            violated -= {"termination", "election_ends"}
        assert not run.data["failures"], contrast(search, run)
        assert not violated & proven, contrast(search, run)
    assume(covered_count)


@law
def failing_run_can_be_shrunk(shell: Shell, step: Step, search: Result) -> None:
    """`stress --replay` gives up only if a run passes, is unfinished, or is checked by others."""
    recording = re.search(r"--replay (\S+)", step.subject)
    assume(recording)
    header, _, _ = Path(recording[1]).read_text("utf-8").partition("\n")
    assume('"finding"' not in header)  # a violation that a test case or a search has stored
    replay = call_replay(shell, step, recording[1])
    if replay.data["verdict"]["text"].startswith(UNFINISHED):  # `todo_is_no_counterexample`
        assert search.output.last_line.startswith(UNFINISHED), contrast(search, replay)
    else:
        assert replay.data["verdict"]["tone"] != "bad", contrast(search, replay)


@law
def counterexample_replays(shell: Shell, search: Result, replay: Result) -> None:
    assert replay.output.status == 1, contrast(search, replay)


@law
def todo_is_no_counterexample(shell: Shell, search: Result, replay: Result) -> None:
    assert not replay.data["verdict"]["text"].startswith(UNFINISHED), contrast(search, replay)


@law
def replay_names_the_same_violation(shell: Shell, search: Result, replay: Result) -> None:
    """The replay has what the search names, and the search names what the replay leads with."""
    name, verdict = search.counterexample["property"], replay.data["verdict"]["text"]
    observation = f"{name} <> {replay.violated}: {contrast(search, replay)}"
    if name == "no_failure":  # For `stress`, this includes a run in which all devices wait.
        assert replay.data["failures"] or verdict.startswith("Deadlock"), observation
        return
    if name == "deadlock" and verdict.startswith("Deadlock"):
        return
    assert name in replay.violated, observation

    # A verdict leads with a failure or with the reason of one violation, and lists the others.
    listed = re.findall(r"\w+", " ".join(re.findall(r"violated: ([^;]*)", verdict)))
    leading = set(replay.violated) - set(listed)
    if verdict.startswith("Failed"):
        assert name in listed, observation
    elif verdict.startswith("Deadlock"):
        assert "deadlock" in search.output.last_line.lower(), observation
    else:
        assert name in leading or any(other in search.output.text for other in leading), observation


@law
def replay_names_the_same_excuse(shell: Shell, search: Result, replay: Result) -> None:
    excuses = list_excuses(search.output.last_line)
    assert list_excuses(replay.output.last_line) == excuses, contrast(search, replay)


@law
def sweep_has_the_status_of_its_rows(shell: Shell, sweep: Result) -> None:
    has_failed = any(
        row["failed"] or any(entry["violated"] for entry in row.get("properties", ()))
        for row in sweep.data["rows"]
    )
    status = sweep.output.status
    assert status == int(has_failed), f"status {status}: {sweep.output.last_line}"


@law
def sweep_has_the_status_of_its_runs(shell: Shell, step: Step, sweep: Result) -> None:
    options = [option for option in step.options if not option.startswith(("--csv", "--measures"))]
    subject = re.sub(r"--seed \d+", "", step.subject)
    first_seed = sweep.data["seed"]
    statuses = [
        call(shell, f"{subject} {' '.join(options)} --seed {seed} --quiet").status
        for seed in range(first_seed, first_seed + sweep.data["seeds"])
    ]
    assert sweep.output.status == max(statuses), f"{sweep.output.status} <> {statuses}"


@law
def export_is_written(shell: Shell, path: Path, output: Output) -> None:
    assert output.status == 0, output.last_line
    assert path.exists(), output.last_line
    if path.suffix == ".svg":
        try:
            ET.parse(path)
        except ET.ParseError as error:
            raise AssertionError(error) from None


# -- grading


def list_optional_cases(grade: Result) -> set[str]:
    """Return the names of the bonus cases, unless a lecture asks for nothing else."""
    cases = grade.data["cases"]
    if all(case["bonus"] or case["given"] for case in cases):
        return set()
    return {case["name"] for case in cases if case["bonus"]}


@law
def grade_adds_up(shell: Shell, grade: Result) -> None:
    cases, status = grade.data["cases"], grade.output.status
    outcomes = {case["outcome"] for case in cases}
    observation = f"status {status}: {grade.output.last_line}"
    assert not outcomes & {"framework error", "suite error"}, observation
    optional = list_optional_cases(grade)
    required = {case["outcome"] for case in cases if case["name"] not in optional}
    is_failure = bool(required - {"passed", "not asked"}) or outcomes == {"could not run"}
    assert status == int(is_failure), observation
    assert (grade.data["tone"] == "bad") == is_failure, observation
    assert grade.data["points"] == sum(case["points"] for case in cases), observation


@law
def template_does_not_fail(shell: Shell, step: Step, grade: Result) -> None:
    assume(step.submission == "template")
    for case in grade.data["cases"]:
        assert case["outcome"] != "failed", f"{case['name']}: {case['happened']}"


@law
def solution_passes(shell: Shell, step: Step, grade: Result) -> None:
    assume(step.submission == "solution")
    for case in grade.data["cases"]:
        assert case["outcome"] == "passed", f"{case['name']}: {case['outcome']}: {case['happened']}"
    assert grade.data["points"] > 0, grade.output.last_line


@law
def mutant_fails(shell: Shell, step: Step, grade: Result) -> None:
    assume(step.must_fail)
    assert any(case["outcome"] == "failed" for case in grade.data["cases"]), grade.output.last_line


@law
def evidence_shows_the_failure(shell: Shell, case: dict[str, Any]) -> None:
    replay = call_for_json(shell, case["evidence"]["replay"].partition(f"{RUNNER} ")[2])
    observation = f"{case['name']}: {case['happened']} <> {replay.output.last_line}"
    assert replay.output.status == 1, observation
    assert replay.data["verdict"]["tone"] != "good", observation


@law
def pytest_gives_the_same_grade(shell: Shell, step: Step, grade: Result) -> None:
    options = step.arguments.replace("--seeds", "--grading-seeds")
    files = f"--exercises={SUBMISSION} --grading-out=out/pytest --junitxml=out/pytest.xml"
    output = shell.run(f"-m pytest -q {options} {files}")
    no_hang(shell, output)
    no_framework_error(shell, output)
    observation = f"{grade.output.last_line} <> status {output.status}: {output.last_line}"
    assert output.status == grade.output.status, observation
    totals = re.findall(r"^\d.* of .* points.*", grade.output.out, re.MULTILINE)
    points, _, _ = (totals[-1] if totals else grade.output.last_line).partition(":")
    assert f": {points}" in output.out, observation

    outcomes = {case["name"]: Outcome(case["outcome"]) for case in grade.data["cases"]}
    bonuses = list_optional_cases(grade)
    for test in ET.parse("out/pytest.xml").iter("testcase"):
        name = test.get("name").removeprefix("test_")
        if name not in outcomes:  # `grade` adds the algorithm only if the case has several.
            name, _, _ = name.partition("[")
        outcome = outcomes.pop(name, None)
        skip = test.find("skipped")
        if skip is not None:
            if skip.get("type") == "pytest.xfail":
                agrees = name in bonuses and outcome in (Outcome.FAILED, Outcome.COULD_NOT_RUN)
            else:
                is_open = outcome is Outcome.NOT_ASKED or (
                    name in bonuses and outcome is Outcome.NOT_YET_IMPLEMENTED
                )
                agrees = outcome is None or (
                    is_open and skip.get("message").startswith(outcome.label)
                )
        elif test.find("failure") is not None:
            is_missed = outcome in (Outcome.FAILED, Outcome.NOT_YET_IMPLEMENTED)
            agrees = is_missed and name not in bonuses
        elif test.find("error") is not None:
            agrees = outcome is Outcome.COULD_NOT_RUN
        else:
            agrees = outcome is Outcome.PASSED
        assert agrees, f"{name}: {outcome} <> {ET.tostring(test, 'unicode')}"
    assert not outcomes, f"pytest has no test for {', '.join(outcomes)}"


@law
def class_gives_the_same_grade(shell: Shell, step: Step, grade: Result) -> None:
    assume("--algorithm" not in step.subject)  # A class is graded on a whole lecture.
    folder = Path(SUBMISSION)
    files = f"--submissions {folder.parent.as_posix()} --gradebook out/grades.csv"
    output = call(shell, f"grade {step.arguments} --jobs 1 {files}")
    assert output.status in (0, 1), output.last_line

    stored = json.loads(Path(f"out/grades.results/{folder.name}.json").read_bytes())
    alone, in_class = (
        {case["name"]: (case["outcome"], case["points"]) for case in cases}
        for cases in (grade.data["cases"], stored["verdicts"])
    )
    for name in sorted({*alone, *in_class}):
        assert alone.get(name) == in_class.get(name), (
            f"{name}: {alone.get(name)} <> {in_class.get(name)}"
        )
    (row,) = csv.DictReader(Path("out/grades.csv").read_text("utf-8-sig").splitlines())
    if output.status == 1:  # The points are withheld if a correct program may have lost some.
        has_untested_case = any(outcome == "could not run" for outcome, _ in alone.values())
        assert has_untested_case or stored["ungraded_classes"], output.last_line
        assert (row["status"], row["total"]) == ("needs a look", ""), row["note"]
        return
    assert float(row["total"]) == grade.data["points"], f"{grade.data['points']} <> {row['total']}"

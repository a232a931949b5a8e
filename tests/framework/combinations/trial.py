"""Performs the steps of a case, applies to each the laws of its kind, and shrinks a faulty case."""

from __future__ import annotations

import re
import shutil
from collections import Counter
from dataclasses import dataclass, field, replace
from pathlib import Path

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.combinations import laws
from tests.framework.combinations.cases import (
    REAL_PROCESSES,
    SCENARIO_FILES,
    SUBMISSION,
    Step,
    draw_case,
)
from tests.framework.combinations.laws import Fault, Refused, call, call_for_json
from tests.framework.combinations.shell import (
    SEARCH_SECONDS,
    SEARCH_STATES,
    SEARCH_STATES_FROM_THE_START,
    Shell,
)

# Follow-ups on a run that is longer than this would take most of the time.
MAX_MESSAGES = 400
MAX_VIRTUAL_SECONDS = 40


@dataclass
class Trial:
    """What became of a case. The lists have the kinds of its steps."""

    done: list[str] = field(default_factory=list)
    refused: list[str] = field(default_factory=list)
    fault: Fault | None = None


def try_seeds(shell: Shell, seeds: range, shrinks: bool = False) -> bool:
    """Try a case for each seed, print the faults and the counts, and return whether all is well."""
    done: Counter[str] = Counter()
    refused: Counter[str] = Counter()
    fault_count = refused_count = 0
    for seed in seeds:
        steps = draw_case(seed)
        try:
            trial = try_case(shell, steps)
        except Exception as error:
            raise RuntimeError(f"the laws could not be checked in case {seed}") from error
        done.update(trial.done)
        refused.update(trial.refused)
        if trial.fault:
            fault_count += 1
            fault = shrink(shell, steps, trial.fault) if shrinks else trial.fault
            headline = f"FAULT in case {seed}, {fault.law}: {fault.observation[:600]}"
            print(headline, *fault.commands, sep="\n    ", flush=True)
        elif not trial.done:
            refused_count += 1

    for title, counts in (("Laws", shell.law_counts), ("Steps", done), ("Refused", refused)):
        entries = [f"{name} {count}" for name, count in sorted(counts.items())]
        print(f"{title}: {', '.join(entries) or 'none'}")
    held_count = len(seeds) - fault_count - refused_count
    print(f"Of {len(seeds)} cases, {held_count} hold, {fault_count} have a fault, ", end="")
    print(f"and {refused_count} were refused")
    return fault_count == 0 and refused_count <= len(seeds) / 2


def try_case(shell: Shell, steps: list[Step]) -> Trial:
    """Perform the steps in the current folder, up to the first fault."""
    shutil.rmtree("out", ignore_errors=True)
    Path("out").mkdir()
    shell.history = ["rm -rf out; mkdir out"]
    for name, text in SCENARIO_FILES.items():
        if f"--network {name}" in steps[0].options:
            Path(name).write_text(f"{text}\n", "utf-8")
            shell.history.append(f"echo '{text}' > {name}")

    trial = Trial()
    latest_recording = None
    for number, step in enumerate(steps):
        kind = step.kind
        if number > 0:
            if latest_recording is None:
                break
            step = replace(step, subject=f"--replay {latest_recording} {step.subject}")
            kind += " of a recording"

        history_length = len(shell.history)
        recording = None
        try:
            try:
                recording = TRY_BY_KIND[step.kind](shell, step, f"out/{number}.jsonl")
                trial.done.append(kind)
            except Refused as refusal:
                trial.refused.append(kind)
                if number > 0:
                    laws.follow_up_is_refused_for_a_reason(shell, refusal)
        except Fault as fault:
            trial.fault = fault
            break
        if recording is None:
            del shell.history[history_length:]  # No later step builds on this one.
        else:
            latest_recording = recording
    return trial


# Each of the following returns the recording that later steps can use, if there is one.


def try_run(shell: Shell, step: Step, recording: str) -> str | None:
    line = f"{step.arguments} --record {recording}"
    if step.kind in REAL_PROCESSES:
        line += f" --type {step.kind} --max-time 2"
    elif step.kind == "stepping":
        has_type = "--live" in step.options and "--type" in line
        line += " --no-gui" if has_type else " --type stepping --no-gui"
    typed = laws.spell_out(step.typed)
    laws.SAVED_RUN.unlink(missing_ok=True)
    run = call_for_json(shell, line, typed)

    laws.text_json_and_status_agree(shell, run)
    laws.green_means_right(shell, run)
    laws.verdict_names_a_missed_crash(shell, run)
    laws.replay_has_the_same_verdict(shell, step, run, recording)
    laws.printed_command_works(shell, run)
    if step.kind == "stepping":
        laws.back_and_forward_restore(shell, run.output)
        laws.undo_and_redo_restore(shell, run.output)
        laws.fruitless_typed_search_changes_nothing(shell, run.output)
        laws.typed_search_leads_to_its_failure(shell, step, run)
        laws.saved_run_replays(shell, step)
        laws.stepping_changes_nothing(shell, step, run, recording)
    if step.kind not in REAL_PROCESSES:
        laws.solution_is_not_blamed(shell, step, run)
        if Path(recording).stat().st_size % 10 == 0:  # now and then, as a new process is costly
            laws.same_seed_gives_same_bytes(shell, run, typed, recording)

    statistics = run.data["statistics"]
    virtual_seconds = statistics["virtual_seconds"] or 0
    is_long = statistics["messages"] > MAX_MESSAGES or virtual_seconds > MAX_VIRTUAL_SECONDS
    return None if is_long else recording


def try_search(shell: Shell, step: Step, recording: str) -> str | None:
    if step.kind == "explore":
        states = SEARCH_STATES if "--replay" in step.subject else SEARCH_STATES_FROM_THE_START
        bounds = f"--states {states} --budget {SEARCH_SECONDS}"
    else:
        bounds = "--jobs 1" if "--replay" in step.subject else "--jobs 1 --runs 3"
    call(shell, f"--lecture 0 --algorithm PingPong --seed 1 --check none --record {recording}")
    earlier_content = Path(recording).read_bytes()
    search = call_for_json(shell, f"{step.kind} {step.arguments} {bounds} --record {recording}")

    laws.search_has_the_status_of_its_verdict(shell, search)
    if search.output.status != 1:
        laws.fruitless_search_leaves_the_file_alone(shell, recording, earlier_content)
        if step.kind == "stress":
            laws.failing_run_can_be_shrunk(shell, step, search)
        else:
            laws.complete_search_covers_plain_runs(shell, step, search)
        return None
    try:
        replay = laws.call_replay(shell, step, recording)
    except Refused as refusal:
        name = laws.counterexample_replays.__name__
        raise Fault(name, f"refused: {refusal}", list(shell.history)) from None
    laws.counterexample_replays(shell, search, replay)
    laws.todo_is_no_counterexample(shell, search, replay)
    laws.replay_names_the_same_violation(shell, search, replay)
    laws.replay_names_the_same_excuse(shell, search, replay)
    laws.printed_command_works(shell, search)
    laws.solution_is_not_blamed(shell, step, replay)
    return recording


def try_sweep(shell: Shell, step: Step, recording: str) -> None:
    sweep = call_for_json(shell, f"sweep {step.arguments} --seeds 2 --jobs 1 --again")
    laws.sweep_has_the_status_of_its_rows(shell, sweep)
    laws.sweep_has_the_status_of_its_runs(shell, step, sweep)
    laws.printed_command_works(shell, sweep)


def try_export(shell: Shell, step: Step, recording: str) -> None:
    path = Path(step.subject.split()[-1])
    path.unlink(missing_ok=True)
    output = call(shell, f"export {step.arguments.removeprefix('--replay ')}")
    laws.export_is_written(shell, path, output)


def try_grading(shell: Shell, step: Step, recording: str) -> str | None:
    lecture = int(re.search(r"--lecture (\d+)", step.subject)[1])
    if step.submission in ("template", "solution"):
        folder = "exercises" if step.submission == "template" else "tests/solutions"
        file = f"{folder}/{BUILTIN_COURSE[lecture].file}.py"
        Path(SUBMISSION).mkdir(parents=True)
        shutil.copy(file, SUBMISSION)
        shell.history.append(f"mkdir -p {SUBMISSION}; cp {file} {SUBMISSION}")
    else:
        code = (
            "from pathlib import Path; "
            "from emulators.teaching.grading.mutants import load_mutants; "
            f"mutants = {{mutant.name: mutant for mutant in load_mutants({lecture})}}; "
            f'mutants["{step.submission}"].write(Path("{SUBMISSION}"))'
        )
        laws.no_framework_error(shell, shell.run(f"-c '{code}'"))
    files = f"--exercises {SUBMISSION} --record out/grading"
    grade = call_for_json(shell, f"grade {step.arguments} --jobs 1 {files}")

    laws.grade_adds_up(shell, grade)
    laws.template_does_not_fail(shell, step, grade)
    laws.solution_passes(shell, step, grade)
    laws.mutant_fails(shell, step, grade)
    evidence_recording = None
    for case in grade.data["cases"]:
        if case["outcome"] == "failed" and case["evidence"] and case["evidence"]["recording"]:
            laws.evidence_shows_the_failure(shell, case)
            recording = case["evidence"]["recording"]
            if Path(recording).read_bytes().count(b'"send"') <= MAX_MESSAGES:
                evidence_recording = evidence_recording or recording
    laws.pytest_gives_the_same_grade(shell, step, grade)
    laws.class_gives_the_same_grade(shell, step, grade)
    return evidence_recording


TRY_BY_KIND = {
    "run": try_run,
    "stepping": try_run,
    "process": try_run,
    "zeromq": try_run,
    "explore": try_search,
    "stress": try_search,
    "sweep": try_sweep,
    "export": try_export,
    "grade": try_grading,
}


def shrink(shell: Shell, steps: list[Step], fault: Fault) -> Fault:
    """Drop follow-ups, typed commands and options, for as long as the same law breaks."""
    shell = replace(shell, law_counts=Counter())

    def keep_if_faulty(smaller: list[Step]) -> None:
        nonlocal steps, fault
        other_fault = try_case(shell, smaller).fault
        if other_fault and other_fault.law == fault.law:
            steps, fault = smaller, other_fault

    for number in reversed(range(1, len(steps))):
        keep_if_faulty(steps[:number] + steps[number + 1 :])
    for number in reversed(range(len(steps))):
        for name in ("typed", "options"):
            for count in (100, 4, 1):  # first all at once, and finally one at a time
                for start in reversed(range(0, len(getattr(steps[number], name)), count)):
                    items = getattr(steps[number], name)
                    step = replace(steps[number], **{name: items[:start] + items[start + count :]})
                    keep_if_faulty([*steps[:number], step, *steps[number + 1 :]])
    return fault

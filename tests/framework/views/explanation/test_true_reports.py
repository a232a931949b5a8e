"""What holds for the report on every wrong program, checked on the mutants of the suites."""

import random
import re
from itertools import pairwise

import pytest

from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.mutants import load_mutants
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from emulators.views.explanation import queries
from emulators.views.explanation.steps import StepIndex

pytestmark = pytest.mark.slow

TIME = re.compile(r"(?:At|In round) ([\d.]+)")
HEAD = re.compile(r"(def|class|if|elif|else|for|while|with|try|except|finally|match|case)\b")


def find_steps_out_of_order(why, history):
    """Yield the steps that are listed after a later one, by their words or by their messages."""
    stated = [(float(time[1]), step) for step in why.steps if (time := TIME.match(step.text))]
    received = [(history.receipts[step.message].time, step) for step in why.steps if step.message]
    for times in (stated, received):
        yield from (step for (before, _), (time, step) in pairwise(times) if time < before)

    listed = [history.receipts[step.message] for _, step in received]
    for index, (_, step) in enumerate(received):
        send = history.sends.get(step.message)
        if send and send.cause in listed[index + 1 :]:
            yield step


def find_lines_that_did_not_run(why, history):
    """Yield the lines under a device's step that neither ran in it nor head a line that did."""
    traced_steps = StepIndex(history).in_order
    for step, lines in why.timeline():
        if step is None or step.is_fault or step.text.startswith("At the end"):
            continue  # These show a declaration, or where a device waits.
        ran = {
            number
            for traced in traced_steps
            if traced.device == step.device
            and traced.cause.first_step == (0 if step.text.startswith("The check") else step.step)
            for execution in traced.executions
            for number in execution.statement.lines
        }
        for line in lines:
            below = [other for other in lines if other.line > line.line and other.line in ran]
            has_body = any(indentation(other) > indentation(line) for other in below)
            is_head = HEAD.match(line.code.strip()) and has_body and not line.values
            if line.line not in ran and not is_head:
                yield line


def indentation(line):
    return len(line.code) - len(line.code.lstrip())


PROPERTIES = (find_steps_out_of_order, find_lines_that_did_not_run)
MUTANTS = [mutant for mutant in load_mutants() if "shortcut" not in mutant.name]


@pytest.mark.parametrize("mutant", random.Random(1).sample(MUTANTS, 30), ids=str)
def test_a_report_is_true_to_its_run(mutant, tmp_path, monkeypatch):
    untruths = []
    build_chain = queries.build_chain

    def build_and_check(history, *arguments):
        why = build_chain(history, *arguments)
        untruths.extend(untruth for find in PROPERTIES for untruth in find(why, history))
        return why

    monkeypatch.setattr(queries, "build_chain", build_and_check)
    [case] = [case for case in load_cases(mutant.lecture) if case.name == mutant.caught_by[0]]
    folder = mutant.write(tmp_path)
    submission = Submission(
        mutant.lecture, folder, seeds=1, first=mutant.seed, in_turns=True, pages=False
    )
    assert not grade_case(case, submission).why.problem
    assert untruths == []

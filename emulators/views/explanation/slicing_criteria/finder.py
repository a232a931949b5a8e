"""Finds the slicing criterion of a subject. Each kind of subject has its own search.

A search asks two things of the history: which line has made the subject what it is, and which
condition has skipped the code that would have made it different.
"""

from __future__ import annotations

from collections.abc import Sequence

from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.slicing_criteria import calls, devices, messages, values
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion


def find_criterion(
    graph: DependenceGraph,
    subject: Subject,
    all_subjects: Sequence[Subject],
    step: int | None = None,
) -> SlicingCriterion:
    """Return the slicing criterion for one of the subjects of a violation or a question.

    The subject is taken as it is at the history's `goal_clock`, and no later than in `step`.
    """
    match subject.kind:
        # The path of a local variable starts with its function, as in ("run()", "votes").
        case subjects.VALUE if str(subject.path[0]).endswith("()"):
            return calls.find_variable_criterion(graph, subject, step)
        case subjects.VALUE:
            return values.find_value_criterion(graph, subject, step)
        case subjects.MESSAGE:
            return messages.find_message_criterion(graph, subject)
        case subjects.IGNORED:
            return messages.find_ignored_message_criterion(graph, subject, all_subjects)
        case subjects.EVENT:
            return messages.find_event_criterion(graph, subject)
        case subjects.CALL:
            return calls.find_call_criterion(graph, subject, step)
        case subjects.MISSING:
            return calls.find_missing_call_criterion(graph, subject)
        case subjects.DEVICE:
            return devices.find_device_criterion(graph, subject, all_subjects)
    raise ValueError(f"unknown kind of subject: {subject.kind!r}")

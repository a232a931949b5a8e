"""Builds an explanation from a traced run: the chain from its subjects back to the program.

`build_chain` explains a violation, and `answer_question` a single subject. Both find the slicing
criteria, compute a slice and select its best lines. `assembly` then turns those into a `Why`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from emulators.explanation.answer import Why
from emulators.explanation.answer_sentence import compose_answer_sentence
from emulators.explanation.assembly import ExplanationParts, assemble_explanation
from emulators.explanation.dependence_kinds import DependenceKind
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import may_have_effect
from emulators.explanation.history_search import IsProvided
from emulators.explanation.line_roles import LineRole, classify_execution
from emulators.explanation.omissions.lost_state import find_loss_in_restart
from emulators.explanation.omissions.search import Omissions, find_omissions
from emulators.explanation.selection import DEFAULT_MAX_SCORE, select_executions
from emulators.explanation.slicing import (
    PROXIMITY_KINDS,
    SliceEntry,
    compute_slice,
    measure_along_data,
    measure_within_step,
)
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.slicing_criteria.finder import find_criterion
from emulators.explanation.status_text import compose_notes
from emulators.explanation.tracing.executions import Cause, Execution
from emulators.explanation.tracing.history import TraceHistory
from emulators.properties import subjects
from emulators.properties.subjects import Subject

_MAX_SLICED_SUBJECTS = 8

# These adjust the distance at which a slice starts.
_UNNAMED_SUBJECT_PENALTY = 1.7
"""For an event that a violation only lists, in addition to the subjects that it names."""
_VALUE_BONUS = 0.6

# These apply once the line is known at which things went wrong.
_OTHER_LINE_PENALTY = 1.5
_PROXIMITY_PENALTY = 3.5
"""For a line that merely ran nearby."""
_OTHER_DEVICE_PENALTY = 2.0
"""For the lines of the other devices, if an omission of one device explains the failure."""
_MAX_SCORE_WITH_KNOWN_LINE = 5.0


def build_chain(
    history: TraceHistory,
    all_subjects: Sequence[Subject],
    is_provided: IsProvided,
    named_subjects: Collection[Subject],
) -> Why:
    """Explain how the subjects of a violation came about, up to the history's `goal_clock`.

    The `named_subjects` are those that the violated property has named itself, and count for more.
    `is_provided` tells which statements came with the exercise, and so are not the student's.
    """
    graph = _build_graph(history, all_subjects, is_provided)
    sliced_criteria = [
        find_criterion(graph, subject, all_subjects)
        for subject in all_subjects[:_MAX_SLICED_SUBJECTS]
    ]
    empty_criteria = [SlicingCriterion(subject) for subject in all_subjects[_MAX_SLICED_SUBJECTS:]]
    criteria = sliced_criteria + empty_criteria
    central_criteria = _choose_central_criteria(criteria, named_subjects)

    starts = list(_generate_starts(criteria, named_subjects))
    omissions = find_omissions(graph, criteria, central_criteria, starts)
    parts = ExplanationParts(
        criteria=sliced_criteria,
        selection=_select_for_violation(graph, criteria, central_criteria, starts, omissions),
        omission_steps=omissions.steps,
        marked_execution=_find_raising_execution(criteria),
        clock=history.goal_clock,
        notes=compose_notes(history, criteria, is_mail_covered=omissions.covers_mail),
    )
    return assemble_explanation(graph, parts)


def _build_graph(
    history: TraceHistory, all_subjects: Sequence[Subject], is_provided: IsProvided
) -> DependenceGraph:
    """Build a graph that favors the keys of the first value, such as 5 in ``table[5]``."""
    values = [subject for subject in all_subjects if subject.kind == subjects.VALUE]
    keys = values[0].path[1:] if values else ()
    integer_keys = [key for key in keys if isinstance(key, int)]
    return DependenceGraph(history, integer_keys, is_provided)


def _choose_central_criteria(
    criteria: Sequence[SlicingCriterion], named_subjects: Collection[Subject]
) -> list[SlicingCriterion]:
    """Return the criteria for the named subjects and for devices, or all if none is named."""
    named_criteria = [criterion for criterion in criteria if criterion.subject in named_subjects]
    if not named_criteria:
        return list(criteria)
    device_criteria = [
        criterion
        for criterion in criteria
        if criterion.subject.kind == subjects.DEVICE and criterion.subject not in named_subjects
    ]
    return named_criteria + device_criteria


def _generate_starts(
    criteria: Sequence[SlicingCriterion], named_subjects: Collection[Subject]
) -> Iterator[SliceEntry]:
    """Yield the starting points of the slice, each with its initial distance.

    Lines at a smaller distance are more likely to be shown. So the first subjects start nearest,
    and values and the subjects that the property has named are favored.
    """
    criteria_with_edges = [criterion for criterion in criteria if criterion.edges]
    for subject_rank, criterion in enumerate(criteria_with_edges):
        offset = DependenceKind.SUBJECT.length(subject_rank)
        if named_subjects and criterion.subject not in named_subjects:
            offset += _UNNAMED_SUBJECT_PENALTY
        if criterion.subject.kind == subjects.VALUE:
            offset -= _VALUE_BONUS
        for execution, kind, rank in criterion.edges:
            yield SliceEntry(offset + kind.length(rank), execution, kind)


def _select_for_violation(
    graph: DependenceGraph,
    criteria: Sequence[SlicingCriterion],
    central_criteria: Sequence[SlicingCriterion],
    starts: Sequence[SliceEntry],
    omissions: Omissions,
) -> list[Execution]:
    """Select the executions that the explanation of a violation shows, the most important first."""
    raiser = _find_raising_execution(criteria)
    required = [] if raiser is None else [raiser]
    required += omissions.evidence
    decisive_execution = _find_decisive_execution(graph, criteria)
    if decisive_execution is not None and omissions.conclusive_step is None:
        required.append(decisive_execution)

    if omissions.conclusive_step or raiser or _has_undeliverable_message(criteria):
        # The line at which things went wrong is known, so the rest of the run matters less.
        entries = _slice_from_known_line(graph, starts, omissions)
        max_score = _MAX_SCORE_WITH_KNOWN_LINE
    else:
        entries = omissions.slice_entries
        max_score = DEFAULT_MAX_SCORE
    central_causes = _list_ignored_receipts(central_criteria)
    return select_executions(graph, entries, required, central_causes, max_score)


def _slice_from_known_line(
    graph: DependenceGraph, starts: Sequence[SliceEntry], omissions: Omissions
) -> list[SliceEntry]:
    """Compute a slice that follows the values of the line at which things went wrong.

    That line is the evidence of a conclusive omission, or else a decisive one among `starts`.
    """
    conclusive_step = omissions.conclusive_step
    new_starts = list(omissions.starts)
    for start in starts:
        if start.kind in PROXIMITY_KINDS:
            new_starts.append(start.add_distance(_PROXIMITY_PENALTY))
        elif conclusive_step is None and start.kind is DependenceKind.DECIDES:
            new_starts.append(start)
        else:
            new_starts.append(start.add_distance(_OTHER_LINE_PENALTY))
    entries = compute_slice(graph, new_starts, measure_along_data)

    if conclusive_step is not None:
        for index, entry in enumerate(entries):
            # Constants belong to no device.
            if entry.execution.cause.device not in (conclusive_step.device, None):
                entries[index] = entry.add_distance(_OTHER_DEVICE_PENALTY)
    return entries


def _find_decisive_execution(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> Execution | None:
    """Return the first decisive execution that is the student's code, and does more than print."""
    for criterion in criteria:
        execution = criterion.decisive_execution
        if execution is None or graph.is_provided(execution.statement):
            continue
        if classify_execution(graph, execution) is not LineRole.OUTPUT:
            return execution
    return None


def _list_ignored_receipts(criteria: Sequence[SlicingCriterion]) -> list[Cause]:
    """Return the receipts of the messages that should have had another effect."""
    return [
        criterion.cause
        for criterion in criteria
        if criterion.subject.kind == subjects.IGNORED and criterion.cause is not None
    ]


def _find_raising_execution(criteria: Sequence[SlicingCriterion]) -> Execution | None:
    """Return the execution that raised an exception, if the violation is about one."""
    for criterion in criteria:
        event = criterion.traced_event
        if event is not None and event.kind == "fail" and criterion.decisive_execution:
            return criterion.decisive_execution
    return None


def _has_undeliverable_message(criteria: Sequence[SlicingCriterion]) -> bool:
    events = (criterion.traced_event for criterion in criteria)
    return any(event is not None and event.kind == "undeliverable" for event in events)


# Questions


def answer_question(history: TraceHistory, subject: Subject, step: int | None) -> Why:
    """Explain why a subject is as it is in `step`, or at the end of the run if that is None.

    The answer is a sentence, and the one step that caused it with its lines.
    """
    # Whoever asks wants to see the responsible line even if it came with the exercise.
    graph = _build_graph(history, [subject], is_provided=lambda statement: False)
    criterion = find_criterion(graph, subject, [subject], step)
    answers = _find_answering_executions(criterion)
    receipt = criterion.cause if subject.kind == subjects.IGNORED else None
    if receipt is not None and graph.has_had_effect(receipt):
        # The message was not ignored after all, so show what it did instead.
        criterion.blocking_condition = None
        if actions := [other for other in graph.get_executions(receipt) if may_have_effect(other)]:
            answers = actions

    restart = find_loss_in_restart(graph, [criterion], entries=())
    parts = ExplanationParts(
        criteria=[criterion],
        selection=select_executions(graph, _slice_within_steps(graph, answers), answers),
        omission_steps=[restart] if restart else [],
        marked_execution=criterion.decisive_execution,
        clock=_find_answer_clock(history, criterion, answers),
        sentence=compose_answer_sentence(graph, criterion),
    )
    return assemble_explanation(graph, parts)


def _find_answering_executions(criterion: SlicingCriterion) -> list[Execution]:
    """Return the executions that answer a question by themselves."""
    edges = criterion.edges
    executions = [edge.execution for edge in edges if edge.kind is DependenceKind.WAITS]
    if criterion.decisive_execution is not None:
        executions.append(criterion.decisive_execution)
    # Fall back on the best starting point, unless that is merely something recent.
    if not executions and edges and edges[0].kind is not DependenceKind.LATELY:
        executions.append(edges[0].execution)
    return executions


def _slice_within_steps(
    graph: DependenceGraph, executions: Sequence[Execution]
) -> list[SliceEntry]:
    """Return the slice of some executions, restricted to the steps in which they ran.

    Conditions such as ``isinstance(message, Vote)`` are left out, because the step already names
    its message.
    """
    causes = {execution.cause for execution in executions}
    starts = [SliceEntry(distance=0, execution=execution) for execution in executions]
    return [
        entry
        for entry in compute_slice(graph, starts, measure_within_step)
        if entry.execution.cause in causes and not entry.execution.statement.is_dispatch
    ]


def _find_answer_clock(
    history: TraceHistory, criterion: SlicingCriterion, answers: Sequence[Execution]
) -> int:
    """Return the clock up to which faults can have a part in the answer to a question.

    That is just after the first answering execution, or the history's `goal_clock` if there is none
    or the subject is a device. It is never before the subject's last change.
    """
    if answers and criterion.subject.kind != subjects.DEVICE:
        clock = answers[0].number + 1
    else:
        clock = history.goal_clock
    change_clocks = [change.clock for change in criterion.changes]
    return max([clock, *change_clocks])

"""Arranges an explanation in order of time: the expanded steps, and those that take one row.

A short run is listed whole. Of a long one, only the steps and faults that concern the subjects are
listed, because most of its causal past is routine, such as heartbeats. Beside a step stands its
*effect* on the values in question, such as "term stays 2".
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.engine.events.envelopes import DESTINATION, SENDER, SERIAL
from emulators.engine.events.model import is_switch_off
from emulators.engine.events.snapshots import ABSENT
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.support.base.device_names import capitalize_first
from emulators.support.base.phrases import replace_unprintable
from emulators.views.explanation.answer import Why, WhyStep
from emulators.views.explanation.change_text import describe_change
from emulators.views.explanation.dependences import DependenceGraph
from emulators.views.explanation.execution_traits import is_in_constructor
from emulators.views.explanation.faults import (
    draft_fault_step,
    draft_fault_steps,
    list_faults,
    list_user_faults,
)
from emulators.views.explanation.headlines import compose_headline
from emulators.views.explanation.history_search import list_preceding
from emulators.views.explanation.line_text import describe_result
from emulators.views.explanation.selection import Excerpt, Selection
from emulators.views.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.views.explanation.step_draft import StepDraft
from emulators.views.explanation.step_text import format_actor
from emulators.views.explanation.steps import TracedStep
from emulators.views.explanation.tracing.executions import (
    MESSAGE,
    OUTSIDE,
    RESUME,
    TIMER,
    Cause,
    Execution,
)
from emulators.views.explanation.tracing.mailboxes import find_events
from emulators.views.explanation.tracing.positions import locate_event
from emulators.views.explanation.tracing.watched_values import WatchedValue

_MAX_STEPS_IN_SHORT_RUN = 8
_MAX_EVENTS_IN_SHORT_RUN = 20
_MAX_CONTEXT_STEPS = 2
"""How many steps of a long run are listed without code, because they concern a subject."""
_MAX_USER_FAULTS = 8
_MAX_PRINTED_PER_STEP = 3
_MAX_EFFECTS_PER_STEP = 2
_MAX_CHANGES_PER_VALUE = 2


class Timeline:
    """The steps of an explanation. At first: those of the selection, subjects and omissions."""

    def __init__(
        self,
        selection: Selection,
        criteria: Sequence[SlicingCriterion],
        omissions: Sequence[StepDraft],
    ) -> None:
        self._selection = selection
        self._history = selection.graph.history
        self._criteria = criteria
        self._shown = {other for excerpt in selection.excerpts.values() for other in excerpt}
        self._required_events = _find_required_events(selection, criteria)
        """The numbers of the events that the headlines must name."""

        self._steps: dict[TracedStep, list[StepDraft]] = {step: [] for step in selection.excerpts}
        """The steps of devices, each with the omissions in it."""
        self._other_steps: list[StepDraft] = []
        """Faults, and the end of the run."""
        for draft in omissions:
            if draft.cause is None:
                self._other_steps.append(draft)
            elif step := selection.steps.find(draft.cause):
                self._steps.setdefault(step, []).append(draft)

        self._effects: dict[TracedStep, list[StepEffect]] = {}
        for cause, effects in _collect_effects(selection.graph, criteria).items():
            if step := selection.steps.find(cause):
                self._effects.setdefault(step, []).extend(effects)
        context = [step for step in self._effects if step not in self._steps]
        for step in context[:_MAX_CONTEXT_STEPS]:
            self._steps[step] = []

    def add_user_faults(self) -> None:
        """Add the latest faults that the user has caused, and what a device did before its crash.

        If there are any, a device is no suspect for merely waking up or talking to itself, so such
        steps are removed.
        """
        faults = list_user_faults(self._history)[-_MAX_USER_FAULTS:]
        if not faults:
            return
        for step, omissions in list(self._steps.items()):
            if _keeps_to_itself(step) and not omissions and not self._effects.get(step):
                del self._steps[step]
                self._shown.difference_update(step.executions)

        for fault in faults:
            self._other_steps.append(draft_fault_step(self._history, fault))
            if fault.kind == "crash":
                receipts = find_events(self._history, fault.device, "receive")
                for receipt in list_preceding(receipts, fault.number, limit=1):
                    if last_step := self._selection.steps.find(receipt.cause):
                        self._steps.setdefault(last_step, [])

    def add_whole_run(self) -> bool:
        """Add all events up to the violation if they are few, and return whether they were."""
        history = self._history
        faults = list_faults(history, history.goal_clock)
        steps = [
            step
            for step in self._selection.steps.in_order
            if step.events and step.events[0].clock <= history.goal_clock
        ]
        events = [event for step in steps for event in step.events if event.kind != "call"]
        if history.gaps or len(events) > _MAX_EVENTS_IN_SHORT_RUN:
            return False
        if len(steps) + len(faults) > _MAX_STEPS_IN_SHORT_RUN:
            return False

        self._required_events.update(event.number for event in events)
        for step in steps:
            self._steps.setdefault(step, [])
            if self._effects.get(step) or step in self._selection.excerpts:
                continue
            changes = filter(self._selection.is_relevant_change, reversed(step.executions))
            if change := next(changes, None):
                self._effects[step] = [StepEffect(describe_result(change), change.number, change)]
        self._other_steps += [draft_fault_step(history, fault) for fault in faults]
        return True

    def add_relevant_faults(self, clock: int) -> None:
        """Add the few faults up to `clock` that have hit a device or a message of the steps."""
        drafts = [self._draft_step(step) for step in self._steps] + self._other_steps
        self._other_steps += draft_fault_steps(
            self._history, self._criteria, drafts, list(self._shown), clock
        )

    def build(self) -> Why:
        """Return an explanation with the steps and their lines."""
        selection = self._selection
        traced_steps = {self._draft_step(step): step for step in self._steps}
        drafts = self._sort_with_crashes(list(traced_steps))

        # Constants stand above the steps, unless a step shows them.
        evidence = {execution for draft in drafts for execution in draft.evidence}
        definitions = [other for other in selection.definitions if other not in evidence]
        lines = selection.list_lines(dict.fromkeys(definitions, ""))

        steps = []
        for draft in drafts:
            step = traced_steps.get(draft)
            if step is None:
                excerpt = self._excerpt_evidence(draft)
            else:
                excerpt = selection.excerpts.get(step, {})
            first_index = len(lines)
            lines += selection.list_lines(excerpt)
            steps.append(self._finish_step(draft, step, range(first_index, len(lines))))
        return Why(steps=tuple(steps), lines=tuple(lines))

    def _excerpt_evidence(self, draft: StepDraft) -> Excerpt:
        """Return the lines for a fault or for the end of the run, unless another step has them."""
        shown_statements = {execution.statement for execution in self._shown}
        return {
            execution: ""
            for execution in draft.evidence
            if execution.statement not in shown_statements
            and (draft.is_fault or self._selection.is_worth_a_line(execution))
        }

    def _finish_step(self, draft: StepDraft, step: TracedStep | None, lines: range) -> WhyStep:
        """Turn a draft into plain data. `step` is None for a fault, or for the end of the run."""
        messages = draft.lost_messages
        if step is not None:
            transfers = [event for event in step.events if event.kind in ("send", "receive")]
            messages = tuple(event.envelope[SERIAL] for event in transfers)
        envelope = draft.cause.envelope if draft.cause else None
        return WhyStep(
            text=replace_unprintable(draft.text),
            effect=replace_unprintable(draft.effect),
            step=min(draft.step, self._history.steps + 1),
            device=draft.device,
            message=envelope[SERIAL] if envelope else 0,
            is_fault=draft.is_fault,
            lines=tuple(lines),
            printed=() if step is None else tuple(self._list_printed(step)),
            messages=messages,
            is_omission=step is not None and bool(self._steps[step]),
        )

    def _draft_step(self, step: TracedStep) -> StepDraft:
        text = compose_headline(self._history, step, self._steps[step], self._required_events)
        effect = "; ".join(effect.text for effect in self._list_effects(step))
        cause = step.cause
        number = cause.first_step
        if cause.kind == OUTSIDE:  # A check has no step in the stepping views, but follows one.
            earlier = [
                event
                for event in self._history.traced_events
                if locate_event(event) < step.position
            ]
            number = earlier[-1].step if earlier else 0
        return StepDraft(step.position, text, step.device, number, cause, effect=effect)

    def _list_effects(self, step: TracedStep) -> list[StepEffect]:
        """Return the last effects of a step on the values in question, unless a line shows them."""
        effects = {}
        for effect in sorted(self._effects.get(step, []), key=lambda effect: effect.clock):
            execution = effect.execution
            if execution not in self._shown or effect.text not in describe_result(execution):
                effects[effect.text] = effect
            else:  # An earlier value would read like the result of the step.
                effects.clear()
        return list(effects.values())[-_MAX_EFFECTS_PER_STEP:]

    def _list_printed(self, step: TracedStep) -> list[str]:
        causes = {execution.cause for execution in step.executions}
        printed = [
            line.text
            for line in self._history.printed.find_lines(causes)
            if self._selection.steps.by_execution.get(line.execution) is step
        ]
        if len(printed) > _MAX_PRINTED_PER_STEP:
            return [*printed[: _MAX_PRINTED_PER_STEP - 1], "… and more"]
        return printed

    def _sort_with_crashes(self, device_steps: list[StepDraft]) -> list[StepDraft]:
        """Return all steps in order of time. A planned restart is told with its crash."""
        history = self._history
        # An omission says more about a fault than the plain step for it, which was added later.
        others = {draft.position: draft for draft in reversed(self._other_steps)}
        crash_positions = {}
        for event in history.traced_events:
            if event.kind == "restart" and not event.by_user and locate_event(event) in others:
                crashes = find_events(history, event.device, "crash")
                for crash in list_preceding(crashes, event.number, limit=1):
                    if is_switch_off(crash.event):
                        continue
                    others[locate_event(crash)] = draft_fault_step(history, crash)
                    crash_positions[locate_event(event)] = locate_event(crash)

        drafts: list[StepDraft] = []
        for draft in sorted([*others.values(), *device_steps], key=lambda other: other.position):
            if drafts and drafts[-1].position == crash_positions.get(draft.position):
                name = capitalize_first(format_actor(draft.device, history.names))
                drafts[-1] = replace(draft, text=f"{name} crashes and restarts.")
            else:
                drafts.append(draft)
        return drafts


def _keeps_to_itself(step: TracedStep) -> bool:
    """Return whether a device only wakes up in a step, or exchanges messages with itself."""
    if step.cause.kind not in (RESUME, TIMER, MESSAGE):
        return False
    if any(event.kind not in ("send", "receive") for event in step.events):
        return False
    envelopes = [step.cause.envelope, *(event.envelope for event in step.events)]
    return all(envelope[SENDER] == envelope[DESTINATION] for envelope in envelopes if envelope)


def _find_required_events(selection: Selection, criteria: Sequence[SlicingCriterion]) -> set[int]:
    """Return the numbers of the subjects' events, and of the last send of each shown line."""
    events = [criterion.traced_event for criterion in criteria]
    numbers = {event.number for event in events if event is not None}
    for step, excerpt in selection.excerpts.items():
        sends = {event.execution: event.number for event in step.events if event.kind == "send"}
        numbers.update(sends[execution] for execution in excerpt if execution in sends)
    return numbers


# What the steps have done to the subjects


class StepEffect(NamedTuple):
    """What a step has done to a value. Its `text` does not name the device."""

    text: str
    clock: int
    execution: Execution | None = None


def _collect_effects(
    graph: DependenceGraph, criteria: Sequence[SlicingCriterion]
) -> dict[Cause, list[StepEffect]]:
    """Return the causes that concern the subjects, each with what it has done to their values.

    The most important cause comes first. A cause may have no effects, as for an ignored message.
    """
    all_values = graph.history.values
    all_subjects = [criterion.subject for criterion in criteria]
    values = [all_values[subject] for subject in all_subjects if subject in all_values]
    effects_by_cause: dict[Cause, list[StepEffect]] = {}
    for criterion in criteria:
        for cause, effects in _find_effects(graph, criterion, values):
            is_first_subject = criterion is criteria[0]
            if cause is not None and (effects or is_first_subject or criterion.traced_event):
                effects_by_cause.setdefault(cause, []).extend(effects)
    return effects_by_cause


def _find_effects(
    graph: DependenceGraph, criterion: SlicingCriterion, values: Sequence[WatchedValue]
) -> Iterator[tuple[Cause | None, list[StepEffect]]]:
    """Yield each cause that matters to a criterion's subject, together with its effects.

    These are the causes of a value's last changes, the causes for which a device should have acted,
    and the cause of an event. Where a device should have acted, the effects say what became of each
    of the watched `values`.
    """
    history = graph.history
    for change in reversed(criterion.changes[-_MAX_CHANGES_PER_VALUE:]):
        is_initial = change.execution is not None and is_in_constructor(change.execution)
        if not change.is_restart and not is_initial:
            text = describe_change(history.values[criterion.subject], change.old, change.new)
            yield change.cause, [StepEffect(text, change.clock, change.execution)]

    if criterion.cause is not None:
        yield criterion.cause, _describe_effects_on_values(graph, criterion.cause, values)
    if criterion.blocking_condition is not None:
        cause = criterion.blocking_condition.cause
        yield cause, _describe_effects_on_values(graph, cause, values)

    event = criterion.traced_event
    if event is not None and event.kind not in FAULT_BY_EVENT and criterion.cause is None:
        yield event.cause, []


def _describe_effects_on_values(
    graph: DependenceGraph, cause: Cause, values: Sequence[WatchedValue]
) -> list[StepEffect]:
    """For each value of the cause's device, say how the cause changed it, or that it did not."""
    executions = graph.get_executions(cause)
    effects = []
    for watched_value in values:
        if watched_value.subject.device != cause.device:
            continue
        if changes := [change for change in watched_value.changes if change.cause is cause]:
            last_change = changes[-1]
            text = describe_change(watched_value, last_change.old, last_change.new)
            effects.append(StepEffect(text, last_change.clock, last_change.execution))
        elif executions:
            clock = executions[-1].number
            earlier_changes = watched_value.list_changes_until(clock)
            value = earlier_changes[-1].new if earlier_changes else ABSENT
            effects.append(StepEffect(describe_change(watched_value, old=value, new=value), clock))
    return effects

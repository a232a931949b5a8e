"""Arranges an explanation in order of time: the expanded steps, and those that take one row.

A short run is listed whole. Of a long one, only the steps and faults that concern the subjects are
listed, because most of its causal past is routine, such as heartbeats.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from emulators.base.device_names import capitalize_first
from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import SERIAL
from emulators.explanation.answer import Why, WhyStep
from emulators.explanation.faults import draft_fault_step, draft_fault_steps
from emulators.explanation.headlines import compose_headline
from emulators.explanation.hidden_changes import describe_hidden_changes
from emulators.explanation.history_search import list_preceding
from emulators.explanation.line_text import describe_result
from emulators.explanation.selection import Selection
from emulators.explanation.slicing_criteria.criterion import SlicingCriterion
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_effects import StepEffect, collect_step_effects
from emulators.explanation.step_text import format_actor
from emulators.explanation.steps import TracedStep
from emulators.explanation.tracing.executions import OUTSIDE
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import locate_event
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

_MAX_STEPS_IN_SHORT_RUN = 8
_MAX_EVENTS_IN_SHORT_RUN = 20
_MAX_CONTEXT_STEPS = 2
"""How many steps of a long run are listed without code, because they concern a subject."""
_MAX_PRINTED_PER_STEP = 3
_MAX_EFFECTS_PER_STEP = 2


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
        events = [criterion.traced_event for criterion in criteria]
        self._required_events = {event.number for event in events if event is not None}
        for expanded, excerpt in selection.excerpts.items():
            sends = {
                event.execution: event.number for event in expanded.events if event.kind == "send"
            }
            self._required_events.update(sends[line] for line in excerpt if line in sends)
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
        for cause, effects in collect_step_effects(selection.graph, criteria).items():
            if step := selection.steps.find(cause):
                self._effects.setdefault(step, []).extend(effects)
        context = [step for step in self._effects if step not in self._steps]
        for step in context[:_MAX_CONTEXT_STEPS]:
            self._steps[step] = []

    def add_whole_run(self) -> bool:
        """Add all events up to the violation if they are few, and return whether they were."""
        history = self._history
        faults = [
            event
            for event in history.traced_events
            if event.kind in FAULT_BY_EVENT and event.clock <= history.goal_clock
        ]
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
        effects = [effect for step in self._steps for effect in self._list_effects(step)]
        described = self._shown | {effect.execution for effect in effects if effect.execution}
        names = {step: self._list_named_values(step) for step in self._steps}
        hidden_changes = describe_hidden_changes(selection.steps, described, names)
        traced_steps = {self._draft_step(step): step for step in self._steps}
        drafts = self._sort_with_crashes(list(traced_steps))

        evidence = {execution for draft in drafts for execution in draft.evidence}
        definitions = [other for other in selection.definitions if other not in evidence]
        lines = selection.list_lines(dict.fromkeys(definitions, ""))
        shown_statements = {execution.statement for execution in self._shown}
        steps = []
        for draft in drafts:
            text = draft.text
            excerpt = {
                other: ""
                for other in draft.evidence
                if other.statement not in shown_statements
                and (draft.is_fault or selection.is_worth_a_line(other))
            }
            printed: list[str] = []
            messages = draft.lost_messages
            if step := traced_steps.get(draft):
                transfers = [event for event in step.events if event.kind in ("send", "receive")]
                messages = tuple(event.envelope[SERIAL] for event in transfers)
                excerpt = selection.excerpts.get(step, {})
                printed = self._list_printed(step)
                if step in hidden_changes:
                    text += f" {hidden_changes[step]}"
            first_index = len(lines)
            lines += selection.list_lines(excerpt)
            envelope = draft.cause.envelope if draft.cause else None
            finished_step = WhyStep(
                text=replace_unprintable(text),
                effect=replace_unprintable(draft.effect),
                step=min(draft.step, self._history.steps + 1),
                device=draft.device,
                message=envelope[SERIAL] if envelope else 0,
                is_fault=draft.is_fault,
                lines=tuple(range(first_index, len(lines))),
                printed=tuple(printed),
                messages=messages,
                is_omission=step is not None and bool(self._steps[step]),
            )
            steps.append(finished_step)
        return Why(steps=tuple(steps), lines=tuple(lines))

    def _list_named_values(self, step: TracedStep) -> set[str]:
        """Return the words in the comments of a step, and the attributes in its code."""
        texts = [effect.text for effect in self._list_effects(step)]
        for line in self._selection.list_lines(self._selection.excerpts.get(step, {})):
            texts += [line.values, *re.findall(r"\.\w+", line.code)]
        return {word.lstrip("_") for word in re.findall(r"\w+", " ".join(texts))}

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
        """Return all steps in order of time. Each restart comes with its crash."""
        history = self._history
        # An omission says more about a fault than the plain step for it, which was added later.
        others = {draft.position: draft for draft in reversed(self._other_steps)}
        crash_positions = {}
        for event in history.traced_events:
            if event.kind == "restart" and locate_event(event) in others:
                crashes = find_events(history, event.device, "crash")
                for crash in list_preceding(crashes, event.number, limit=1):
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

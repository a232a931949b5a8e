"""Arranges an explanation in order of time: its steps, and the selected lines under each step.

Most steps tell what a device does for one cause, such as a received message. A cause with many
lines is split into several steps. *Special* steps, those for omissions and faults, are drafted
elsewhere, and are only put into their place here.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace

from emulators.base.device_names import capitalize_first
from emulators.base.phrases import replace_unprintable
from emulators.events.envelopes import SERIAL
from emulators.explanation.answer import WhyLine, WhyStep
from emulators.explanation.line_text import describe_result
from emulators.explanation.listing import MAX_LINES_PER_STEP, list_code_lines, list_lines
from emulators.explanation.step_draft import StepDraft
from emulators.explanation.step_effects import StepEffect, describe_event_effect
from emulators.explanation.step_text import describe_cause, describe_time, format_actor
from emulators.explanation.tracing.executions import (
    MESSAGE,
    OUTSIDE,
    RESUME,
    TIMER,
    CallRecord,
    Cause,
    Execution,
)
from emulators.explanation.tracing.history import TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import TracePosition, locate_cause, locate_execution
from emulators.explanation.tracing.statements import StatementKind

_MAX_PRINTED_PER_STEP = 3
_MAX_EFFECTS_PER_STEP = 2
_CONSTRUCTOR_NAMES = ("__init__", "__new__", "create_device")
_BEFORE_RUN = TracePosition(clock=-1, is_execution=False, number=0)


@dataclass(eq=False)
class _Entry:
    """A step with the executions under it."""

    position: TracePosition
    draft: StepDraft | None
    """None for the entry with the program's constants, which stand above the first step."""
    executions: list[Execution] = field(default_factory=list)
    is_special: bool = False


@dataclass
class _CausePart:
    """The share of one step in what a device does for a cause."""

    cause: Cause
    executions: list[Execution]
    effects: list[StepEffect]
    is_first: bool


class TimelineBuilder:
    """Builds the steps and lines of an explanation from the parts that were chosen for it.

    `effects` says what each cause has done to the subjects of the question. The lines of the
    `marked` executions are highlighted.
    """

    def __init__(
        self,
        history: TraceHistory,
        effects: dict[Cause, list[StepEffect]],
        marked: Collection[Execution] = (),
    ) -> None:
        self._history = history
        self._effects = effects
        self._marked_executions = marked

    def draft_steps(
        self,
        selection: Sequence[Execution],
        causes: Sequence[Cause],
        special_steps: Sequence[StepDraft],
    ) -> list[StepDraft]:
        """Return the drafts of the steps that `build` would return for the same arguments."""
        entries = self._arrange(selection, causes, special_steps)
        return [entry.draft for entry in entries if entry.draft is not None]

    def build(
        self,
        selection: Sequence[Execution],
        causes: Sequence[Cause],
        special_steps: Sequence[StepDraft],
    ) -> tuple[tuple[WhyStep, ...], tuple[WhyLine, ...]]:
        """Return the steps and the lines of an explanation, both in order of time.

        `selection` has the executions to show. `causes` get a step even if they have no line.
        """
        entries = self._arrange(selection, causes, special_steps)
        output_by_entry = self._assign_output(entries)
        steps: list[WhyStep] = []
        lines: list[WhyLine] = []
        for entry in entries:
            first_index = len(lines)
            lines += list_lines(self._history, entry.executions, self._marked_executions)
            if entry.draft is not None:
                line_indices = tuple(range(first_index, len(lines)))
                output = output_by_entry.get(entry, [])
                steps.append(self._finish_step(entry.draft, line_indices, output))
        return tuple(steps), tuple(lines)

    def _locate(self, execution: Execution) -> TracePosition:
        return locate_execution(self._history, execution)

    # -- which execution goes under which step

    def _arrange(
        self,
        selection: Sequence[Execution],
        causes: Sequence[Cause],
        special_steps: Sequence[StepDraft],
    ) -> list[_Entry]:
        """Put each selected execution under a step, and return the steps in order of time.

        An execution goes under the earliest special step that claims it, if that has space left.
        Otherwise it goes under its cause, unless it only defines a constant of the program.
        """
        special_entries: dict[StepDraft, _Entry] = {}
        first_steps: dict[Cause, StepDraft] = {}
        for draft in special_steps:
            if draft.cause is None:
                special_entries[draft] = _Entry(draft.position, draft, is_special=True)
            else:  # it takes the place of the first step for that cause
                first_steps[draft.cause] = draft

        constants = _Entry(_BEFORE_RUN, draft=None)
        by_cause: dict[Cause, list[Execution]] = {cause: [] for cause in [*causes, *first_steps]}
        for execution in sorted(selection, key=self._locate):
            claimant = self._find_claiming_step(execution, special_entries, selection)
            if claimant is not None and _fits(special_entries[claimant].executions, execution):
                special_entries[claimant].executions.append(execution)
            elif execution.statement.function.is_body:
                constants.executions.append(execution)
            else:
                by_cause.setdefault(execution.cause, []).append(execution)

        entries = [constants, *special_entries.values()]
        interruptions = [entry.position for entry in entries if entry.executions]
        for cause, executions in by_cause.items():
            parts = self._split_cause(cause, executions, interruptions, selection)
            entries += self._make_entries(parts, first_steps.get(cause))
        # If a receipt and a special step begin with the same line, the receipt comes first.
        return sorted(entries, key=lambda entry: (entry.position, entry.is_special))

    def _find_claiming_step(
        self, execution: Execution, drafts: Iterable[StepDraft], selection: Sequence[Execution]
    ) -> StepDraft | None:
        """Return the earliest of the special steps under which an execution may be shown."""
        candidates = [
            draft
            for draft in drafts
            if _is_evidence(execution, draft)
            and not self._is_separated(execution, draft, selection)
        ]
        return min(candidates, key=lambda draft: draft.position, default=None)

    def _is_separated(
        self, execution: Execution, draft: StepDraft, selection: Sequence[Execution]
    ) -> bool:
        """Return whether another selected line of the device runs between an execution and a step.

        Showing the execution under that step would then put the lines out of order.
        """
        statement = execution.statement
        if statement.kind is StatementKind.LOOP or statement.function.is_body:
            return False  # a loop or a constant is still in force when the other lines run
        start = self._locate(execution)
        for other in selection:
            is_unrelated = other.cause.device == draft.device and not _is_evidence(other, draft)
            if is_unrelated and start < self._locate(other) < draft.position:
                return True
        return False

    def _split_cause(
        self,
        cause: Cause,
        executions: list[Execution],
        interruptions: list[TracePosition],
        selection: Sequence[Execution],
    ) -> list[_CausePart]:
        """Divide the selected executions for a cause, and its effects, among one or more steps.

        `interruptions` are the positions of the special steps that have lines.
        """
        other_lines = [
            self._locate(other)
            for other in selection
            if other.cause is not cause and other.statement.kind is not StatementKind.LOOP
        ]
        groups = self._group_executions(executions, interruptions + other_lines)

        if executions and cause.kind == MESSAGE:
            receipt_position = locate_cause(self._history, cause)
            first_line_position = self._locate(executions[0])
            if any(receipt_position <= other < first_line_position for other in interruptions):
                groups.insert(0, [])  # the receipt, then the special step, and then the lines
        return _distribute_effects(cause, groups, self._list_effects(cause, selection))

    def _group_executions(
        self, executions: list[Execution], interruptions: Sequence[TracePosition]
    ) -> list[list[Execution]]:
        """Split executions into groups that fit under one step, and that nothing interrupts.

        There is always at least one group, which is empty if there are no executions.
        """
        groups: list[list[Execution]] = [[]]
        for index, execution in enumerate(executions):
            group = groups[-1]
            if not group or self._can_extend(group, executions[index:], interruptions):
                group.append(execution)
            else:
                groups.append([execution])
        return groups

    def _can_extend(
        self, group: list[Execution], rest: list[Execution], interruptions: Sequence[TracePosition]
    ) -> bool:
        """Return whether the next execution belongs under the same step as those in `group`.

        `rest` are the executions that have no step yet, beginning with the next one.
        `interruptions` are the positions of lines that are shown under other steps.
        """
        previous = group[-1]
        execution = rest[0]
        if not _fits(group, execution):
            return False
        if execution.parent is previous:  # a comprehension and its condition stay together
            return True

        start = self._locate(previous)
        end = self._locate(execution)
        if any(start < position < end for position in interruptions):
            return False
        if _get_root_call(execution) is not _get_root_call(previous):  # as `__init__` and `run`
            return False

        # If the lines need two steps anyway, the second one should begin with another function.
        enters_other_call = execution.call is not previous.call
        needs_second_step = _count_lines(group + rest) > MAX_LINES_PER_STEP
        rest_fits_one_step = _count_lines(rest) <= MAX_LINES_PER_STEP
        return not (enters_other_call and needs_second_step and rest_fits_one_step)

    def _make_entries(self, parts: list[_CausePart], first_step: StepDraft | None) -> list[_Entry]:
        """Return the steps for the parts of a cause. `first_step` replaces the usual first one."""
        entries = []
        for part in parts:
            if part.is_first and first_step is not None:
                draft = replace(first_step, effect=_join_effects(part.effects))
            elif part.executions or part.effects or part.cause.kind in (MESSAGE, TIMER):
                draft = self._draft_step(part)
            else:
                continue  # there is nothing to tell
            entries.append(_Entry(draft.position, draft, part.executions))
        return entries

    # -- the words of a step

    def _list_effects(self, cause: Cause, selection: Sequence[Execution]) -> list[StepEffect]:
        """Return the effects to mention for a cause: those that no selected line already shows.

        A cause without any effect on the subjects mentions what it has sent instead.
        """
        effects = self._effects.get(cause, [])
        shows_an_event = any(other.cause is cause and other.events for other in selection)
        if not effects and not shows_an_event and self._history.get_sent_serials(cause):
            effects = [self._summarize_sends(cause)]
        return [effect for effect in effects if not _is_shown_by_line(effect, selection)]

    def _summarize_sends(self, cause: Cause) -> StepEffect:
        """Return the first send for a cause as an effect, with the number of further sends."""
        history = self._history
        first_serial, *other_serials = history.get_sent_serials(cause)
        effect = describe_event_effect(history, history.sends[first_serial])
        if not other_serials:
            return effect
        if history.gaps:  # some sends may not have been traced
            return effect._replace(text=f"{effect.text} (and more)")
        return effect._replace(text=f"{effect.text} (and {len(other_serials):,} more)")

    def _draft_step(self, part: _CausePart) -> StepDraft:
        """Return the step for one part of what a device does for a cause."""
        cause = part.cause
        is_receipt = part.is_first and cause.kind == MESSAGE
        if is_receipt or not part.executions:
            position = locate_cause(self._history, cause)
        else:
            position = self._locate(part.executions[0])
        step = cause.first_step if part.is_first else part.executions[0].step
        device = cause.device
        if device is None and part.executions:  # a check may have called a method of a device
            device = part.executions[0].call.owner

        # Actions become a part of the sentence, and only changes of values stand beside it.
        actions = [effect for effect in part.effects if _is_action(effect)]
        changes = [effect for effect in part.effects if not _is_action(effect)]
        sentence = self._compose_sentence(part, device, _join_effects(actions, " and "))
        return StepDraft(position, sentence, device, step, cause, effect=_join_effects(changes))

    def _compose_sentence(self, part: _CausePart, device: int | None, actions: str) -> str:
        """Return the text of a step. `actions` is "" or what the device does, as in "sends …"."""
        if not actions:
            return f"{self._describe_part(part)}."
        if not part.is_first or part.cause.kind == RESUME:
            actor = format_actor(device, self._history.names)
            return f"{self._describe_start(part)}, {actor} {actions}."
        if part.cause.kind == TIMER:
            return f"{self._describe_part(part)}. It {actions}."
        return f"{self._describe_part(part)}, and {actions}."

    def _describe_start(self, part: _CausePart) -> str:
        """Return the words that begin a step, such as "In round 2", or "Then" for a later part."""
        if not part.is_first:
            return "Then"
        return describe_time(self._history, part.cause.time, part.cause.number)

    def _describe_part(self, part: _CausePart) -> str:
        """Return why a device runs the executions of a step, as a sentence without a period."""
        history = self._history
        cause = part.cause
        if not part.executions:
            return describe_cause(history, cause)

        first_execution = part.executions[0]
        root_call = _get_root_call(first_execution)
        actor = format_actor(root_call.owner, history.names)
        if part.is_first and root_call.function.name in _CONSTRUCTOR_NAMES:
            return self._describe_construction(root_call.owner, first_execution.number)
        if cause.kind == OUTSIDE:
            target = "" if root_call.owner is None else f" on {actor}"
            return f"The check calls {root_call.function.display_function.name}(){target}"
        if part.is_first and cause.kind != RESUME:
            return describe_cause(history, cause)
        function_name = first_execution.statement.function.display_function.name
        return f"{self._describe_start(part)}, {actor} continues in {function_name}()"

    def _describe_construction(self, device: int | None, clock: int) -> str:
        """Say that a device is created, or created anew if it has crashed before `clock`.

        The sentence has no final period.
        """
        if device is None:
            return "At the start"
        name = capitalize_first(format_actor(device, self._history.names))
        crashes = find_events(self._history, device, "crash")
        if any(crash.clock <= clock for crash in crashes):
            return f"{name} is created anew, for its restart"
        return f"{name} is created"

    def _finish_step(
        self, draft: StepDraft, line_indices: tuple[int, ...], output: list[str]
    ) -> WhyStep:
        """Turn a draft into a step, with its lines and with what the program printed in it."""
        if len(output) > _MAX_PRINTED_PER_STEP:
            output = [*output[: _MAX_PRINTED_PER_STEP - 1], "… and more"]
        envelope = draft.cause.envelope if draft.cause else None
        return WhyStep(
            text=replace_unprintable(draft.text),
            effect=replace_unprintable(draft.effect),
            step=min(draft.step, self._history.steps + 1),
            device=draft.device,
            message=envelope[SERIAL] if envelope else 0,
            is_fault=draft.is_fault,
            lines=line_indices,
            printed=tuple(output),
        )

    # -- what the program has printed

    def _assign_output(self, entries: Sequence[_Entry]) -> dict[_Entry, list[str]]:
        """Return the lines that the program printed, by the step under which they are shown.

        A line goes under the last step for its cause that began before it, or else under the first.
        """
        entries_by_cause: dict[Cause, list[_Entry]] = {}
        for entry in entries:
            for cause in _find_output_causes(entry.draft):
                entries_by_cause.setdefault(cause, []).append(entry)

        output: dict[_Entry, list[str]] = {}
        for line in self._history.printed.find_lines(entries_by_cause):
            position = self._locate(line.execution)
            candidates = entries_by_cause[line.cause]
            earlier_entries = [entry for entry in candidates if entry.position <= position]
            owner = earlier_entries[-1] if earlier_entries else candidates[0]
            output.setdefault(owner, []).append(line.text)
        return output


def _find_output_causes(draft: StepDraft | None) -> set[Cause]:
    """Return the causes whose printed lines may be shown under a step."""
    if draft is None or draft.is_fault:
        return set()
    causes = {execution.cause for execution in draft.evidence}
    if draft.cause is not None:
        causes.add(draft.cause)
    return {cause for cause in causes if cause.kind != OUTSIDE}


def _distribute_effects(
    cause: Cause, groups: list[list[Execution]], effects: list[StepEffect]
) -> list[_CausePart]:
    """Divide a cause's effects among the groups of its executions, one part for each group.

    A group gets the effects that happen before the next group begins, and the last group gets the
    rest. Both `groups` and `effects` are in order of time.
    """
    parts = []
    remaining_effects = effects
    for index, group in enumerate(groups):
        group_effects = remaining_effects
        if index + 1 < len(groups):
            next_start = groups[index + 1][0].number
            group_effects = [effect for effect in remaining_effects if effect.clock <= next_start]
        remaining_effects = remaining_effects[len(group_effects) :]
        parts.append(_CausePart(cause, group, group_effects, is_first=index == 0))
    return parts


def _is_evidence(execution: Execution, draft: StepDraft) -> bool:
    """Return whether an execution is in a step's evidence, or is called by one that is."""
    if execution in draft.evidence:
        return True
    return any(
        caller in draft.evidence and caller.cause is execution.cause
        for caller in execution.iter_call_stack()
    )


def _get_root_call(execution: Execution) -> CallRecord:
    """Return the outermost traced call that has led to an execution, such as that of `run`."""
    *_, outermost_caller = execution.iter_call_stack()
    return outermost_caller.call


def _count_lines(executions: Iterable[Execution]) -> int:
    """Return how many different lines of code it takes to show some executions."""
    lines: set[int] = set()
    for execution in executions:
        lines.update(list_code_lines(execution.statement))
    return len(lines)


def _fits(executions: Sequence[Execution], execution: Execution) -> bool:
    """Return whether a step that shows `executions` has enough space for one more."""
    return _count_lines([*executions, execution]) <= MAX_LINES_PER_STEP


def _is_shown_by_line(effect: StepEffect, selection: Sequence[Execution]) -> bool:
    """Return whether the values beside a selected line already tell of an effect."""
    if effect.execution is None or effect.execution not in selection:
        return False
    if effect.traced_event is not None:
        return effect.traced_event.kind in ("send", "undeliverable")
    return effect.text in describe_result(effect.execution)


def _is_action(effect: StepEffect) -> bool:
    """Return whether the text of an effect can follow the name of its device, as "sends …" can."""
    has_own_subject = effect.text.startswith("its ")
    return effect.traced_event is not None and not has_own_subject


def _join_effects(effects: Sequence[StepEffect], separator: str = "; ") -> str:
    """Join the texts of the last few effects."""
    return separator.join(effect.text for effect in effects[-_MAX_EFFECTS_PER_STEP:])

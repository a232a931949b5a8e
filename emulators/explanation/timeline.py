"""Arranges an explanation in order of time: its steps, and the selected lines under each."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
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
from emulators.explanation.tracing.calls import TracedCall
from emulators.explanation.tracing.executions import (
    MESSAGE,
    OUTSIDE,
    RESUME,
    TIMER,
    Cause,
    Execution,
)
from emulators.explanation.tracing.history import TraceHistory
from emulators.explanation.tracing.mailboxes import find_events
from emulators.explanation.tracing.positions import TracePosition, locate_cause, locate_execution
from emulators.explanation.tracing.statements import StatementKind

_MAX_PRINTED_PER_STEP = 3
_MAX_EFFECTS = 2


@dataclass(eq=False)
class _Entry:
    """A step with the executions under it. Without a `draft`, they are constants of the program."""

    position: TracePosition
    draft: StepDraft | None
    executions: list[Execution] = field(default_factory=list)


class TimelineBuilder:
    """Builds the steps and lines of an explanation from the parts that were chosen for it.

    `effects` has what each cause has done to the subjects. `marked` executions get the marker.
    """

    def __init__(
        self,
        history: TraceHistory,
        effects: dict[Cause, list[StepEffect]],
        marked: Collection[Execution] = (),
    ) -> None:
        self._history = history
        self._effects = effects
        self._marked = marked

    def draft_steps(
        self, selected: Sequence[Execution], causes: Sequence[Cause], special: Sequence[StepDraft]
    ) -> list[StepDraft]:
        """Return the steps for some executions and `causes`, together with the `special` ones."""
        return [entry.draft for entry in self._entries(selected, causes, special) if entry.draft]

    def build(
        self, selected: Sequence[Execution], causes: Sequence[Cause], special: Sequence[StepDraft]
    ) -> tuple[tuple[WhyStep, ...], tuple[WhyLine, ...]]:
        """Return the steps and the lines, in order of time."""
        entries = self._entries(selected, causes, special)
        steps: list[WhyStep] = []
        lines: list[WhyLine] = []
        printed = self._printed_under(entries)
        for entry in entries:
            first = len(lines)
            lines += list_lines(self._history, entry.executions, self._marked)
            if entry.draft is not None:
                indices = tuple(range(first, len(lines)))
                steps.append(self._finish(entry.draft, indices, printed.get(entry, [])))
        return tuple(steps), tuple(lines)

    # -- which execution goes under which step

    def _entries(
        self, selected: Sequence[Execution], causes: Sequence[Cause], special: Sequence[StepDraft]
    ) -> list[_Entry]:
        """Put each execution under a step, and return the steps in order of time.

        An execution goes under the earliest special step that claims it, if that has room.
        Otherwise it goes under its cause, unless it only defines a constant of the program.
        """
        history = self._history
        constants = _Entry(TracePosition(-1, False, 0), None)
        of_special = {draft: _Entry(draft.position, draft) for draft in special}
        of_cause: dict[Cause, list[Execution]] = {cause: [] for cause in causes}
        of_cause.update({draft.cause: [] for draft in special if draft.cause})

        for execution in sorted(selected, key=lambda other: locate_execution(history, other)):
            owner = self._claiming_step(execution, special, selected)
            if owner is not None and _has_room(of_special[owner].executions, execution):
                of_special[owner].executions.append(execution)
            elif execution.statement.function.is_body:
                constants.executions.append(execution)
            else:
                of_cause.setdefault(execution.cause, []).append(execution)

        # A special step that has a cause is told as the first step of that cause.
        openings = {draft.cause: draft for draft in special}
        causeless = [constants]
        causeless += [entry for draft, entry in of_special.items() if draft.cause is None]
        entries = list(causeless)
        for cause, executions in of_cause.items():
            entries += self._entries_of(cause, executions, openings.get(cause), causeless, selected)
        # If a receipt and a special step begin with the same line, the receipt comes first.
        return sorted(entries, key=lambda entry: (entry.position, entry in of_special.values()))

    def _claiming_step(
        self, execution: Execution, special: Sequence[StepDraft], selected: Sequence[Execution]
    ) -> StepDraft | None:
        """Return the earliest of the special steps under which an execution may stand."""
        candidates = [
            draft
            for draft in special
            if _belongs_to(execution, draft) and not self._is_overtaken(execution, draft, selected)
        ]
        return min(candidates, key=lambda draft: draft.position, default=None)

    def _is_overtaken(
        self, execution: Execution, draft: StepDraft, selected: Sequence[Execution]
    ) -> bool:
        """Return whether another line of a device comes between an execution and its step."""
        statement = execution.statement
        if (
            statement.kind is StatementKind.LOOP or statement.function.is_body
        ):  # they span the other lines
            return False
        start = locate_execution(self._history, execution)
        return any(
            start < locate_execution(self._history, other) < draft.position
            for other in selected
            if other.cause.device == draft.device and not _belongs_to(other, draft)
        )

    def _entries_of(
        self,
        cause: Cause,
        executions: list[Execution],
        opening: StepDraft | None,
        specials: Sequence[_Entry],
        shown: Sequence[Execution],
    ) -> list[_Entry]:
        """Return the steps of one cause. It takes several if it has many lines."""
        interruptions = [entry.position for entry in specials if entry.executions]
        other_lines = [
            locate_execution(self._history, other)
            for other in shown
            if other.cause is not cause and other.statement.kind is not StatementKind.LOOP
        ]
        parts = list(self._split(executions, [*interruptions, *other_lines])) or [[]]
        if executions and cause.kind == MESSAGE:
            start = locate_cause(self._history, cause)
            end = locate_execution(self._history, executions[0])
            if any(start <= other < end for other in interruptions):
                parts.insert(0, [])  # the receipt, then the other step, and then these lines
        effects = self._effects_to_tell(cause, shown)

        entries = []
        for index, part in enumerate(parts):
            is_last = index == len(parts) - 1
            limit = None if is_last else parts[index + 1][0].number
            own = [effect for effect in effects if limit is None or effect.clock <= limit]
            effects = effects[len(own) :]
            draft: StepDraft | None
            if index == 0 and opening is not None:
                draft = replace(opening, effect=_join(own))
            else:
                draft = self._draft(cause, part, own, is_opening=index == 0)
            if draft is not None:
                entries.append(_Entry(draft.position, draft, part))
        return entries

    def _split(
        self, executions: list[Execution], interruptions: Sequence[TracePosition]
    ) -> Iterator[list[Execution]]:
        """Yield runs of executions that fit under one step, and that no other step interrupts."""
        part: list[Execution] = []
        for index, execution in enumerate(executions):
            if part and not self._continues(part, executions[index:], interruptions):
                yield part
                part = []
            part.append(execution)
        if part:
            yield part

    def _continues(
        self, part: list[Execution], rest: list[Execution], interruptions: Sequence[TracePosition]
    ) -> bool:
        previous = part[-1]
        execution = rest[0]
        if execution.parent is previous and _has_room(part, execution):
            return True
        start = locate_execution(self._history, previous)
        end = locate_execution(self._history, execution)
        if not _has_room(part, execution) or any(start < other < end for other in interruptions):
            return False
        if _root_call(execution) is not _root_call(previous):  # as a constructor and `run`
            return False
        # If the lines need two steps anyway, the second one begins with a new function.
        is_new_function = execution.call is not previous.call
        needs_two = _count_lines([*part, *rest]) > MAX_LINES_PER_STEP
        return not (is_new_function and needs_two and _count_lines(rest) <= MAX_LINES_PER_STEP)

    # -- the words of a step

    def _effects_to_tell(self, cause: Cause, shown: Sequence[Execution]) -> list[StepEffect]:
        """Return the effects of a cause, apart from the events that a line under it shows."""
        history = self._history
        effects = self._effects.get(cause, [])
        sent = history.get_sent_serials(cause)
        has_line_that_sends = any(other.cause is cause and other.events for other in shown)
        if not effects and sent and not has_line_that_sends:
            first = describe_event_effect(history, history.sends[sent[0]])
            count = "" if history.gaps else f"{len(sent) - 1:,} "
            more = f" (and {count}more)" if len(sent) > 1 else ""
            effects = [first._replace(text=first.text + more)]
        return [effect for effect in effects if not _is_told_by_line(effect, shown)]

    def _draft(
        self, cause: Cause, part: list[Execution], effects: list[StepEffect], is_opening: bool
    ) -> StepDraft | None:
        history = self._history
        if not part and not effects and cause.kind not in (MESSAGE, TIMER):
            return None
        if part and (not is_opening or cause.kind != MESSAGE):
            position = locate_execution(history, part[0])
        else:
            position = locate_cause(history, cause)
        step = cause.first_step if is_opening else part[0].step
        device = part[0].call.owner if part and cause.device is None else cause.device

        # Events become a part of the sentence, and only changes of values stand beside it.
        actions = [effect.text for effect in effects if _is_action(effect)][-_MAX_EFFECTS:]
        changes = [effect for effect in effects if not _is_action(effect)]
        if actions and (not is_opening or cause.kind == RESUME):
            name = format_actor(device, history.names)
            text = f"{self._lead_in(cause, is_opening)}, {name} {' and '.join(actions)}"
        else:
            text = self._describe(cause, part, is_opening)
            if actions and cause.kind == TIMER:
                text += f". It {' and '.join(actions)}"
            elif actions:
                text += f", and {' and '.join(actions)}"
        return StepDraft(position, f"{text}.", device, step, cause, effect=_join(changes))

    def _lead_in(self, cause: Cause, is_opening: bool) -> str:
        return describe_time(self._history, cause.time, cause.number) if is_opening else "Then"

    def _describe(self, cause: Cause, part: list[Execution], is_opening: bool) -> str:
        """Return why a device runs the executions of a step, without a full stop."""
        history = self._history
        if not part:
            return describe_cause(history, cause)
        root = _root_call(part[0])
        name = format_actor(root.owner, history.names)
        if _is_constructing(part[0]) and is_opening:
            if root.owner is None:
                return "At the start"
            crashes = find_events(history, root.owner, "crash")
            if any(crash.clock <= part[0].number for crash in crashes):
                return f"{capitalize_first(name)} is created anew, for its restart"
            return f"{capitalize_first(name)} is created"
        if cause.kind == OUTSIDE:
            owner = "" if root.owner is None else f" on {name}"
            return f"The check calls {root.function.display_function.name}(){owner}"
        if is_opening and cause.kind != RESUME:
            return describe_cause(history, cause)
        function = part[0].statement.function.display_function.name
        return f"{self._lead_in(cause, is_opening)}, {name} continues in {function}()"

    def _finish(self, draft: StepDraft, lines: tuple[int, ...], printed: list[str]) -> WhyStep:
        envelope = draft.cause.envelope if draft.cause else None
        if len(printed) > _MAX_PRINTED_PER_STEP:
            printed = [*printed[: _MAX_PRINTED_PER_STEP - 1], "… and more"]
        return WhyStep(
            replace_unprintable(draft.text),
            replace_unprintable(draft.effect),
            min(draft.step, self._history.steps + 1),
            draft.device,
            envelope[SERIAL] if envelope else 0,
            draft.is_fault,
            lines,
            tuple(printed),
        )

    def _printed_under(self, entries: Sequence[_Entry]) -> dict[_Entry, list[str]]:
        """Give each line that was printed for a shown cause to the step of that cause before it."""
        of_cause: dict[Cause, list[_Entry]] = {}
        for entry in entries:
            if entry.draft is None or entry.draft.is_fault:
                continue
            causes = [entry.draft.cause, *(other.cause for other in entry.draft.evidence)]
            for cause in dict.fromkeys(filter(None, causes)):
                if cause.kind != OUTSIDE:
                    of_cause.setdefault(cause, []).append(entry)

        printed: dict[_Entry, list[str]] = {}
        for line in self._history.printed.under(*of_cause):
            position = locate_execution(self._history, line.execution)
            first, *later = of_cause[line.cause]
            begun = [entry for entry in later if entry.position <= position]
            printed.setdefault(begun[-1] if begun else first, []).append(line.text)
        return printed


def _belongs_to(execution: Execution, draft: StepDraft) -> bool:
    """Return whether a step without a cause of its own has an execution among its evidence."""
    if draft.cause is not None:
        return False
    if execution in draft.evidence:
        return True
    return any(
        caller in draft.evidence and caller.cause is execution.cause
        for caller in execution.iter_call_stack()
    )


def _root_call(execution: Execution) -> TracedCall:
    *_, outermost = execution.iter_call_stack()
    return outermost.call


def _is_constructing(execution: Execution) -> bool:
    return _root_call(execution).function.name in ("__init__", "__new__", "create_device")


def _count_lines(executions: Sequence[Execution]) -> int:
    return len({line for execution in executions for line in list_code_lines(execution.statement)})


def _has_room(executions: Sequence[Execution], execution: Execution) -> bool:
    return _count_lines([*executions, execution]) <= MAX_LINES_PER_STEP


def _is_told_by_line(effect: StepEffect, shown: Sequence[Execution]) -> bool:
    """Return whether the values beside a line already have an effect: a send, or a whole write."""
    if effect.execution not in shown:
        return False
    if effect.traced_event is not None:
        return effect.traced_event.kind in ("send", "undeliverable")
    return effect.execution is not None and effect.text in describe_result(effect.execution)


def _is_action(effect: StepEffect) -> bool:
    """Return whether the text of an effect can follow the name of its device, as "sends …" can."""
    return effect.traced_event is not None and not effect.text.startswith("its ")


def _join(effects: Sequence[StepEffect]) -> str:
    return "; ".join(effect.text for effect in effects[-_MAX_EFFECTS:])

"""The steps that matter in words, with the faults among them, and the notes on waiting devices."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from emulators.base.device_names import Names, capitalize_first, device_name, with_names
from emulators.base.phrases import replace_unprintable
from emulators.base.time_units import seconds
from emulators.events.envelopes import CLASS, DESTINATION, SENDER, ForgedEnvelope, RawEnvelope
from emulators.events.event_text import EventDescriber
from emulators.events.model import MESSAGE_KINDS
from emulators.events.snapshots import ABSENT
from emulators.events.text_output import format_fault_reason
from emulators.events.value_text import format_message
from emulators.events.wording import WORDINGS
from emulators.explanation.answer import MOST_STEPS, WhyStep
from emulators.explanation.dependences import Graph
from emulators.explanation.executions import (
    BATCH,
    MESSAGE,
    OUTSIDE,
    RESUME,
    START,
    TIMER,
    Cause,
    Execution,
)
from emulators.explanation.history import Happening, History
from emulators.explanation.line_text import change_text
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.watched_values import WatchedValue
from emulators.properties import subjects
from emulators.scenarios.fault_kinds import FAULT_BY_EVENT

_MOST_FAULTS = 3
_MOST_WAITING = 3


def cause_text(cause: Cause, describer: EventDescriber) -> str:
    """Return why a device runs, without a capital letter or a full stop."""
    if cause.kind == MESSAGE and cause.event is not None:
        return describer.clause(cause.event)
    name = name_of(cause.device, describer.names)
    if cause.kind == TIMER:
        return f"a timer of {name} fires"
    if cause.kind == BATCH:
        action = f"receives {len(cause.batch)} messages together"
    else:
        action = "starts" if cause.kind == START else "continues"
    return f"{name} {action}"


def name_of(device: int | None, names: Names) -> str:
    """Return the name of a device, or "the run" for code that runs outside any device."""
    return "the run" if device is None else device_name(device, names)


def describer_at(history: History, happening: Happening) -> EventDescriber:
    """Return the run's describer, which has been told of the operation that an event may end."""
    kind, _, device, _ = happening.event
    if kind in ("respond", "refuse"):
        for earlier in reversed(history.happenings):
            earlier_kind, _, earlier_device, _ = earlier.event
            is_call = earlier_kind == "invoke" and earlier_device == device
            if is_call and earlier.number < happening.number:
                history.describer.note(earlier.event)
                break
    return history.describer


def fault_text(happening: Happening, describer: EventDescriber) -> str:
    """Return a fault as a sentence without its full stop."""
    kind, _, _, _ = happening.event
    text = describer.sentence(happening.event)
    if kind == "switch" and happening.execution:
        text += f" (line {happening.execution.statement.lines[0]})"
    return text


def _with_route(envelope: RawEnvelope, names: Names) -> str:
    sender = device_name(envelope[SENDER], names)
    destination = device_name(envelope[DESTINATION], names)
    return f"{format_message(envelope)} from {sender} to {destination}"


def _change_of(watched: WatchedValue, old: object, new: object) -> str:
    """Return in words how a value has changed, or whether an element is in its set."""
    if watched.membership is None:
        return change_text(watched.name, old, new)
    element, collection = watched.membership
    if new is True:
        return f"{element} is {'still in' if old is True else 'added to'} {collection}"
    return f"{element} is {'no longer' if old is True else 'not'} in {collection}"


class Steps:
    """Collects the steps that matter, the most telling first, each with its effects."""

    def __init__(self, graph: Graph, clock: int) -> None:
        self._graph, self._history, self._clock = graph, graph.history, clock
        self._effects: dict[Cause, dict[str, int]] = {}
        self._clauses: dict[tuple[int | None, str], str] = {}
        """By device and effect: an effect that is an event, with the device as its subject."""
        self._events: dict[int, tuple[Happening, str]] = {}

    def of(self, leads: Sequence[Lead], shown: Iterable[Execution]) -> dict[object, WhyStep]:
        """Return the steps of some leads and of the lines that are shown, in order, by cause."""
        watched = self._history.values
        values = [watched[lead.subject] for lead in leads if lead.subject in watched]
        for lead in leads:
            self._add_lead(lead, values)
        for execution in shown:
            self._add_execution(execution)
        has_batch = any(cause.kind == BATCH and effects for cause, effects in self._effects.items())
        self._effects = {
            cause: effects
            for cause, effects in self._effects.items()
            if effects or cause.kind in (MESSAGE, TIMER) or (cause.kind == BATCH and not has_batch)
        }
        faults = self._faults()
        causes = [*self._effects][: MOST_STEPS - max(1, len(faults))]
        steps: list[tuple[int, object, WhyStep]] = [
            (cause.number, cause, self._step(cause)) for cause in causes
        ]
        steps += [
            (fault.number, fault.number, self._fault(fault, effect)) for fault, effect in faults
        ]
        return {key: step for _, key, step in sorted(steps, key=lambda entry: entry[0])}

    def _add(self, cause: Cause | None, effect: str = "", clock: int = 0) -> None:
        if cause is not None and cause.kind != OUTSIDE and cause.number:
            self._effects.setdefault(cause, {}).update({effect: clock} if effect else {})

    def _add_lead(self, lead: Lead, values: Sequence[WatchedValue]) -> None:
        for change in reversed(lead.changes[-2:]):
            effect = _change_of(self._history.values[lead.subject], change.old, change.new)
            if change.is_restart:
                restarts = (
                    known
                    for known in reversed(self._history.happenings)
                    if known.event[0] == "restart"
                )
                restart = next(
                    known
                    for known in restarts
                    if known.clock <= change.clock and known.event[2] == lead.subject.device
                )
                self._add_loss(restart.number, effect)
            elif change.execution is None or change.execution.statement.function.name != "__init__":
                self._add(change.cause, effect, change.clock)
        refused = [lead.refusal.cause] if lead.refusal else []
        for cause in (*lead.handled, *refused):
            self._add(cause)
            for watched in (
                watched for watched in values if watched.subject.device == cause.device
            ):
                self._add_value(cause, watched)
        happening = lead.happening
        if happening is not None and happening.event[0] in FAULT_BY_EVENT:
            self._events.setdefault(happening.number, (happening, ""))
        elif happening is not None and not lead.handled:
            self._add(happening.cause, self._describe_effect(happening), happening.clock)

    def _describe_effect(self, happening: Happening) -> str:
        """Return what a device does in an event, without the device."""
        describer = describer_at(self._history, happening)
        effect = describer.predicate(happening.event)
        _, _, device, _ = happening.event
        self._clauses[device, effect] = describer.clause(happening.event)
        return effect

    def _add_loss(self, number: int, effect: str) -> None:
        restart = next(known for known in self._history.happenings if known.number == number)
        self._events[number] = restart, f"{effect}: lost in the restart"

    def _add_value(self, cause: Cause, watched: WatchedValue) -> None:
        """Add what a cause has done to a value, or that it has left it as it was."""
        done = self._graph.done_for(cause)
        changes = [change for change in watched.changes if change.cause is cause]
        if changes:
            self._add(
                cause,
                _change_of(watched, changes[-1].old, changes[-1].new),
                changes[-1].clock,
            )
        elif done:
            earlier = watched.until(done[-1].number)
            value = earlier[-1].new if earlier else ABSENT
            self._add(cause, _change_of(watched, value, value), done[-1].number)

    def _add_execution(self, execution: Execution) -> None:
        for _, write in execution.reads:
            if write is not None and write.restart and write.restart not in self._events:
                self._add_loss(write.restart, change_text(write.key, write.old, write.new))
        is_setup = execution.statement.function.name == "__init__" and execution.cause.kind == START
        if not is_setup and len(self._effects) < MOST_STEPS - 2:
            self._add(execution.cause)

    def _step(self, cause: Cause) -> WhyStep:
        effects = sorted(self._effects[cause], key=self._effects[cause].__getitem__)
        if not effects and (sent := self._history.sent_for(cause)):
            effects = [self._describe_effect(self._history.sends[sent[0]])]
            if len(sent) > 1:
                effects[0] += f", and {len(sent) - 1} more"
        serial = cause.event[3][1] if cause.event else 0
        step = min(cause.first_step, self._history.steps + 1)
        text = cause_text(cause, self._history.describer)
        # That a device continues says little, so the first thing that it does takes that place.
        if cause.kind == RESUME and effects and (cause.device, effects[0]) in self._clauses:
            text = self._clauses[cause.device, effects.pop(0)]
        effect = "; ".join(effects[-2:])
        if cause.kind in (RESUME, TIMER):
            text = f"{self._when(cause)}, {text}"
        else:
            text = capitalize_first(text)
        return WhyStep(
            replace_unprintable(f"{text}."), replace_unprintable(effect), step, cause.device, serial
        )

    def _when(self, cause: Cause) -> str:
        earlier = (
            known for known in reversed(self._history.happenings) if known.number < cause.number
        )
        if self._history.run is not None and self._history.run.in_rounds:
            rounds = (known.event[3] for known in earlier if known.event[0] == "round")
            return f"In round {next(rounds, 1)}"
        return f"At {seconds(cause.time):.2f} s"

    def _fault(self, fault: Happening, effect: str) -> WhyStep:
        return WhyStep(
            replace_unprintable(f"{fault_text(fault, self._history.describer)}."),
            replace_unprintable(effect),
            fault.step,
            fault.event[2],
            is_fault=True,
        )

    def _faults(self) -> list[tuple[Happening, str]]:
        """Return the last faults that have hit the devices of the steps, one of each kind."""
        causes = [*self._effects][:MOST_STEPS]
        senders = {cause.event[3][2] for cause in causes if cause.event}
        devices = {cause.device for cause in causes} | {
            happening.event[2] for happening, _ in self._events.values()
        }
        original_of = self._history.original_of
        serials = {original_of(cause.event[3][1]) for cause in causes if cause.event}
        found: dict[tuple[str, object], Happening] = {}
        for happening in reversed(self._history.happenings):
            kind, _, device, subject = happening.event
            if kind not in FAULT_BY_EVENT or happening.clock > self._clock:
                continue
            if kind == "lose":
                matters = not devices.isdisjoint(subject[2:4]) or not causes
            elif isinstance(subject, ForgedEnvelope):
                matters = device in devices
            elif kind in MESSAGE_KINDS:
                matters = original_of(subject[1]) in serials
            else:
                matters = device is None or device in devices | senders or kind == "crash"
            if matters:
                found.setdefault((kind, None if kind == "lose" else device), happening)
        ranked = sorted(
            found.values(), key=lambda fault: fault.event[0] not in ("restart", "crash")
        )
        faults = self._events | {
            fault.number: (fault, "") for fault in ranked if fault.number not in self._events
        }
        return [*faults.values()][:_MOST_FAULTS]


def notes_on(graph: Graph, leads: Sequence[Lead]) -> Iterator[str]:
    """Return where devices wait, what became of the last message to each, and of missed ones."""
    devices = [
        lead
        for lead in leads
        if lead.subject.kind == subjects.DEVICE and lead.subject.device in graph.history.waiting
    ]
    for lead in devices[:_MOST_WAITING]:
        yield how_it_stands(graph, lead)
    if len(devices) > _MOST_WAITING:
        yield " ".join(_others_waiting(graph, devices[_MOST_WAITING:]))
    for lead in leads[:1]:
        if (
            lead.subject in graph.history.values
            and not lead.changes
            and len(lead.subject.path) == 1
        ):
            yield f"{_subject(graph, lead)} has never had a value for {lead.subject.path[0]}."
    for lead in leads[:2]:
        if lead.subject.kind == subjects.IGNORED and lead.happening and not lead.handled:
            envelope = lead.happening.event[3]
            yield f"{_with_route(envelope, graph.history.names)} {fate_of(graph, envelope[1])}."


def how_it_stands(graph: Graph, lead: Lead) -> str:
    """Return where a device waits or that it has ended, and the fate of the last message to it."""
    return f"{_subject(graph, lead)} {_place(graph, lead)}. {_last_message(graph, lead)}"


def _subject(graph: Graph, lead: Lead) -> str:
    return capitalize_first(name_of(lead.subject.device, graph.history.names))


def _place(graph: Graph, lead: Lead) -> str:
    device, history = lead.subject.device, graph.history
    if device in history.waiting:
        waiting = history.waiting[device]
        if waiting is None:
            has_begun = history.run is not None and history.run.ports[device].has_started
            if has_begun and history.gaps:  # it may have begun to wait in one of them
                return "is waiting"
            return "waits in given code" if has_begun else "has not started"
        is_busy = history.is_cut and waiting.call is history.executions[-1].call
        return f"{'is busy' if is_busy else 'waits'} in line {waiting.statement.lines[0]}"
    own = (
        happening.event[0]
        for happening in reversed(history.happenings)
        if happening.event[2] == device
    )
    last = next((kind for kind in own if kind in ("crash", "fail", "end")), "end")
    return "has crashed" if last == "crash" else WORDINGS[last].past


def _others_waiting(graph: Graph, leads: Sequence[Lead]) -> Iterator[str]:
    places: dict[str, list[Lead]] = {}
    for lead in leads:
        places.setdefault(_place(graph, lead), []).append(lead)
    for place, (first, *others) in places.items():
        ending = f", and {len(others)} more do the same" if others else ""
        yield f"{_subject(graph, first)} {place}{ending}."


def _last_message(graph: Graph, lead: Lead) -> str:
    sends = reversed(graph.history.sends.values())
    last = next(
        (
            sent.event[3]
            for sent in sends
            if sent.event[0] == "send" and sent.event[3][3] == lead.subject.device
        ),
        None,
    )
    if last is None:
        return "No device has sent it a message."
    fate = fate_of(graph, last[1])
    receipt = graph.history.receipt_of(last[1])
    if (
        lead.refusal is not None
        and lead.refusal.cause is receipt
        and not graph.has_had_effect(lead.refusal.cause)
    ):
        fate += f", and line {lead.refusal.statement.lines[0]} ignored it"
    sender = device_name(last[SENDER], graph.history.names)
    return f"The last message sent to it, {last[CLASS].__name__} from {sender}, {fate}."


def fate_of(graph: Graph, serial: int) -> str:
    """Return what has become of a message, as the end of a sentence."""
    history = graph.history
    if history.receipt_of(serial):
        return WORDINGS["receive"].past
    losses = (
        event for event, *_ in history.happenings if event[0] == "lose" and event[3][1] == serial
    )
    if lost := next(losses, None):
        return WORDINGS["lose"].past + with_names(format_fault_reason(lost[3]), history.names)
    is_cut_off = history.run is not None and history.run.stopped_by == "moves"
    return "was not received" + " so far" * (history.is_cut or is_cut_off)

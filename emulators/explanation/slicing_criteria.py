"""Slicing criteria: the executions and steps at which the slice for each kind of subject starts."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice

from emulators.events.model import MESSAGE_KINDS
from emulators.events.snapshots import ABSENT, attribute_names_in, scalars_in, snapshot
from emulators.explanation.dependence_kinds import DependenceKind, Edge, rank_edges
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.execution_traits import has_iterated, is_idle
from emulators.explanation.history_search import STABLE
from emulators.explanation.tracing.calls import TracedCall
from emulators.explanation.tracing.executions import Cause, Execution, Write
from emulators.explanation.tracing.history import TracedEvent
from emulators.explanation.tracing.statements import StatementKind
from emulators.explanation.tracing.watched_values import ValueChange
from emulators.properties import subjects
from emulators.properties.subjects import Subject

_MOST_CHANGES = 3
_MOST_HOPS = 8
_FAR_BACK = 20_000
_MOST_LINES = 16
_SENDS = frozenset({"send()", "broadcast()"})


@dataclass
class Lead:
    """What is known of one subject: its `starts` in the graph, and the facts for its words.

    `changes` are those of a value, `happening` is its event, and `handled` are the causes in which
    it should have come about, or has been turned away by the `refusal`.
    """

    subject: Subject
    starts: list[Edge] = field(default_factory=list)
    changes: Sequence[ValueChange] = ()
    happening: TracedEvent | None = None
    handled: list[Cause] = field(default_factory=list)
    refusal: Execution | None = None
    call: TracedCall | None = None

    @property
    def decisive(self) -> Execution | None:
        """The execution that has made it so, or has kept it from being otherwise."""
        made = (start.execution for start in self.starts if start.link is DependenceKind.DECIDES)
        return next(made, None if self.refusal and has_iterated(self.refusal) else self.refusal)


class Leads:
    """Finds the leads of subjects in a graph, as they are after `clock` executions and a `step`."""

    def __init__(
        self, graph: DependenceGraph, about: Sequence[Subject], clock: int, step: int | None = None
    ) -> None:
        self._graph, self._history, self._about = graph, graph.history, about
        self._clock, self._step = clock, step

    def of(self, subject: Subject) -> Lead:
        """Return the lead of a subject."""
        lead = Lead(subject)
        is_local = subject.kind == subjects.VALUE and str(subject.path[0]).endswith("()")
        find = {
            subjects.VALUE: self._variable if is_local else self._value,
            subjects.MESSAGE: self._message,
            subjects.IGNORED: self._ignored,
            subjects.EVENT: self._event,
            subjects.CALL: self._call,
            subjects.MISSING: self._missing,
            subjects.DEVICE: self._device,
        }[subject.kind]
        lead.starts += find(lead)
        return lead

    # -- values

    def _value(self, lead: Lead) -> Iterator[Edge]:
        graph, device = self._graph, lead.subject.device
        lead.changes = changes = self._history.values[lead.subject].list_changes_until(
            self._clock, self._step
        )
        writers = [change.execution for change in reversed(changes) if change.execution]
        is_first = not changes or (changes[-1].old is ABSENT and _is_constructed(changes[-1]))
        restarts = [change for change in changes[-2:] if change.is_restart]
        if restarts and (declared := graph.find_constant(STABLE, device)):
            yield Edge(
                declared, DependenceKind.DECIDES if changes[-1].is_restart else DependenceKind.LOST
            )
        is_last_unknown = bool(changes) and changes[-1].is_untraced
        for rank, writer in enumerate(_distinct(writers)[:_MOST_CHANGES]):
            if writer.statement.function.name == "__init__":
                yield Edge(writer, DependenceKind.FIRST_VALUE, rank)
            else:
                yield Edge(
                    writer,
                    DependenceKind.ATTRIBUTE if is_last_unknown else DependenceKind.DECIDES,
                    rank,
                )
        if changes and changes[-1].cause is not None and len(lead.subject.path) > 1:
            done = reversed(graph.get_executions(changes[-1].cause))
            keyed = (other for other in done if _writes_key(other, lead.subject.path[-1]))
            yield from rank_edges(_distinct(keyed), DependenceKind.WRITES_KEY)
        if changes and changes[-1].execution is None and changes[-1].cause is not None:
            yield from self._handling(changes[-1].cause)
        effects, since = self._effects_on(lead.subject), changes[-1].clock if changes else -1
        conditions = graph.find_skipping_conditions(effects, device, since, self._clock)
        yield from _turning_away(conditions)
        if conditions and (is_first or not writers) and not is_last_unknown:
            lead.refusal = conditions[0]
        lately = graph.find_last_executions(device, self._clock)
        others = [other for other in lately if other not in writers and _writes_to(other, effects)]
        yield from rank_edges(others[:_MOST_CHANGES], DependenceKind.LEAVES)
        # A wrong value that is copied from a message counts even if it changes nothing.
        is_whole_value = len(lead.subject.path) == 1
        if is_whole_value and others and others[0].messages and others[0].number >= since:
            yield Edge(others[0], DependenceKind.WRITES_KEY)
        if not changes and (constant := graph.find_constant(str(lead.subject.path[0]), device)):
            yield Edge(constant, DependenceKind.DECIDES)
        yield from self._lately(device)

    def _effects_on(self, subject: Subject) -> set[str]:
        """Return the effects by which code could change a value."""
        watched = self._history.values[subject]
        names = [
            *(key for key in watched.path if isinstance(key, str)),
            *attribute_names_in(watched.value),
        ]
        return {f".{name.lstrip('_')}" for name in names}

    def _variable(self, lead: Lead) -> Iterator[Edge]:
        function, name = (*lead.subject.path, "")[:2]
        lead.call = call = self._last_call(lead.subject.device, str(function).removesuffix("()"))
        for execution in reversed(call.executions if call else ()):
            changes = execution.writes and f"={name}" in execution.statement.effects
            if self._is_past(execution) and (name in execution.statement.bound_names or changes):
                yield Edge(execution, DependenceKind.DECIDES)
                return
        if call is not None and call.caller is not None and name in call.function.parameters:
            yield Edge(call.caller, DependenceKind.DECIDES)

    def _is_past(self, execution: Execution) -> bool:
        return self._step is None or execution.step <= self._step

    # -- messages and other events

    def _message(self, lead: Lead) -> Iterator[Edge]:
        serial = self._history.find_original(lead.subject.path[0])
        lead.happening = sent = self._history.sends.get(serial)
        yield from self._behind(sent)
        if receipt := self._history.receipts.get(serial):
            yield from self._handling(receipt, DependenceKind.RECEIVES)
        if sent is not None and len(lead.subject.path) > 1:
            yield from rank_edges(
                self._storing(sent, str(lead.subject.path[1])), DependenceKind.SAME_FIELD
            )

    def _storing(self, sent: TracedEvent, name: str) -> list[Execution]:
        """Return the last executions that have stored the value which a field of a message has."""
        fields = sent.event[3][5]
        value = snapshot(fields.get(name, fields.get(f"_{name}")))
        if value is None or type(value) is bool:  # nothing tells one of these from another
            return []
        earlier = reversed(self._history.executions[max(0, sent.clock - _FAR_BACK) : sent.clock])
        found = (
            other
            for other in earlier
            if other.writes and any(write.new == value != write.old for write in other.writes)
        )
        return _distinct(found)[:_MOST_CHANGES]

    def _behind(self, happening: TracedEvent | None) -> Iterator[Edge]:
        if happening is not None and (
            execution := self._graph.find_responsible_execution(happening)
        ):
            if happening.execution is not None:
                yield Edge(happening.execution, DependenceKind.DECIDES)
            if execution is not happening.execution:
                yield Edge(execution, DependenceKind.BEHIND)
                yield from self._handling(execution.cause)
            if happening.cause is not None:
                sender = self._graph.find_responsible_execution(
                    self._graph.find_send(happening.cause)
                )
                yield from rank_edges([sender] if sender else [], DependenceKind.ANSWERED)
            if happening.execution is None and happening.cause is not None:
                yield from self._lately(happening.cause.device, happening.clock)

    def _ignored(self, lead: Lead) -> Iterator[Edge]:
        serial = lead.subject.path[0]
        lead.happening = self._history.sends.get(self._history.find_original(serial))
        receipt = self._history.find_receipt(serial)
        if receipt is not None:
            lead.handled.append(receipt)
            values = (
                other
                for other in self._about
                if other in self._history.values and other.device == receipt.device
            )
            effects = {effect for value in values for effect in self._effects_on(value)}
            refusals = self._refusals(receipt, effects) or self._refusals(receipt)
            lead.refusal = refusals[0] if refusals else None
            yield from _turning_away(refusals)
            yield from self._handling(receipt)
            yield from self._followed(receipt, lead)
            yield from rank_edges(self._taking_up(receipt), DependenceKind.HANDLES)
        if sender := self._graph.find_responsible_execution(lead.happening):
            yield Edge(sender, DependenceKind.SENT if receipt else DependenceKind.DECIDES)

    def _taking_up(self, receipt: Cause) -> list[Execution]:
        """Return the lines that next change a collection which the handling of a message changed.

        If the message was put aside there, as in a hold-back queue, its handling goes on in them.
        """
        writes = (write for other in self._graph.get_executions(receipt) for write in other.writes)
        writers = (self._next_other_writer(write) for write in writes if not write.is_attribute)
        writer = next(filter(None, writers), None)
        if writer is None:
            return []
        rest = (other for other in writer.call.executions if other.number >= writer.number)
        return [other for other in islice(rest, _MOST_CHANGES) if other.cause is writer.cause]

    def _next_other_writer(self, write: Write) -> Execution | None:
        """Return the first later write to a collection by another statement, in another step."""
        first = write.execution
        writer = None
        later = self._history.collections.get(id(write.owner))
        while later is not None and later.execution.number > first.number:
            other = later.execution
            if other.cause is not first.cause and other.statement is not first.statement:
                writer = other
            later = later.previous
        return writer

    def _refusals(self, cause: Cause, effects: Collection[str] = ()) -> list[Execution]:
        """Return the conditions that have skipped some effects, or any, for a cause."""
        graph, found = self._graph, []
        for execution in reversed(graph.get_executions(cause)):
            skipped = graph.find_skipped_effects(execution)
            is_filter = execution.statement.kind is StatementKind.FILTER and execution.outcome == 0
            matters = (
                not skipped.isdisjoint(effects) if effects else _has_effect(skipped, execution)
            )
            is_keyed = (is_filter or bool(skipped)) and graph.has_seen_keys(execution)
            goes_on = execution.statement.is_while and execution.outcome
            if (is_keyed or (matters and not is_idle(execution))) and not goes_on:
                found.append(execution)
        own = [execution for execution in found if not execution.statement.is_dispatch]
        own.sort(
            key=lambda execution: (
                execution.statement.kind is not StatementKind.FILTER,
                has_iterated(execution),
                not graph.has_seen_keys(execution),
            )
        )
        return _distinct(own or ([] if graph.has_had_effect(cause) else found))

    def _own_lines(self, cause: Cause) -> list[Execution]:
        """Return the last execution of each statement for a cause, the latest first."""
        done = reversed(self._graph.get_executions(cause))
        return _distinct(execution for execution in done if not is_idle(execution))

    def _handling(
        self, cause: Cause, link: DependenceKind = DependenceKind.HANDLES
    ) -> Iterator[Edge]:
        return rank_edges(self._own_lines(cause)[:_MOST_LINES], link)

    def _followed(self, cause: Cause, lead: Lead) -> Iterator[Edge]:
        """Follow what a device has sent for a cause, as far as each receiver sends something on."""
        level, rank = [cause], 0
        for hop in range(_MOST_HOPS):
            sent = [
                serial for earlier in level for serial in self._history.get_sent_serials(earlier)
            ]
            level = [*filter(None, map(self._history.find_receipt, sent[-_MOST_LINES:]))]
            for receipt in (
                receipt for receipt in level if not self._history.get_sent_serials(receipt)
            ):
                for execution in [*self._refusals(receipt, _SENDS), *self._own_lines(receipt)[:2]]:
                    yield Edge(execution, DependenceKind.FOLLOWS, rank)
            for receipt in level[:_MOST_CHANGES]:
                changing = (other for other in self._own_lines(receipt) if other.writes)
                for execution in [*islice(changing, 2), *self._refusals(receipt)[:1]]:
                    yield Edge(execution, DependenceKind.PASSES, hop)
            rank += any(not self._history.get_sent_serials(receipt) for receipt in level)

    def _event(self, lead: Lead) -> Iterator[Edge]:
        lead.happening = happening = self._history.find_event(lead.subject)
        if happening is None:
            return
        kind, _, device, subject = happening.event
        if kind == "fail":
            yield from self._raising(device, subject.place, happening.clock)
        elif kind in ("end", "crash"):
            yield from rank_edges(
                self._graph.find_last_executions(device, happening.clock)[:1],
                DependenceKind.DECIDES,
            )
        elif kind in MESSAGE_KINDS:
            yield from self._behind(
                self._history.sends.get(self._history.find_original(subject[1]))
            )
        else:
            yield from self._behind(happening)

    def _raising(self, device: int | None, place: object, clock: int) -> Iterator[Edge]:
        line = getattr(place, "line", 0)
        for owner in (device, None):
            lately = self._graph.find_last_executions(
                owner, clock if owner is not None else len(self._history.executions)
            )
            if found := [execution for execution in lately if line in execution.statement.lines]:
                yield Edge(found[0], DependenceKind.DECIDES)
                return
        yield from rank_edges(
            self._graph.find_last_executions(device, clock)[:1], DependenceKind.HANDLES
        )

    # -- calls

    def _call(self, lead: Lead) -> Iterator[Edge]:
        name, *keys = lead.subject.path
        lead.call = call = self._last_call(lead.subject.device, str(name), keys)
        if call is None:  # it is given code, or was not called
            callers = self._callers(lead.subject)
            yield from (
                rank_edges(callers[:1], DependenceKind.DECIDES) if callers else self._missing(lead)
            )
            return
        done = call.executions[::-1]
        named = [execution for execution in done if keys and keys[0] in _words_in(execution)]
        yield Edge((named or done)[0], DependenceKind.DECIDES)
        yield from rank_edges(_distinct(done)[:_MOST_LINES], DependenceKind.HANDLES)

    def _last_call(
        self, device: int | None, name: str, arguments: Sequence[Hashable] = ()
    ) -> TracedCall | None:
        calls = (
            call
            for known in (name, f"_{name}")
            for call in reversed(self._history.calls.get(known, []))
        )
        own = [
            call
            for call in calls
            if call.executions
            and (device is None or call.owner in (device, None))
            and self._is_past(call.executions[0])
        ]
        wanted = [*scalars_in(tuple(arguments))]
        return next(
            (call for call in own if wanted and _numbers_given(call) == wanted),
            own[0] if own else None,
        )

    def _missing(self, lead: Lead) -> Iterator[Edge]:
        graph, effect = self._graph, f"{lead.subject.path[0]}()"
        devices = self._history.devices if lead.subject.device is None else [lead.subject.device]
        conditions = [
            found
            for device in devices
            for found in graph.find_skipping_conditions([effect], device, -1, self._clock)
        ]
        conditions = _distinct(
            sorted(conditions, key=lambda execution: (has_iterated(execution), -execution.number))
        )
        lead.refusal = conditions[0] if conditions else None
        lead.handled += [execution.cause for execution in conditions[:1]]
        yield from _turning_away(conditions)
        yield from rank_edges(self._callers(lead.subject)[:_MOST_CHANGES], DependenceKind.LEAVES)
        for device in devices[:2]:
            yield from self._lately(device)

    def _callers(self, subject: Subject) -> list[Execution]:
        """Return the last executions that call a function or a class by its name."""
        devices = self._history.devices[:8] if subject.device is None else [subject.device]
        lately = (self._graph.find_last_executions(device, self._clock) for device in devices)
        effect = f"{subject.path[0]}()"
        found = [other for own in lately for other in own if effect in other.statement.effects]
        return _distinct(sorted(found, key=lambda execution: -execution.number))

    # -- devices

    def _device(self, lead: Lead) -> Iterator[Edge]:
        device, history = lead.subject.device, self._history
        assert device is not None
        if waiting := history.waiting.get(device):
            yield Edge(waiting, DependenceKind.WAITS)
        lately = self._graph.find_last_executions(device, self._clock)
        if device not in history.waiting:
            yield from rank_edges(self._last_action(lately), DependenceKind.DECIDES)
        polls = (execution for execution in lately if waiting and execution.cause is waiting.cause)
        yield from rank_edges(
            [
                execution
                for execution in polls
                if execution.outcome is not None and not is_idle(execution)
            ],
            DependenceKind.TURNS_AWAY,
        )
        own = [
            happening
            for happening in history.traced_events
            if happening.event[2] == device and happening.clock <= self._clock
        ]
        receipts = (happening for happening in reversed(own) if happening.event[0] == "receive")
        if (last := next(receipts, None)) and last.cause is not None:
            lead.handled.append(last.cause)
            refusals = self._refusals(last.cause)
            lead.refusal = refusals[0] if refusals else None
            yield from _turning_away(refusals)
            yield from self._handling(last.cause)
        sends = (happening for happening in reversed(own) if happening.event[0] == "send")
        if (sent := next(sends, None)) and sent.cause is not None:
            yield from rank_edges([*filter(None, [sent.execution])], DependenceKind.FOLLOWS)
            yield from self._followed(sent.cause, lead)
        yield from self._lately(device)
        yield from self._last_sends()

    def _last_action(self, lately: Sequence[Execution]) -> list[Execution]:
        """Return what stands for a device that has ended, out of its last executions.

        If a violation only names devices and all have ended, it is about their final state.
        """
        is_about_state = not self._history.waiting and all(
            subject.kind == subjects.DEVICE for subject in self._about
        )
        own = [other for other in lately if other.statement.function.name != "__init__"]
        changes = [other for other in own if other.writes] if is_about_state else []
        return (changes or own)[:1]

    def _last_sends(self) -> Iterator[Edge]:
        """Return the last send of each class of message, and its handling; the oldest first."""
        last = {
            sent.event[3][4]: sent
            for sent in self._history.sends.values()
            if sent.clock <= self._clock
        }
        for rank, sent in enumerate(sorted(last.values(), key=lambda sent: sent.number)):
            receipt = self._history.find_receipt(sent.event[3][1])
            refusals = self._refusals(receipt)[:2] if receipt else []
            for execution in filter(
                None, [self._graph.find_responsible_execution(sent), *refusals]
            ):
                yield Edge(execution, DependenceKind.LAST_TIME, rank)

    def _lately(self, device: int | None, clock: int | None = None) -> Iterator[Edge]:
        """Return what a device has last changed or sent."""
        lately = self._graph.find_last_executions(device, clock or self._clock)
        acting = (execution for execution in lately if execution.writes or execution.events)
        return rank_edges(islice(acting, _MOST_CHANGES + 2), DependenceKind.LATELY)


def _distinct(executions: Iterable[Execution]) -> list[Execution]:
    """Return the first execution of each statement."""
    found: dict[object, Execution] = {}
    for execution in executions:
        found.setdefault(execution.statement, execution)
    return [*found.values()]


def _has_effect(effects: Collection[str], execution: Execution) -> bool:
    """Return whether some effects last. Variables do, in a call that is older than the cause."""
    is_older = execution.call.executions[0].cause is not execution.cause
    return any((is_older or effect[0] != "=") and effect != "print()" for effect in effects)


def _is_constructed(change: ValueChange) -> bool:
    return change.execution is None or change.execution.statement.function.name == "__init__"


def _writes_to(execution: Execution, effects: Collection[str]) -> bool:
    is_constructor = execution.statement.function.name == "__init__"
    return (
        bool(execution.writes)
        and not is_constructor
        and not execution.statement.effects.isdisjoint(effects)
    )


def _words_in(execution: Execution) -> set[Hashable]:
    """Return the keys that an execution writes, and the texts in what it binds or returns."""
    taken = (*execution.bound_values, *(value for _, value in execution.values))
    return {*(write.key for write in execution.writes), *scalars_in(taken)}


def _numbers_given(call: TracedCall) -> list[object]:
    """Return the numbers and texts in the arguments of a call."""
    given = call.arguments[call.function.parameters[:1] == ("self",) :]
    return [*scalars_in(tuple(snapshot(argument, 64) for argument in given))]


def _turning_away(conditions: Sequence[Execution]) -> Iterator[Edge]:
    """Return conditions that have skipped something; a loop only may have, by what it left out."""
    yield from rank_edges(
        (other for other in conditions if not has_iterated(other)), DependenceKind.TURNS_AWAY
    )
    yield from rank_edges(filter(has_iterated, conditions), DependenceKind.LOOPS)


def _writes_key(execution: Execution, key: Hashable) -> bool:
    return any(write.key == key for write in execution.writes)

"""Slicing criteria: the executions and steps at which the slice for each kind of subject starts."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice

from emulators.events.model import MESSAGE_KINDS
from emulators.events.snapshots import ABSENT, attribute_names_in, scalars_in, snapshot
from emulators.explanation.dependences import STABLE, Edge, Graph, Link, edges, has_turns, is_idle
from emulators.explanation.executions import Call, Cause, Execution, Write
from emulators.explanation.history import Happening
from emulators.explanation.statements import Kind
from emulators.explanation.watched_values import Change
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
    changes: Sequence[Change] = ()
    happening: Happening | None = None
    handled: list[Cause] = field(default_factory=list)
    refusal: Execution | None = None
    call: Call | None = None

    @property
    def decisive(self) -> Execution | None:
        """The execution that has made it so, or has kept it from being otherwise."""
        made = (start.execution for start in self.starts if start.link is Link.DECIDES)
        return next(made, None if self.refusal and has_turns(self.refusal) else self.refusal)


class Leads:
    """Finds the leads of subjects in a graph, as they are after `clock` executions and a `step`."""

    def __init__(
        self, graph: Graph, about: Sequence[Subject], clock: int, step: int | None = None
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
        lead.changes = changes = self._history.values[lead.subject].until(self._clock, self._step)
        writers = [change.execution for change in reversed(changes) if change.execution]
        is_first = not changes or (changes[-1].old is ABSENT and _is_constructed(changes[-1]))
        restarts = [change for change in changes[-2:] if change.is_restart]
        if restarts and (declared := graph.constant(STABLE, device)):
            yield Edge(declared, Link.DECIDES if changes[-1].is_restart else Link.LOST)
        is_last_unknown = bool(changes) and changes[-1].is_untraced
        for rank, writer in enumerate(_distinct(writers)[:_MOST_CHANGES]):
            if writer.statement.function.name == "__init__":
                yield Edge(writer, Link.FIRST_VALUE, rank)
            else:
                yield Edge(writer, Link.ATTRIBUTE if is_last_unknown else Link.DECIDES, rank)
        if changes and changes[-1].cause is not None and len(lead.subject.path) > 1:
            done = reversed(graph.done_for(changes[-1].cause))
            keyed = (other for other in done if _writes_key(other, lead.subject.path[-1]))
            yield from edges(_distinct(keyed), Link.WRITES_KEY)
        if changes and changes[-1].execution is None and changes[-1].cause is not None:
            yield from self._handling(changes[-1].cause)
        effects, since = self._effects_on(lead.subject), changes[-1].clock if changes else -1
        conditions = graph.skipped(effects, device, since, self._clock)
        yield from _turning_away(conditions)
        if conditions and (is_first or not writers) and not is_last_unknown:
            lead.refusal = conditions[0]
        lately = graph.last_executions(device, self._clock)
        others = [other for other in lately if other not in writers and _writes_to(other, effects)]
        yield from edges(others[:_MOST_CHANGES], Link.LEAVES)
        # A wrong value that is copied from a message counts even if it changes nothing.
        is_whole_value = len(lead.subject.path) == 1
        if is_whole_value and others and others[0].messages and others[0].number >= since:
            yield Edge(others[0], Link.WRITES_KEY)
        if not changes and (constant := graph.constant(str(lead.subject.path[0]), device)):
            yield Edge(constant, Link.DECIDES)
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
            if self._is_past(execution) and (name in execution.statement.binds or changes):
                yield Edge(execution, Link.DECIDES)
                return
        if call is not None and call.caller is not None and name in call.function.parameters:
            yield Edge(call.caller, Link.DECIDES)

    def _is_past(self, execution: Execution) -> bool:
        return self._step is None or execution.step <= self._step

    # -- messages and other events

    def _message(self, lead: Lead) -> Iterator[Edge]:
        serial = self._history.original_of(lead.subject.path[0])
        lead.happening = sent = self._history.sends.get(serial)
        yield from self._behind(sent)
        if receipt := self._history.receipts.get(serial):
            yield from self._handling(receipt, Link.RECEIVES)
        if sent is not None and len(lead.subject.path) > 1:
            yield from edges(self._storing(sent, str(lead.subject.path[1])), Link.SAME_FIELD)

    def _storing(self, sent: Happening, name: str) -> list[Execution]:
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

    def _behind(self, happening: Happening | None) -> Iterator[Edge]:
        if happening is not None and (execution := self._graph.behind(happening)):
            if happening.execution is not None:
                yield Edge(happening.execution, Link.DECIDES)
            if execution is not happening.execution:
                yield Edge(execution, Link.BEHIND)
                yield from self._handling(execution.cause)
            if happening.cause is not None:
                sender = self._graph.behind(self._graph.send_of(happening.cause))
                yield from edges([sender] if sender else [], Link.ANSWERED)
            if happening.execution is None and happening.cause is not None:
                yield from self._lately(happening.cause.device, happening.clock)

    def _ignored(self, lead: Lead) -> Iterator[Edge]:
        serial = lead.subject.path[0]
        lead.happening = self._history.sends.get(self._history.original_of(serial))
        receipt = self._history.receipt_of(serial)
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
            yield from edges(self._taking_up(receipt), Link.HANDLES)
        if sender := self._graph.behind(lead.happening):
            yield Edge(sender, Link.SENT if receipt else Link.DECIDES)

    def _taking_up(self, receipt: Cause) -> list[Execution]:
        """Return the lines that next change a collection which the handling of a message changed.

        If the message was put aside there, as in a hold-back queue, its handling goes on in them.
        """
        writes = (write for other in self._graph.done_for(receipt) for write in other.writes)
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
            later = later.before
        return writer

    def _refusals(self, cause: Cause, effects: Collection[str] = ()) -> list[Execution]:
        """Return the conditions that have skipped some effects, or any, for a cause."""
        graph, found = self._graph, []
        for execution in reversed(graph.done_for(cause)):
            skipped = graph.skips(execution)
            is_filter = execution.statement.kind is Kind.FILTER and execution.outcome == 0
            matters = (
                not skipped.isdisjoint(effects) if effects else _has_effect(skipped, execution)
            )
            is_keyed = (is_filter or bool(skipped)) and graph.has_keys(execution)
            goes_on = execution.statement.is_while and execution.outcome
            if (is_keyed or (matters and not is_idle(execution))) and not goes_on:
                found.append(execution)
        own = [execution for execution in found if not execution.statement.is_dispatch]
        own.sort(
            key=lambda execution: (
                execution.statement.kind is not Kind.FILTER,
                has_turns(execution),
                not graph.has_keys(execution),
            )
        )
        return _distinct(own or ([] if graph.has_had_effect(cause) else found))

    def _own_lines(self, cause: Cause) -> list[Execution]:
        """Return the last execution of each statement for a cause, the latest first."""
        done = reversed(self._graph.done_for(cause))
        return _distinct(execution for execution in done if not is_idle(execution))

    def _handling(self, cause: Cause, link: Link = Link.HANDLES) -> Iterator[Edge]:
        return edges(self._own_lines(cause)[:_MOST_LINES], link)

    def _followed(self, cause: Cause, lead: Lead) -> Iterator[Edge]:
        """Follow what a device has sent for a cause, as far as each receiver sends something on."""
        level, rank = [cause], 0
        for hop in range(_MOST_HOPS):
            sent = [serial for earlier in level for serial in self._history.sent_for(earlier)]
            level = [*filter(None, map(self._history.receipt_of, sent[-_MOST_LINES:]))]
            for receipt in (receipt for receipt in level if not self._history.sent_for(receipt)):
                for execution in [*self._refusals(receipt, _SENDS), *self._own_lines(receipt)[:2]]:
                    yield Edge(execution, Link.FOLLOWS, rank)
            for receipt in level[:_MOST_CHANGES]:
                changing = (other for other in self._own_lines(receipt) if other.writes)
                for execution in [*islice(changing, 2), *self._refusals(receipt)[:1]]:
                    yield Edge(execution, Link.PASSES, hop)
            rank += any(not self._history.sent_for(receipt) for receipt in level)

    def _event(self, lead: Lead) -> Iterator[Edge]:
        lead.happening = happening = self._history.happening_of(lead.subject)
        if happening is None:
            return
        kind, _, device, subject = happening.event
        if kind == "fail":
            yield from self._raising(device, subject.place, happening.clock)
        elif kind in ("end", "crash"):
            yield from edges(self._graph.last_executions(device, happening.clock)[:1], Link.DECIDES)
        elif kind in MESSAGE_KINDS:
            yield from self._behind(self._history.sends.get(self._history.original_of(subject[1])))
        else:
            yield from self._behind(happening)

    def _raising(self, device: int | None, place: object, clock: int) -> Iterator[Edge]:
        line = getattr(place, "line", 0)
        for owner in (device, None):
            lately = self._graph.last_executions(
                owner, clock if owner is not None else len(self._history.executions)
            )
            if found := [execution for execution in lately if line in execution.statement.lines]:
                yield Edge(found[0], Link.DECIDES)
                return
        yield from edges(self._graph.last_executions(device, clock)[:1], Link.HANDLES)

    # -- calls

    def _call(self, lead: Lead) -> Iterator[Edge]:
        name, *keys = lead.subject.path
        lead.call = call = self._last_call(lead.subject.device, str(name), keys)
        if call is None:  # it is given code, or was not called
            callers = self._callers(lead.subject)
            yield from edges(callers[:1], Link.DECIDES) if callers else self._missing(lead)
            return
        done = call.executions[::-1]
        named = [execution for execution in done if keys and keys[0] in _words_in(execution)]
        yield Edge((named or done)[0], Link.DECIDES)
        yield from edges(_distinct(done)[:_MOST_LINES], Link.HANDLES)

    def _last_call(
        self, device: int | None, name: str, arguments: Sequence[Hashable] = ()
    ) -> Call | None:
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
            for found in graph.skipped([effect], device, -1, self._clock)
        ]
        conditions = _distinct(
            sorted(conditions, key=lambda execution: (has_turns(execution), -execution.number))
        )
        lead.refusal = conditions[0] if conditions else None
        lead.handled += [execution.cause for execution in conditions[:1]]
        yield from _turning_away(conditions)
        yield from edges(self._callers(lead.subject)[:_MOST_CHANGES], Link.LEAVES)
        for device in devices[:2]:
            yield from self._lately(device)

    def _callers(self, subject: Subject) -> list[Execution]:
        """Return the last executions that call a function or a class by its name."""
        devices = self._history.devices[:8] if subject.device is None else [subject.device]
        lately = (self._graph.last_executions(device, self._clock) for device in devices)
        effect = f"{subject.path[0]}()"
        found = [other for own in lately for other in own if effect in other.statement.effects]
        return _distinct(sorted(found, key=lambda execution: -execution.number))

    # -- devices

    def _device(self, lead: Lead) -> Iterator[Edge]:
        device, history = lead.subject.device, self._history
        assert device is not None
        if waiting := history.waiting.get(device):
            yield Edge(waiting, Link.WAITS)
        lately = self._graph.last_executions(device, self._clock)
        if device not in history.waiting:
            yield from edges(self._last_action(lately), Link.DECIDES)
        polls = (execution for execution in lately if waiting and execution.cause is waiting.cause)
        yield from edges(
            [
                execution
                for execution in polls
                if execution.outcome is not None and not is_idle(execution)
            ],
            Link.TURNS_AWAY,
        )
        own = [
            happening
            for happening in history.happenings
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
            yield from edges([*filter(None, [sent.execution])], Link.FOLLOWS)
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
            receipt = self._history.receipt_of(sent.event[3][1])
            refusals = self._refusals(receipt)[:2] if receipt else []
            for execution in filter(None, [self._graph.behind(sent), *refusals]):
                yield Edge(execution, Link.LAST_TIME, rank)

    def _lately(self, device: int | None, clock: int | None = None) -> Iterator[Edge]:
        """Return what a device has last changed or sent."""
        lately = self._graph.last_executions(device, clock or self._clock)
        acting = (execution for execution in lately if execution.writes or execution.events)
        return edges(islice(acting, _MOST_CHANGES + 2), Link.LATELY)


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


def _is_constructed(change: Change) -> bool:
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
    taken = (*execution.bound, *(value for _, value in execution.values))
    return {*(write.key for write in execution.writes), *scalars_in(taken)}


def _numbers_given(call: Call) -> list[object]:
    """Return the numbers and texts in the arguments of a call."""
    given = call.arguments[call.function.parameters[:1] == ("self",) :]
    return [*scalars_in(tuple(snapshot(argument, 64) for argument in given))]


def _turning_away(conditions: Sequence[Execution]) -> Iterator[Edge]:
    """Return conditions that have skipped something; a loop only may have, by what it left out."""
    yield from edges((other for other in conditions if not has_turns(other)), Link.TURNS_AWAY)
    yield from edges(filter(has_turns, conditions), Link.LOOPS)


def _writes_key(execution: Execution, key: Hashable) -> bool:
    return any(write.key == key for write in execution.writes)

"""Retells the answer to a question in the words that the class has seen as headlines.

The explanation knows which step has decided, and which messages went into it. The narrator has
already put that step into the lecture's words. A retelling combines the two. It needs no code, and
tells nothing that happens after the step of the question.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from itertools import takewhile

from msgspec.structs import replace

from emulators.execution.properties import subjects
from emulators.execution.properties.subjects import Subject
from emulators.support.base.device_names import capitalize_first, device_name
from emulators.views.explanation.answer import Why, WhyStep
from emulators.views.visualization.description import EventRow, Sentence, Step, is_step_row
from emulators.views.visualization.narration.headline import OUTCOME_KINDS
from emulators.views.visualization.sentences import (
    as_clause,
    build_event_sentence,
    collect_device_names,
    format_event_row,
    to_plain_text,
)

_MAX_ENTRIES = 4
"""This many fit below the sentence on a projector."""
_ORIGIN_KINDS = ("send", "duplicate", "undeliverable")
"""The events with which a message begins. A copy has a number of its own."""
_MESSAGE_KINDS = (*_ORIGIN_KINDS, "receive", "lose")
_RESULT_KINDS = ("enter", "respond", "cut", "todo", "fail")
"""The outcomes that a device brings about itself."""
_FAULT_KINDS = ("lose", "undeliverable", "crash", "restart", "fail")


class Reteller:
    """Retells answers about a `step`. `rows` are the events of the run."""

    def __init__(
        self, step: Step, rows: Sequence[EventRow], describe_step: Callable[[int], Step]
    ) -> None:
        self._step = step
        self._rows = rows[: step.rows]
        self._describe_step = describe_step
        self._names = collect_device_names(step.devices)
        self._sends = {row.message: row for row in self._rows if row.kind in _ORIGIN_KINDS}
        self._fates = {row.message: row for row in self._rows if row.kind in _MESSAGE_KINDS}
        """The latest event of each message."""

    def retell(self, subject: Subject, why: Why) -> Why:
        """Return an answer as one sentence, and the few events behind it in order of time."""
        if why.problem:
            return why.without_code()
        if subject.kind == subjects.DEVICE and subject.device is not None:
            sentence, entries = self._retell_wait(subject.device)
        elif subject.kind in (subjects.MESSAGE, subjects.IGNORED):
            sentence, entries = self._retell_message(subject, why)
        else:
            sentence, entries = self._retell_value(subject, why)

        most_important = list(dict.fromkeys(entries))[:_MAX_ENTRIES]
        most_important.reverse()  # Within a step, a cause goes before its effect.
        steps = sorted(most_important, key=lambda entry: entry.step)
        return replace(why, sentence=sentence, steps=tuple(steps), lines=(), notes=())

    # -- the kinds of question; each lists its most important entry first

    def _retell_value(self, subject: Subject, why: Why) -> tuple[str, list[WhyStep]]:
        fact = why.fact.removesuffix(".")
        if not why.step:
            return fact, []
        number = min(why.step, self._step.number)
        events = [row for row in self._rows if row.step == number and row.device == subject.device]
        faults = [row for row in events if row.kind in ("crash", "restart")]
        causes = self._make_entries([*reversed(faults), *self._find_inputs(why)])
        event = next(filter(is_step_row, events), None)
        if event is None or faults:  # The headline of that step is about something else.
            return fact, causes
        change = WhyStep(fact, step=number, device=subject.device)
        return self._find_headline(event), [change, *causes]

    def _retell_message(self, subject: Subject, why: Why) -> tuple[str, list[WhyStep]]:
        serial = subject.path[0]
        if not isinstance(serial, int) or serial not in self._sends:  # a step without a message
            return to_plain_text(self._step.sentence), []
        send = self._sends[serial]
        if subject.kind == subjects.IGNORED:
            fate = self._fates[serial]
            entries = self._make_entries([fate, *self._find_inputs(why), send])
            return to_plain_text(self._describe_fate(fate)), entries
        if send.kind == "duplicate":
            return format_event_row(send, self._names), self._make_entries([send])

        causes = self._find_inputs(why)
        if not causes:  # It may follow from a request or a timeout.
            earlier = reversed(self._list_events(send.device, stop=send.row))
            trigger = next((row for row in earlier if row.kind != "send"), None)
            if trigger is not None and trigger.kind not in _MESSAGE_KINDS:
                causes = [trigger]
        headline = self._find_headline(send, cause=causes[0] if causes else None)
        return headline, self._make_entries([send, *causes])

    def _retell_wait(self, device: int) -> tuple[str, list[WhyStep]]:
        name = device_name(device, self._names)
        events = self._list_events(device)
        for row in reversed(events):
            if row.kind in ("restart", "resume", "leave"):
                break
            if row.kind in ("crash", "fail", "end", "pause", "enter"):
                return format_event_row(row, self._names), self._make_entries([row])

        if missing := self._find_missing_messages(device):
            missing.sort(key=lambda row: (row.kind in _FAULT_KINDS, row.row), reverse=True)
            reason = self._describe_fate(missing[0])
            clause = to_plain_text(as_clause(reason, self._names))
            return f"{capitalize_first(name)} waits; {clause}", self._make_entries(missing)

        last_event = next(filter(is_step_row, reversed(events)), None)
        if last_event is None:
            return f"No device has sent a message to {name}", []
        sentence = f"{self._find_headline(last_event)}; nothing has reached {name} since"
        return sentence, self._make_entries([last_event])

    # -- events

    def _list_events(self, device: int | None, stop: int | None = None) -> list[EventRow]:
        """Return what a device has done before the row `stop`. A loss is the network's doing."""
        return [row for row in self._rows[:stop] if row.device == device and row.kind != "lose"]

    def _find_inputs(self, why: Why) -> list[EventRow]:
        return [self._fates[serial] for serial in why.inputs if serial in self._fates]

    def _find_missing_messages(self, device: int) -> list[EventRow]:
        """Return the latest event of each message that holds up a device.

        If it has asked to enter or begun an operation, those are its unanswered requests, or the
        answers that have not arrived. Otherwise they are the newest messages to it that have not.
        """
        open_requests, all_requests = self._collect_requests()
        mail = [send for send in self._sends.values() if send.destination == device]
        missing = []
        for request in open_requests.get(device, []):
            fate = self._fates[request.message]
            answers = [
                self._fates[send.message]
                for send in mail
                if send.source == request.destination
                and send.row > fate.row
                and send.message not in all_requests
            ]
            if fate.kind != "receive" or not answers:
                missing.append(fate)
            elif answers[-1].kind != "receive":
                missing.append(answers[-1])
        newest_mail = (self._fates[send.message] for send in reversed(mail))
        return missing or list(takewhile(lambda row: row.kind != "receive", newest_mail))

    def _collect_requests(self) -> tuple[dict[int | None, list[EventRow]], set[int]]:
        """Return the sends of each device's open requests, and the numbers of all requests ever.

        A request is a message that a device sends right after it asks to enter or invokes.
        """
        asking_devices = set()
        all_requests = set()
        open_requests: dict[int | None, list[EventRow]] = {}
        for row in self._rows:
            if row.kind in ("ask", "invoke", "enter", "respond", "refuse", "restart"):
                open_requests[row.device] = []
            if row.kind in ("ask", "invoke"):
                asking_devices.add(row.device)
            elif row.kind == "send" and row.device in asking_devices:
                open_requests[row.device].append(row)
                all_requests.add(row.message)
            elif row.kind != "lose":
                asking_devices.discard(row.device)
        return open_requests, all_requests

    def _make_entries(self, events: Iterable[EventRow]) -> list[WhyStep]:
        return [
            WhyStep(
                format_event_row(event, self._names),
                step=event.step,
                device=event.device,
                message=event.message,
                is_fault=event.kind in _FAULT_KINDS,
            )
            for event in events
        ]

    # -- sentences

    def _describe_fate(self, fate: EventRow) -> Sentence:
        if fate.kind == "receive":
            return self._describe_event(fate, self._describe_step(fate.step))
        if fate.kind in ("send", "duplicate"):
            template = "{message} from {from} is still on its way to {to}"
            return build_event_sentence(fate, self._names, template)
        return build_event_sentence(fate, self._names)

    def _describe_event(self, event: EventRow, step: Step) -> Sentence:
        """Return the headline of an event's step, unless a fault or another device has taken it."""
        if step.is_key_moment and step.key_moment and step.key_moment.is_fault:
            return build_event_sentence(event, self._names)
        for row in self._rows[event.row + 1 : step.rows]:
            is_result = row.device == event.device and row.kind in _RESULT_KINDS
            if row.kind in OUTCOME_KINDS and not is_result:
                return build_event_sentence(event, self._names)
        return step.sentence

    def _find_headline(self, event: EventRow, cause: EventRow | None = None) -> str:
        """Return the key moment of the reaction that an event is part of, or else its headline.

        A reaction takes several steps: its `cause`, and then one for each message that it sends.
        """

        def is_same_reaction(row: EventRow) -> bool:
            # Sends of different classes may answer different messages of a batch.
            is_same_class = event.kind != "send" or row.type == event.type
            is_same_turn = (row.device, row.time) == (event.device, event.time)
            return row.kind == "send" and is_same_turn and is_same_class

        later = filter(is_step_row, self._rows[event.row + 1 :])
        reaction = [event, *takewhile(is_same_reaction, later)]
        if event.kind == "send":
            earlier = filter(is_step_row, reversed(self._rows[: event.row]))
            reaction += takewhile(is_same_reaction, earlier)
        if cause is not None:
            reaction.append(cause)

        # Describing the steps in order takes only one replay.
        numbers = sorted({row.step for row in reaction})
        steps = {number: self._describe_step(number) for number in numbers}
        for row in reaction:
            key_moment = steps[row.step].key_moment
            if (
                key_moment is not None
                and key_moment.step == row.step
                and key_moment.lecture_sentence
            ):
                return to_plain_text(key_moment.lecture_sentence)
        return to_plain_text(self._describe_event(event, steps[event.step]))

"""The properties of task 3: the server's memory stays bounded, and it forgets old answers.

Students choose their own attributes, so both properties search all of them, at any depth.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping
from types import ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Event, Property, about, peek, words
from emulators.api.students import Device, Medium
from lectures.lecture17_rpc.given import KEYS, SERVER, StoreServer
from lectures.lecture17_rpc.properties import SHORT_RESULT_WIDTH

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

SLACK_PER_CLIENT = 25
"""By so many values for each client, the server's memory may grow without counting as unbounded."""
CHARACTERS_PER_VALUE = 20
"""A string counts as one more value for every so many characters."""
_NO_VISIBLE_STATE = "no attribute of the server changes; keep its state in attributes"

_Memory = dict[str, list[Any]]
"""By the name of an attribute, all values that it contains."""


# -- measuring a server


def collect_memory(server: StoreServer) -> _Memory:
    """Return the values in each attribute of a server, including the student's class attributes.

    The strings that clients have stored are left out, since they are supposed to grow.
    """
    attributes: dict[str, Any] = {}
    # Start with the class attributes of the student's classes, which instance attributes override.
    for cls in reversed(type(server).__mro__):
        if cls not in StoreServer.__mro__:
            attributes.update(vars(cls))
    attributes.update(peek.variables_of(server))
    attributes["store"] = {key: value for key, value in server.store.items() if key not in KEYS}
    return {
        name: list(_flatten(value))
        for name, value in attributes.items()
        if not name.startswith("__")
    }


def _flatten(root: object) -> Iterator[Any]:
    """Yield every value that is reachable from `root`, so that the values can be counted.

    A scalar is yielded itself. A container or another object is represented by its class, and is
    visited only once, even if there are cycles.
    """
    pending = [root]
    seen_ids = set()
    while pending:
        value = pending.pop()
        if value is None or isinstance(value, (str, bytes, bytearray, int, float)):
            yield value
        elif id(value) not in seen_ids:
            seen_ids.add(id(value))
            yield type(value)
            pending.extend(_list_children(value))


def _list_children(value: Any) -> list[Any]:
    """Return the items or attributes of a value.

    Functions, modules, devices and the medium count as empty, since they are not the server's data.
    """
    if isinstance(value, Mapping):
        return [*value.keys(), *value.values()]
    if isinstance(value, (list, tuple, set, frozenset, deque)):
        return list(value)
    if callable(value) or isinstance(value, (Device, Medium, ModuleType)):
        return []
    return list(peek.attributes_of(value).values())


def _count_values(values: list[Any]) -> int:
    """Return the number of values, where a long string counts as several."""
    strings = [value for value in values if isinstance(value, (str, bytes, bytearray))]
    return len(values) + sum(len(string) // CHARACTERS_PER_VALUE for string in strings)


class _MemorySample(NamedTuple):
    """The server's memory at the event `response`, in which the `answer_count`-th call returned."""

    answer_count: int
    response: Event
    memory: _Memory

    def measure(self, attribute: str) -> int:
        """Return the number of values in an attribute, or 0 if the server lacked that attribute."""
        return _count_values(self.memory.get(attribute, []))

    def measure_total(self) -> int:
        """Return the number of values in all attributes."""
        return sum(self.measure(attribute) for attribute in self.memory)


# -- the properties


class BoundedMemory(Property):
    """Property that the server keeps hardly more after 2n answers than after n, a power of two."""

    name = "bounded_memory"
    sentence = "Apart from its store, the server's state does not grow with the number of requests."

    def __init__(self) -> None:
        super().__init__()
        self._clients: set[int] = set()
        self._answer_count = 0
        self._samples: list[_MemorySample] = []

    @property
    def _allowed_growth(self) -> int:
        """The number of values that the server may gain between two samples."""
        return SLACK_PER_CLIENT * max(1, len(self._clients))

    def on_invoke(self, event: Event) -> None:
        """Note that a device is a client."""
        self._clients.add(event.device)

    def on_respond(self, event: Event) -> None:
        """Sample the server's memory whenever the number of answers has doubled."""
        self._answer_count += 1
        is_power_of_two = self._answer_count.bit_count() == 1
        # With fewer answers, a leak of one value per answer would stay within the allowed growth.
        is_late_enough = self._answer_count > self._allowed_growth
        if is_power_of_two and is_late_enough and SERVER in self.device:
            memory = collect_memory(self.device[SERVER])
            self._samples.append(_MemorySample(self._answer_count, event, memory))

    def end(self, run: RunView) -> None:
        """Report a server whose memory has grown too much between the last two samples.

        The report names the attribute that has grown most.
        """
        if len(self._samples) < 2:
            return
        earlier, later = self._samples[-2:]
        growth = {name: later.measure(name) - earlier.measure(name) for name in later.memory}
        if sum(growth.values()) <= self._allowed_growth:
            return

        attribute = max(growth, key=lambda name: growth[name])
        old_size = earlier.measure(attribute)
        new_size = later.measure(attribute)
        self.violated(
            f"self.{attribute} of device {SERVER} grows with the number of requests\n"
            f"  it has {old_size:,} values after {earlier.answer_count} answers, "
            f"and {new_size:,} after {later.answer_count}",
            earlier.response,
            later.response,
            hint="rule 7: a request implies that its client has received all earlier results",
            notes=[f"{old_size:,} values", f"{new_size:,} values"],
            about=about.value(SERVER, attribute),
        )

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked.

        The check needs enough answers for two samples, and a server that keeps its state in
        attributes.
        """
        if len(self._samples) < 2:
            # The first sample is taken at the lowest power of two above the allowed growth.
            first_sample_at = 2 ** self._allowed_growth.bit_length()
            return f"this check needs {2 * first_sample_at} answers; see --set OPERATIONS"
        earlier, later = self._samples[-2:]
        return _NO_VISIBLE_STATE if earlier.memory == later.memory else ""

    def looked_at(self) -> str:
        """Return a summary of the last two samples, each as in "40 values after 64 answers"."""
        return ", ".join(
            f"{sample.measure_total()} values after {sample.answer_count} answers"
            for sample in self._samples[-2:]
        )


class AnswersForgotten(Property):
    """Property that the server ends up holding no answer that it could know has arrived.

    A reply is known to have arrived once the server receives a later request from the same client.
    A client must acknowledge its last reply before it terminates. Replies that consist of a single
    word are ignored, because the word may also be part of a request.
    """

    name = "answers_forgotten"
    sentence = "The server keeps no answer that is known to have arrived."
    vacuous = ("_responses_by_answer", "no answer had more than one word")
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self._single_words: set[str | None] = {None, ""}
        self._responses_by_answer: dict[str, Event] = {}  # only answers of several words
        self._undelivered_sends: dict[int, Event] = {}  # by serial number

        # Each of these is by client.
        self._last_responses: dict[int, Event] = {}
        self._last_sends: dict[int, Event] = {}  # only if that came after its last response
        self._latest_results: dict[int, list[Any]] = {}  # in the replies to its last call

        self._running_clients: set[int] = set()
        self._is_run_complete = False
        self._initial_memory: _Memory | None = None
        self._has_memory_changed = False

    def on_invoke(self, event: Event) -> None:
        """Start to follow a call. At the first call of the run, also record the server's memory.

        The call's argument is a single word that the server may keep as part of a request. So it
        must not be mistaken for a stored answer later.
        """
        is_first_call = not self._latest_results
        if is_first_call and SERVER in self.device:
            self._initial_memory = collect_memory(self.device[SERVER])
        self._running_clients.add(event.device)
        self._single_words.add(event.subject.argument)
        self._latest_results[event.device] = []

    def on_respond(self, event: Event) -> None:
        """Note the answer that a call returns, so that the server's memory can be searched for it.

        Also note whether that memory has changed at all. If it never does, the server keeps its
        state where this property cannot see it.
        """
        if not self._has_memory_changed and SERVER in self.device:
            self._has_memory_changed = collect_memory(self.device[SERVER]) != self._initial_memory
        self._last_responses[event.device] = event
        self._last_sends.pop(event.device, None)
        answer = event.subject
        if isinstance(answer, str) and answer not in self._single_words:
            self._responses_by_answer[answer] = event

    def on_send(self, event: Event) -> None:
        """Note a message that is on its way, and the result in a reply."""
        envelope = event.envelope
        self._undelivered_sends[envelope.serial] = event
        self._last_sends[event.device] = event
        if envelope.is_a("Reply") and envelope.destination in self._latest_results:
            self._latest_results[envelope.destination].append(envelope.field("result"))

    def on_receive(self, event: Event) -> None:
        """Note that a message has arrived."""
        self._undelivered_sends.pop(event.envelope.serial, None)

    def on_end(self, event: Event) -> None:
        """Note that a client has terminated."""
        self._running_clients.discard(event.device)

    def end(self, run: RunView) -> None:
        """Report an attribute of the server that holds an answer that it should have forgotten.

        The server may keep a string that is still a value in its store, and an answer whose
        acknowledgment has not arrived. Nothing is checked unless all clients have terminated.
        """
        self._is_run_complete = not self._running_clients and SERVER in self.device
        if not self._is_run_complete:
            return
        server = self.device[SERVER]
        allowed_answers = list(server.store.values()) + self._list_unacknowledged_answers()
        for attribute, values in collect_memory(server).items():
            for value in values:
                is_answer = isinstance(value, str) and value in self._responses_by_answer
                if is_answer and value not in allowed_answers:
                    self._report_kept_answer(attribute, self._responses_by_answer[value])

    def _list_unacknowledged_answers(self) -> list[Any]:
        """Return the answers that the server may keep because no acknowledgment has arrived.

        If a client sent a message after its last call, and that message was not delivered, the
        results of that call are included. One call can have several results, because a get may be
        executed again for each duplicate.
        """
        answers = []
        for client, response in self._last_responses.items():
            has_undelivered_message = any(
                send.device == client and send.time >= response.time
                for send in self._undelivered_sends.values()
            )
            if has_undelivered_message:
                answers.append(response.subject)
                answers.extend(self._latest_results[client])
        return answers

    def _report_kept_answer(self, attribute: str, response: Event) -> None:
        """Report that an attribute still holds the answer that a call returned in `response`.

        The hint and the suspects depend on how the server could have known that the answer arrived:
        from a later request, from an acknowledgment, or not at all because the client sent nothing.
        """
        client = response.device
        kept_value = about.value(SERVER, attribute)
        if response is not self._last_responses[client]:
            hint = "a client's next request implies that the previous answer has arrived"
            subjects = [kept_value]
        elif acknowledgment := self._last_sends.get(client):
            hint = ""
            subjects = [about.ignored(acknowledgment), kept_value]
        else:
            hint = "the client sent nothing after its last answer"
            subjects = [about.call(client, "close"), kept_value]
        answer = words.format_value(response.subject, SHORT_RESULT_WIDTH)
        self.violated(
            f"self.{attribute} of device {SERVER} still holds the answer {answer}\n"
            f"  device {client} has received it and has terminated\n"
            "  rule 7: the server forgets the answers that have arrived",
            response,
            hint=hint,
            notes=["has arrived"],
            about=subjects,
        )

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if not self._is_run_complete:
            return "a client has not terminated, or the server has crashed"
        if not self._has_memory_changed:
            return _NO_VISIBLE_STATE
        return super().not_judged()

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 with more than one word"."""
        return f"{len(self._responses_by_answer):,} with more than one word"

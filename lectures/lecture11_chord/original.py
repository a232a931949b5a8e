"""What is special about files that rest on the original course or on an earlier release.

The client of the original course only stores data: it asks for nothing, and nobody tells it that
device 1 has joined. Its nodes save the data without the guids.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates, Event, about, attribute, index_of, peek
from lectures.lecture11_chord import properties as ours
from lectures.lecture11_chord.properties import Ended, Node, pairs_in
from lectures.lecture11_chord.rules import RoutingRule as GivenRule

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.suites import Answer, GradedRun, Submission

_USUAL = 10
"""The number of devices in the text of the original course."""


def saved(device: Any) -> list[tuple[Any, Any]]:
    """Return the pairs (guid, data) of a node, which may have them in a dictionary of its own."""
    found = pairs_in(attribute(device, "saved_data"))
    if found or attribute(device, "routing_data") is None:
        return found
    tables = (
        pairs_in(value) for value in peek.variables_of(device).values() if isinstance(value, dict)
    )
    fitting = (pairs for pairs in tables if {(type(a), type(b)) for a, b in pairs} == {(int, str)})
    return next(fitting, [])


def saved_guids(device: Any, ended: Ended) -> list[Any]:
    """Return the guids of the data that a device stores.

    Where it stores data without them, another list or dictionary may have the same data with its
    guids; else it is that of the PUTs that have ended here.
    """
    guids = [guid for guid, _ in saved(device)]
    if any(guid is not None for guid in guids):
        return guids
    texts = sorted(map(repr, attribute(device, "saved_data") or ()))
    for pairs in map(pairs_in, peek.variables_of(device).values()):
        if pairs and sorted(repr(data) for _, data in pairs) == texts:
            return [guid for guid, _ in pairs]
    return ended.get(index_of(device), [])[: len(guids)]


class KeysAtOwners(ours.KeysAtOwners):
    """Property that all data is at its owner, where nodes may save it without its guids."""

    def guids_at(self, device: Any) -> list[Any]:
        """Return the guids of the data that a device stores, or must have stored."""
        return saved_guids(device, self.ended)

    def end(self, run: RunView) -> None:
        """Report also a node that keeps what it has passed on."""
        amounts = {index_of(device): len(saved(device)) for device in run.devices}
        for node in () if any(amounts.values()) else ours.members(run):
            ours.saved(node)  # is there a saved_data at all?
        super().end(run)
        if self._idle or sum(amounts.values()) <= sum(self.put.values()):
            return
        for node, amount in amounts.items():
            if amount > (ended := len(self.ended.get(node, ()))):
                self.violated(
                    f"device {node} has saved {amount} pieces of data, "
                    f"and {ended} PUTs have ended there",
                    hint="a node that forwards a PUT must not keep its data",
                    about=about.value(node, "saved_data"),
                )


class RightRing(ours.RightRing):
    """Property of a right ring, where only the id of a predecessor counts."""

    def is_prev(self, prev: Any, right: Node) -> bool:
        """Return whether the id is right: in the first editions, the index of a prev is not."""
        return isinstance(prev, (list, tuple)) and tuple(prev[1:]) == right[1:]


class DataFound(ours.DataFound):
    """Property that a client gets its data, if the nodes answer a GET at all."""

    is_answered = False

    def on_receive(self, event: Event) -> None:
        """Note a response."""
        super().on_receive(event)
        self.is_answered |= event.envelope.is_a("GetRspMessage")

    def end(self, run: RunView) -> None:
        """Report requests without a correct response, if there are responses."""
        if self.is_answered:
            super().end(run)
        else:
            self._idle = "the original course does not require GET"


class RoutingRule(GivenRule):
    """Property that judges no hop: the original course does not say which finger to take."""

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.is_given = False

    def not_judged(self) -> str:
        """Return why no hop was judged."""
        return "the original course does not say which finger a node takes"


def device_1_joins(run: GradedRun) -> Answer:
    """Device 1 has a place in the ring."""
    from emulators.api.suites import NotYetImplemented

    if attribute(run.devices[1], "routing_data") is not None:
        return None
    if not any(event.device == 1 and message.destination for event, message in run.messages()):
        raise NotYetImplemented("device 1 asks nobody for its place")
    return run.wrong(
        "device 1 has no routing data at the end",
        about=[*ours.about_join(run), about.value(1, "routing_data")],
    )


def fitted(submission: Submission, alone: Mapping[str, Any], **options: Any) -> dict[str, Any]:
    """Return the options of runs that suit the client; in those of `alone`, device 1 is down."""
    from emulators.api.suites import NotPassed

    def of_client(**brief: Any) -> list[Any] | None:
        runs = submission.runs(devices=(_USUAL,), seeds=1, **brief, **alone)
        try:
            sent = next(iter(runs)).trace.of("send")
        except NotPassed:  # the case says so, if it is about that
            return None
        return [event.envelope for event in sent if event.device == 0]

    if submission.needs_devices(_USUAL, few=4):
        options["devices"] = [max(_USUAL, size) for size in options["devices"]]
    at_once = of_client(types=("sync",), max_rounds=1) or ()
    if {sent.destination for sent in at_once if not sent.is_a("PutMessage")} >= {*range(2, _USUAL)}:
        options["types"] = ("async",)  # the client ends the run too soon to let rounds pass
    ever = of_client(types=("async",), max_time=60)
    if ever is not None and not any(sent.is_a("PutMessage") for sent in ever):
        options.pop("network", None)  # the client waits until device 1 has joined
    return options


EARLIER = EarlierTemplates(
    left_open={
        "ChordNode.is_request_for_me": "dfd0ce83",
        "ChordNode.next_hop": "9b5f8695",
    },
    editable=("ChordClient",),
    sentences={
        "the_client_finds_all_data": (
            "Every PUT gets near its owner and is saved (the original course does not require GET)."
        ),
        "device_1_joins": "JOIN: device 1 gets a place in the ring.",
    },
    properties=lambda: [kind.sized() for kind in (KeysAtOwners, RightRing, DataFound, RoutingRule)],
)

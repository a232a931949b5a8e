"""How lecture 11 grades files that are based on the original course.

The client of the original course only stores data. It looks nothing up, and nobody tells it that
device 1 has joined. The nodes store the data without its guids.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates, Event, about, attribute, index_of, peek
from lectures.lecture11_chord import properties, request_properties, rules
from lectures.lecture11_chord.blame import blame_join
from lectures.lecture11_chord.ring import (
    CLIENT,
    DEFAULT_BITS,
    NEWCOMER,
    Node,
    has_chord_id,
    list_members,
)
from lectures.lecture11_chord.saved_data import Item, RestingPuts, list_saved_items, parse_items

if TYPE_CHECKING:
    from emulators.api.lectures import PropertyFactory, RunView
    from emulators.api.suites import Answer, GradedRun, Submission

_USUAL_DEVICES = 10
"""The number of devices in the text of the original course."""


def find_saved_items(device: Any) -> list[Item]:
    """Return the (guid, data) pairs that a device stores.

    If a node's `saved_data` is empty or missing, the student may have used another attribute. The
    first dictionary from integers to strings among its attributes is then used instead.
    """
    items = parse_items(attribute(device, "saved_data"))
    if items or attribute(device, "routing_data") is None:
        return items
    for value in peek.variables_of(device).values():
        if isinstance(value, dict):
            items = parse_items(value)
            if items and all(type(guid) is int and type(data) is str for guid, data in items):
                return items
    return []


def infer_saved_guids(device: Any, ended: RestingPuts) -> list[Any]:
    """Return the guids of the data that a device stores, even if it stores the data without them.

    If `saved_data` has no guids, another attribute of the device may pair the same data with guids.
    Failing that, the device is assumed to have stored the PUTs that it received and did not pass
    on. `ended` has the guids of those PUTs, by device.
    """
    guids = [guid for guid, _ in find_saved_items(device)]
    if any(guid is not None for guid in guids):
        return guids
    saved_texts = sorted(repr(data) for data in attribute(device, "saved_data") or ())
    for value in peek.variables_of(device).values():
        items = parse_items(value)
        if items and sorted(repr(data) for _, data in items) == saved_texts:
            return [guid for guid, _ in items]
    resting_guids = ended.get(index_of(device), [])
    return resting_guids[: len(guids)]


class KeysAtOwners(properties.KeysAtOwners):
    """Property that all data is at its owner, where nodes may save it without its guids."""

    def list_guids(self, device: Any) -> list[Any]:
        """Return the guids of the data that a device stores, or must have stored."""
        return infer_saved_guids(device, self.resting_puts)

    def end(self, run: RunView) -> None:
        """Report misplaced data, and also a node that keeps data which it has passed on."""
        item_counts = {index_of(device): len(find_saved_items(device)) for device in run.devices}
        if not any(item_counts.values()):
            for node in list_members(run):
                list_saved_items(node)  # This raises `Missing` if there is no `saved_data` at all.
        super().end(run)

        # The guids may only have been inferred, which hides extra copies. So compare the counts
        # too.
        has_extra_copies = sum(item_counts.values()) > sum(self.put_counts.values())
        if self._unchecked_reason or not has_extra_copies:
            return
        for index, item_count in item_counts.items():
            put_count = len(self.resting_puts.get(index, ()))
            if item_count > put_count:
                self.violated(
                    f"device {index} has saved {item_count} pieces of data, "
                    f"and {put_count} PUTs have ended there",
                    hint="a node that forwards a PUT must not keep its data",
                    about=about.value(index, "saved_data"),
                )


class RightRing(properties.RightRing):
    """Property of a right ring, where only the id of a predecessor counts."""

    def is_prev(self, prev: Any, right: Node) -> bool:
        """Return whether `prev` has the id of `right`, the true predecessor.

        The index is ignored, because the first editions of the template get it wrong.
        """
        return has_chord_id(prev, right.chord_id)


class DataFound(request_properties.DataFound):
    """Property that a client gets its data, if the nodes answer a GET at all."""

    has_seen_answer = False

    def on_receive(self, event: Event) -> None:
        """Also record whether any GET has been answered."""
        super().on_receive(event)
        if event.envelope.is_a("GetRspMessage"):
            self.has_seen_answer = True

    def end(self, run: RunView) -> None:
        """Report a GET without the right answer, provided that the program answers any."""
        if self.has_seen_answer:
            super().end(run)
        else:
            self._unchecked_reason = "the original course does not require GET"


class RoutingRule(rules.RoutingRule):
    """Property that judges no hop: the original course does not say which finger to take."""

    def __init__(self, bits: int = DEFAULT_BITS, client: int = CLIENT) -> None:
        super().__init__(bits, client)
        self.is_checking = False

    def not_judged(self) -> str:
        """Return why no hop was checked."""
        return "the original course does not say which finger a node takes"


def _build_property_factories() -> list[PropertyFactory]:
    return [cls.build_factory() for cls in (KeysAtOwners, RightRing, DataFound, RoutingRule)]


# -- for the suite


def device_1_joins(run: GradedRun) -> Answer:
    """Device 1 has a place in the ring."""
    from emulators.api.suites import NotYetImplemented

    if attribute(run.devices[NEWCOMER], "routing_data") is not None:
        return None
    has_contacted_ring = any(
        event.device == NEWCOMER and message.destination not in (CLIENT, None)
        for event, message in run.messages()
    )
    if not has_contacted_ring:
        raise NotYetImplemented("device 1 asks nobody for its place")
    return run.wrong(
        "device 1 has no routing data at the end",
        about=[*blame_join(run), about.value(NEWCOMER, "routing_data")],
    )


def adapt_to_client(
    submission: Submission, alone: Mapping[str, Any], **options: Any
) -> dict[str, Any]:
    """Return the `options` for `Submission.runs`, adapted to the quirks of the student's client.

    Trial runs detect the quirks. `alone` has the options for those trial runs, and must include a
    scenario in which device 1 never joins.
    """
    if submission.needs_devices(_USUAL_DEVICES, few=4):
        options["devices"] = [max(_USUAL_DEVICES, size) for size in options["devices"]]
    if _quits_in_first_round(submission, alone):
        options["types"] = ("async",)
    if _waits_for_join(submission, alone):
        options.pop("network", None)  # The scenario would keep device 1 from joining.
    return options


def _quits_in_first_round(submission: Submission, options: Mapping[str, Any]) -> bool:
    """Return whether the client stops all nodes in the first round, before they can route.

    Any message other than a PUT is taken to be an order to quit.
    """
    messages = _list_client_messages(submission, types=("sync",), max_rounds=1, **options)
    if messages is None:
        return False
    receivers = {message.destination for message in messages if not message.is_a("PutMessage")}
    return receivers.issuperset(range(NEWCOMER + 1, _USUAL_DEVICES))


def _waits_for_join(submission: Submission, options: Mapping[str, Any]) -> bool:
    """Return whether the client stores nothing in a run whose `options` keep device 1 down."""
    messages = _list_client_messages(submission, types=("async",), max_time=60, **options)
    return messages is not None and not any(message.is_a("PutMessage") for message in messages)


def _list_client_messages(submission: Submission, **options: Any) -> list[Any] | None:
    """Return the envelopes that the client sends in one trial run, or None if that run fails."""
    from emulators.api.suites import NotPassed

    runs = submission.runs(devices=(_USUAL_DEVICES,), seeds=1, **options)
    try:
        run = runs.first_run()
    except NotPassed:  # The case's own runs will report this if it matters to them.
        return None
    return [event.envelope for event in run.trace.of("send") if event.device == CLIENT]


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
        "a_put_works_for_every_address": (
            "In further rings, too, a PUT is saved by its owner after few hops."
        ),
        "a_get_works_at_any_time": "In a further ring, too, every PUT soon gets near its owner.",
        "device_1_joins": "JOIN: device 1 finds its place in the ring through messages.",
    },
    properties=_build_property_factories,
)

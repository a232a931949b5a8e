"""Finds the likely cause of a lost request or a failed JOIN.

Each function returns subjects for the `about` of a violation: the messages, calls and values that
the report traces back to the student's code. They never affect the verdict.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, Missing, about, index_of
from lectures.lecture11_chord.ring import (
    CLIENT,
    NEWCOMER,
    Node,
    as_tuple,
    find_neighbors,
    find_owner,
    has_chord_id,
    list_members,
    read_ring,
    read_routing_field,
)
from lectures.lecture11_chord.saved_data import list_saved_items

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.suites import GradedRun

_UNRELATED_TO_JOIN = ("PutMessage", "GetReqMessage", "GetRspMessage", "QuitMessage")


def blame_route(ring: list[Node], right: Node, hops: Sequence[Event]) -> list[about.Subject]:
    """Return the subjects that show where a request went astray on the way to its owner.

    `right` is the owner of the request's guid, and `hops` has an event for each message of the
    request. The first hop that gets no closer to the owner is blamed. If all hops make progress,
    the device at which the request has stopped is blamed.
    """
    if not hops:
        return []
    owner, _ = right
    owner_position = ring.index(right)
    steps_to_owner = {
        device: (owner_position - position) % len(ring) for position, (device, _) in enumerate(ring)
    }
    for hop in hops:
        sender = hop.envelope.sender
        if sender == owner:
            return [blame_ownership_test(sender, hop), about.message(hop)]
        if sender not in steps_to_owner:  # The client may send a request to any node.
            continue
        has_reached_node = hop.kind == "receive" and hop.device in steps_to_owner
        if not has_reached_node or steps_to_owner[hop.device] >= steps_to_owner[sender]:
            return [about.message(hop, "destination")]

    last_hop = hops[-1]
    if last_hop.device == owner:
        return [about.ignored(last_hop), about.value(owner, "saved_data")]
    return [about.ignored(last_hop), blame_ownership_test(last_hop.device, last_hop)]


def blame_ownership_test(device: int, hop: Event) -> about.Subject:
    """Return a subject for the call in which a device decides whether it owns a request's guid."""
    return about.call(device, "is_request_for_me", hop.envelope.field("guid"))


def blame_broken_link(
    run: RunView | GradedRun, announcements: Sequence[Event] = ()
) -> list[about.Subject]:
    """Return the subjects for the first wrong chord id, `prev` or successor in the ring.

    The list is empty if the ring is intact. `announcements` are the receipts of `StabilizeMessage`.
    If they have missed a node whose successor is wrong, the last one is blamed first.
    """
    ring = read_ring(run)
    devices = {index_of(device): device for device in list_members(run)}
    for node in sorted(ring):  # By index, so that the node that has joined comes first.
        device = devices[node.device]
        predecessor, successor = find_neighbors(ring, node)
        fingers = read_routing_field(device, "finger_table") or ()
        # The ring is sorted by id, so a duplicate id would be that of a neighbor.
        if node.chord_id in (predecessor.chord_id, successor.chord_id):
            return [about.value(node.device, "routing_data", "chord_id")]
        if not has_chord_id(read_routing_field(device, "prev"), predecessor.chord_id):
            return [about.value(node.device, "routing_data", "prev")]
        first_finger = next(iter(fingers), None)
        if as_tuple(first_finger) != successor:
            finger = about.value(node.device, "routing_data", "finger_table", 0)
            if announcements and all(event.device != node.device for event in announcements):
                return [about.message(announcements[-1], "destination"), finger]
            return [finger, about.missing(None, "StabilizeMessage")]
    return []


def blame_join(run: GradedRun) -> list[about.Subject]:
    """Return the subjects that show why a JOIN has stalled.

    These are the last message of the JOIN, and the first broken link in the ring, if any.
    """
    join_events = [
        event
        for event in run.trace.of("receive", "undeliverable")
        if not event.envelope.is_a(*_UNRELATED_TO_JOIN)
    ]
    subjects = []
    if join_events:
        last_event = join_events[-1]
        if last_event.kind == "receive":
            subjects.append(about.ignored(last_event))
        else:
            subjects.append(about.message(last_event, "destination"))

    try:
        link_subjects = blame_broken_link(run)
    except Missing, TypeError:  # The routing data has a form that we cannot read.
        return subjects
    if link_subjects:
        # The node with the broken link may have ignored a notification about the new node.
        wrong_value = link_subjects[0]
        subjects.extend(
            about.ignored(event)
            for event in join_events
            if event.envelope.is_a("NotifyMessage") and event.device == wrong_value.device
        )
        subjects.append(wrong_value)
    return subjects


def blame_get(
    run: RunView | GradedRun,
    guid: int,
    hops: Sequence[Event],
    answer: Event | None,
    bits: int,
    client: int = CLIENT,
    announcements: Sequence[Event] = (),
) -> list[about.Subject]:
    """Return the subjects that show why a GET has not returned its data.

    `hops` are the arrivals of the request, and `answer` is the send of the last response, if any.
    `announcements` are as for `blame_broken_link`.

    The possible causes are tried in this order: a broken ring, no answer, an answer to or from the
    wrong device, wrong data in the answer, and data that the owner does not store.
    """
    try:
        ring = read_ring(run)
        holders = _list_holders(run, guid)
        owner = find_owner(ring, guid, bits)
        link_subjects = blame_broken_link(run, announcements)
    except Missing, TypeError, ValueError:  # The nodes' state has a form that we cannot read.
        return [about.ignored(hops[-1])] if hops else []

    route_subjects = blame_route(ring, owner, hops)
    if link_subjects:
        return link_subjects + route_subjects[:1]
    if answer is None:
        return route_subjects
    if answer.envelope.destination != client:
        return [about.message(answer, "destination")]
    if answer.device != owner.device:
        return [about.message(answer), *route_subjects]
    if owner.device in holders:
        return [about.message(answer, "data")]
    culprit = _find_storage_culprit(ring, owner, holders)
    return [about.value(culprit, "saved_data"), about.message(answer, "data")]


def _list_holders(run: RunView | GradedRun, guid: int) -> list[int]:
    """Return the indices of the devices that store data under a guid."""
    holders = []
    for device in run.devices:
        saved_guids = [saved_guid for saved_guid, _ in list_saved_items(device)]
        if guid in saved_guids:
            holders.append(index_of(device))
    return holders


def _find_storage_culprit(ring: list[Node], owner: Node, holders: list[int]) -> int:
    """Return the device that is most likely at fault if an item's `owner` does not store it.

    `holders` are the devices that store the item instead.
    """
    if holders:
        return holders[0]
    if owner.device == NEWCOMER:  # Its successor should have handed the item over.
        _, successor = find_neighbors(ring, owner)
        return successor.device
    return owner.device

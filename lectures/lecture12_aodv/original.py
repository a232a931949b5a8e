"""What is special about files that rest on the original course or on an earlier release.

Its text has 10 devices. A device sends its data to itself first, not all may have data, and who
ends the run tells everybody. Students were also asked to take a device offline, in the same class;
some let it come back. What is for this device or has passed it need not arrive, and the run need
not end.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import EarlierTemplates

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Event, RunView
    from emulators.api.suites import Answer, GradedRun, Submission
    from lectures.lecture12_aodv.hops import Hop


def _properties() -> Sequence[Declared]:
    from lectures.lecture02_routing.forwarding import Delivery, NoLoops
    from lectures.lecture02_routing.network import read_network
    from lectures.lecture02_routing.properties import NeighborsOnly

    class NeighborsOnlyUntilTheEnd(NeighborsOnly):
        """Property that all but a QuitMessage goes to neighbors, as far as they are still known."""

        sentence = "Every message except a QuitMessage goes to a neighbor."
        _alone: Collection[int] = ()

        def on_send(self, event: Event) -> None:
            """Note which link a message uses."""
            if not event.envelope.is_a("QuitMessage"):
                super().on_send(event)

        def end(self, run: RunView) -> None:
            """Report messages between devices that have neighbors, but not each other."""
            alone = {index for index, near in read_network(run).items() if not near}
            self._first_sends = {
                link: at for link, at in self._first_sends.items() if alone.isdisjoint(link)
            }
            self._alone, self.used_links = alone, set(self._first_sends)
            super().end(run)

        def exempt(self) -> dict[int, str]:
            """Return the devices that were taken out of the network."""
            return dict.fromkeys(self._alone, "it has no neighbors left")

    return NeighborsOnlyUntilTheEnd, Delivery, NoLoops


EARLIER = EarlierTemplates(
    left_open={
        "AodvNode.handle_ingoing": "fb0e3e4b",
    },
    sentences={
        "no_route_leads_in_a_circle": "With slow messages, no data travels in a loop.",
        "all_data_arrives": "All data that is sent arrives, unless a device goes offline.",
        "every_device_sends_to_its_neighbors_only": (
            "No message but a QuitMessage goes to a device that is out of range."
        ),
    },
    properties=_properties,
)

REQUEST, REPLY, DATA = MESSAGES = ("AodvRreqMessage", "AodvRrepMessage", "DataMessage")


def sizes(submission: Submission, usual: Collection[int]) -> Collection[int]:
    """Return the sizes of networks for a file, which may name one of 10 devices."""
    return {max(10, size) for size in usual} if submission.needs_devices(10, few=2) else usual


def offline(run: GradedRun, deaf_to: Collection[str] = MESSAGES) -> set[int]:
    """Return and exempt the devices that are seen to be offline: alone, or one of few idle ones.

    One that comes back was idle for a while. Where many are idle, that is the program's mistake.
    """
    from lectures.lecture12_aodv.hops import neighbors, returned

    near = [neighbors(run, device) for device in range(run.config.devices)]
    known = set().union(*near)
    alone = {device for device, there in enumerate(near) if not there or device not in known}
    ended, idle = returned(run), _silent(run, deaf_to) | _left_out(run)
    if len(ended | idle) > max(1, run.config.devices // 5):
        ended, idle = set(), set()
    reasons = {"it is cut off": alone, "it ends early": ended, "it does not answer": idle}
    for reason, gone in reasons.items():
        for device in gone:
            run.exempt(device, f"offline: {reason}")
    return alone | ended | idle


def _left_out(run: GradedRun) -> set[int]:
    """Return the neighbors that a device leaves out when it sends a request to others."""
    from lectures.lecture12_aodv.hops import hops, neighbors

    links = defaultdict(set)
    for hop in hops(run, "send", REQUEST):
        links[hop.first, hop.last].add((hop.device, hop.event.envelope.destination))
    return {
        other
        for (first, last), used in links.items()
        for here in {here for here, _ in used if (here, last) not in used}
        for other in neighbors(run, here) - {first}
        if not {(here, other), (other, here)} & used
    }


def _silent(run: GradedRun, deaf_to: Collection[str]) -> set[int]:
    """Return the devices that do not answer or send on what they have to, at least for a while."""
    from emulators.api.lectures import attribute
    from lectures.lecture12_aodv.hops import hops, neighbors

    done, found = {*_deeds(run)}, set()
    for kind in deaf_to:
        for hop in hops(run, "receive", kind):
            here, first, last = hop.device, hop.first, hop.last
            answers: list[tuple[object, ...]]
            if kind == REQUEST:
                others = neighbors(run, here) - {hop.event.envelope.sender, first}
                has_work = here != first and (here == last or bool(others))
                answers = [(REQUEST, last, first), (REPLY, last, first)]
            elif kind == REPLY:
                has_work = here != last
                answers = [(DATA, last) if here == first else (REPLY, last, first)]
            else:
                saved = attribute(run.devices[here], "saved_data") or ()
                has_work = here != last or _text(hop.event) not in map(repr, saved)
                answers = [(DATA, last, _text(hop.event)), (REQUEST, last, here)]
            if has_work and not any((here, *answer) in done for answer in answers):
                found.add(here)
    return found


def _deeds(run: GradedRun) -> Iterator[tuple[object, ...]]:
    """Return what was sent, as device, kind, last device, and whom or what it is about."""
    from lectures.lecture12_aodv.hops import hops

    for kind in MESSAGES:
        for hop in hops(run, "send", kind):
            if hop.event.envelope.destination != hop.device:
                yield hop.device, kind, hop.last
                yield hop.device, kind, hop.last, _text(hop.event) if kind == DATA else hop.first


def _text(event: Event) -> str:
    return repr(event.envelope.required("data"))


def unexcused(run: GradedRun, missing: list[Hop], deaf_to: Collection[str] = MESSAGES) -> list[Hop]:
    """Return all that is missing, and for which no device that is offline is the reason."""
    from lectures.lecture02_routing.network import compute_distances
    from lectures.lecture12_aodv.hops import hops, neighbors

    gone = offline(run, deaf_to) if missing else set()
    if not gone:
        return missing
    sent = [*hops(run, "send", REPLY), *hops(run, "send", DATA)]
    passed = {hop.last for hop in sent if hop.event.envelope.destination in gone}
    links = {index: neighbors(run, index) - gone for index in range(run.config.devices)}
    return [
        hop
        for hop in missing
        if hop.last not in passed
        and hop.first not in gone
        and hop.last in compute_distances(links, hop.first)
    ]


def _pieces(run: GradedRun) -> list[Hop]:
    """Return the latest event of each piece of data.

    Several devices may send the same text: a device passes on the one that it has got first.
    """
    from lectures.lecture12_aodv.hops import Hop

    latest: dict[tuple[int, Any, str], Event] = {}
    held: dict[object, list[int]] = defaultdict(list)
    on_links: dict[int, int] = {}
    for event in run.trace.of("send", "receive"):
        if event.envelope.is_a(DATA) and event.device is not None:
            name = event.envelope.required("last"), _text(event)
            here, number = held[event.device, name], event.envelope.serial
            if event.kind == "send":
                on_links[number] = here.pop(0) if here else event.device
            else:
                here.append(on_links[number])
            latest[on_links[number], name[0], name[1]] = event
    return [Hop(event, first, last) for (first, last, _), event in latest.items()]


def all_data_arrives(run: GradedRun) -> Answer:
    """All data that is sent arrives at the device that it is for."""
    from lectures.lecture12_aodv.hops import about_search, hops, requests
    from lectures.lecture12_aodv.properties import about_data

    heard = hops(run, "receive", DATA)
    texts = {(hop.last, _text(hop.event)) for hop in heard if hop.device == hop.last}
    if len(texts) >= run.config.devices:
        return None
    pieces = _pieces(run)
    late = [hop for hop in pieces if hop.event.kind != "receive" or hop.device != hop.last]
    missing = unexcused(run, late)
    for hop in missing:
        if hop.event.kind == "receive":
            reason = (
                f"a message for device {hop.last} never arrives: "
                f"it came as far as device {hop.device}"
            )
            return run.wrong(reason, hop.event, at_end=True, about=about_data(hop.event, hop.last))
    left = {(hop.device, hop.last) for hop in hops(run, "send", DATA)}
    firsts = {hop.first for hop in pieces}
    asked = (hop for hop in requests(run) if hop.first not in firsts)
    for hop in unexcused(run, [hop for hop in asked if (hop.first, hop.last) not in left]):
        reason = f"device {hop.first} asks for a route but never sends its data"
        return run.wrong(reason, hop.event, at_end=True, about=about_search(run, hop))
    if missing:
        reason = f"{len(late)} of {len(pieces)} pieces of data do not arrive"
        event, _, last = missing[0]
        return run.wrong(reason, event, at_end=True, about=about_data(event, last))
    if all(hop.first == hop.last for hop in pieces if hop not in late):
        return run.nothing_to_judge("no data had a route to another device")
    return None


def need_not_end(run: GradedRun, left: set[int]) -> bool:
    """Return whether a device that is offline is the reason why some have not ended."""
    from emulators.api.lectures import required

    saved = sum(len(required(device, "saved_data") or ()) for device in run.devices)
    if saved < run.config.devices and offline(run):
        return True
    told = {event.device for event, _ in run.messages("receive", of="QuitMessage")}
    if len(left) == 1 and left <= told:
        run.exempt(min(left), "offline: it does not answer the QuitMessage")
        return True
    return False


def field_names(run: GradedRun, events: Sequence[Event], kind: str) -> dict[str, str]:
    """Return which fields of requests or replies stand for `first` and `last`, by their values.

    In a request they hold a device and whom its data is for; in a reply, the same as in a request.
    """
    from lectures.lecture12_aodv.hops import hops

    if kind == REQUEST:
        pairs = {(hop.device, hop.last) for hop in hops(run, "send", DATA)}
        pairs |= {(hop.device, hop.last) for hop in hops(run, "receive", DATA)}
    else:
        pairs = {(hop.first, hop.last) for hop in hops(run, "send", REQUEST)}
    sent = [event.envelope.fields for event in events]
    names = [name for name in _numbers(sent) if name not in ("_source", "_destination")]
    for first in names:
        for last in names:
            if first != last and all((fields[first], fields[last]) in pairs for fields in sent):
                return {"first": first, "last": last}
    return {}


def _numbers(messages: Iterable[dict[str, Any]]) -> list[str]:
    """Return the fields that hold a whole number in all messages."""
    first, *others = messages
    return [
        name
        for name in first
        if all(isinstance(fields.get(name), int) for fields in (first, *others))
    ]

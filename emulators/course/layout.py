"""Layout of a network's picture: roles, places and channels of devices, as a lecture declares."""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Callable, Iterable, Mapping, Sequence, Sized
from statistics import fmean
from typing import TYPE_CHECKING, TypeVar

from emulators.base.errors import describe
from emulators.base.usage_error import warn
from emulators.course.course_errors import describe_course_error
from emulators.course.declaration import Picture, Score
from emulators.inspection.attributes import variables_of
from emulators.properties.property_verdict import BAD, GOOD, OPEN
from emulators.scenarios.topology import circle

if TYPE_CHECKING:
    from emulators.Device import Device

Positions = tuple[tuple[float, float], ...]
"""Where devices stand in a unit square."""
MAX_DETAILED_DEVICES = 64
"""With more devices than this the picture shows no roles and no partners."""
_LEAST_TURN = 1 / 14
"""The share of a ring that lies between two devices at least."""
_Answer = TypeVar("_Answer")


class LectureLayout:
    """Layout by a lecture's picture. A function of it that fails is left out, with a warning."""

    def __init__(self, picture: Picture) -> None:
        self.picture = picture
        self._warned: set[str] = set()

    def roles(self, devices: Sequence[Device]) -> dict[int, str]:
        """Return the role of each device, such as master or client, if their classes differ."""
        names = [type(device).__name__ for device in devices]
        if len(set(names)) < 2 or len(names) > MAX_DETAILED_DEVICES:
            return {}
        words = [re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z0-9]+", name) for name in names]
        while all(len(name) > 1 and name[0] == words[0][0] for name in words):
            words = [name[1:] for name in words]
        addresses = self._addresses(devices)
        by_address = {names[index] for index in addresses}
        return {  # the index of a node that has no address yet would be taken for one
            index: " ".join([*name, str(addresses.get(index, ""))]).lower().strip()
            for index, name in enumerate(words)
            if index in addresses or names[index] not in by_address
        }

    def partners(self, device: Device | None) -> tuple[int, ...] | None:
        """Return the devices that a device deals with: those declared, or its `neighbors`."""
        if device is None:
            return None
        declared = self.picture.partners
        found = self.call_or_warn("partners", lambda: declared(device)) if declared else None
        if found is None:
            found = variables_of(device).get("neighbors")
        with contextlib.suppress(TypeError, ValueError):  # a student keeps something else there
            return None if found is None else tuple(dict.fromkeys(map(int, found)))
        return None

    def channels(self, devices: Sequence[Device]) -> tuple[tuple[int, int], ...] | None:
        """Return the channels to draw: along a ring, or between partners; else None."""
        if ring := self._ring(devices):
            return tuple(zip(ring, ring[1:] + ring[:1], strict=True))
        known = [self.partners(device) for device in devices[: MAX_DETAILED_DEVICES + 1]]
        if len(known) > MAX_DETAILED_DEVICES or None in known:
            return None
        pairs = {(min(a, b), max(a, b)) for a, others in enumerate(known) for b in others or ()}
        return tuple(sorted((a, b) for a, b in pairs if 0 <= a < b < len(devices)))

    def positions(self, devices: Sequence[Device]) -> Positions:
        """Return positions for the devices: as declared, on a ring, or by role; or none."""
        if declared := self.declared_positions(devices):
            return declared
        if turns := self.ring_fractions(devices):
            return _on_ring(turns, len(devices))
        if not (ring := self._ring(devices)):
            return self._by_roles(devices)
        found = dict(zip(ring, circle(len(ring)), strict=True))
        inside = [index for index in range(len(devices)) if index not in found]
        share = 0.36 if len(inside) > 1 else 0.0
        for index, (x, y) in zip(inside, circle(len(inside)), strict=True):
            found[index] = (0.5 + share * (x - 0.5), 0.5 + share * (y - 0.5))
        return tuple(found[index] for index in range(len(devices)))

    def ring_fractions(self, devices: Sequence[Device]) -> dict[int, float]:
        """Return how far round the ring each of its devices is, from 0 to 1, if it has a size."""
        addresses, size_of = self._addresses(devices), self.picture.addresses
        if size_of is None or len(devices) > MAX_DETAILED_DEVICES:
            return {}

        def checked() -> dict[int, float]:
            return {at: place / size_of(devices[at]) % 1 for at, place in addresses.items()}

        return self.call_or_warn("addresses", checked) or {}

    def declared_positions(self, devices: Sequence[Device]) -> Positions:
        """Return the positions that the lecture gives to the devices, or none."""

        def checked() -> Positions:
            declared = self.picture.places(devices) if self.picture.places else ()
            found = tuple((float(x), float(y)) for x, y in declared)
            is_inside = all(0 <= x <= 1 and 0 <= y <= 1 for x, y in found)
            if len(found) not in (0, len(devices)) or not is_inside:
                raise ValueError("every device needs one place, with x and y from 0 to 1")
            return found

        return self.call_or_warn("places", checked) or ()

    def chain(self, holder: object) -> list[tuple[str, str]]:
        """Return the blocks that a device or a message holds, each with its parent."""

        def checked() -> list[tuple[str, str]]:
            declared = self.picture.chain(holder) if self.picture.chain else ()
            return [(str(name), str(parent)) for name, parent in declared]

        return self.call_or_warn("chain", checked) or []

    def score(self, devices: Sequence[Device]) -> Score | None:
        """Return the score of a run so far, if the lecture keeps one."""

        def checked() -> Score | None:
            found: object = self.picture.score(devices) if self.picture.score else None
            if found is None:
                return None
            if not isinstance(found, Score) or found.tone not in (GOOD, OPEN, BAD):
                raise ValueError("it must be a Score(…), whose tone is good, open or bad")
            return Score(round(found.points), round(found.most), str(found.reason), found.tone)

        return self.call_or_warn("score", checked)

    def _by_roles(self, devices: Sequence[Device]) -> Positions:
        """Return positions with the most common role at the bottom, and the others on top."""
        roles = self.roles(devices)
        known = [roles.get(index, "") for index in range(len(devices) if roles else 0)]
        common = max(known, key=known.count, default="")
        if 2 * known.count(common) <= len(known):
            return ()
        found = {}
        bottom = max(3.4, known.count(common) * min(0.3, 5.3 / len(known)))
        for below, arc in ((True, bottom), (False, min(2.4, 6 - bottom))):
            group = [index for index, role in enumerate(known) if (role == common) == below]
            for number, index in enumerate(group):
                angle = arc * ((number + 0.5) / len(group) - 0.5)
                found[index] = 0.5 + 0.55 * math.sin(angle), 0.5 + (below - 0.5) * math.cos(angle)
        return tuple(found[index] for index in sorted(found))

    def _addresses(self, devices: Sequence[Device]) -> dict[int, int]:
        def checked() -> dict[int, int]:
            address = self.picture.address
            found = map(address, devices[: MAX_DETAILED_DEVICES + 1]) if address else ()
            return {index: int(place) for index, place in enumerate(found) if place is not None}

        return self.call_or_warn("address", checked) or {}

    def _ring(self, devices: Sequence[Device]) -> list[int]:
        """Return the devices with an address in the order of a ring; none if only one has one."""
        addresses = self._addresses(devices)
        return sorted(addresses, key=addresses.__getitem__) if len(addresses) > 1 else []

    def call_or_warn(self, name: str, question: Callable[[], _Answer]) -> _Answer | None:
        """Return what a function of the picture answers; None, with a warning, if it fails."""
        try:
            return question()
        except Exception as error:
            if name not in self._warned:
                self._warned.add(name)
                mistake = describe_course_error(error) or f"your declaration: {describe(error)}"
                warn(f"the picture is drawn without its {name}: {mistake}")
            return None


def row(devices: Sized) -> Positions:
    """Place the devices side by side. Their annotations then form a table below them."""
    return tuple(((index + 0.5) / len(devices), 0.5) for index in range(len(devices)))


def column(devices: Sized) -> Positions:
    """Place the devices one below the other. Their annotations then form a table beside them."""
    return tuple((y, x) for x, y in row(devices))


def _on_ring(turns: Mapping[int, float], count: int) -> Positions:
    """Return places on a circle, clockwise from its top; other devices stand at the left edge."""
    order = sorted(turns, key=turns.__getitem__)
    apart = _apart([turns[index] for index in order], min(_LEAST_TURN, 1 / len(order)))
    found = {
        index: (0.5 + math.sin(math.tau * turn) / 2, 0.5 - math.cos(math.tau * turn) / 2)
        for index, turn in zip(order, apart, strict=True)
    }
    others = [index for index in range(count) if index not in found]
    found.update(
        (index, (0.0, 1 - at / max(1, len(others) - 1))) for at, index in enumerate(others)
    )
    return tuple(found[index] for index in range(count))


def _apart(turns: Sequence[float], gap: float) -> list[float]:
    """Return sorted places on a ring, moved as little as leaves a gap between neighbors."""
    groups = [[turn] for turn in turns]  # each has, by member, where that wants the first to be
    at = 0
    while 1 < len(groups) > at:
        following = (at + 1) % len(groups)
        group, shift = groups[at], (following == 0) - gap * len(groups[at])
        if fmean(groups[following]) + shift < fmean(group):
            group += [turn + shift for turn in groups.pop(following)]
            at = 0
        else:
            at += 1
    found = [fmean(group) + gap * number for group in groups for number in range(len(group))]
    wrapped = len(turns) - turns.index(groups[0][0])
    return found[wrapped:] + found[:wrapped]


def matrix(
    devices: Sequence[Device], partners: Callable[[Device], Iterable[int] | None]
) -> Positions:
    """Place the devices in a grid, column by column.

    This applies only if there are 4 to 64 devices, and the `partners` of each device are exactly
    the devices in its row and column, including the device itself. Otherwise no positions are
    returned.
    """
    count = len(devices)
    if not 3 < count <= MAX_DETAILED_DEVICES:
        return ()
    try:
        known = [set(partners(device) or ()) for device in devices]
    except TypeError:
        return ()
    for side in {math.isqrt(count), math.isqrt(count - 1) + 1}:
        lines = [divmod(index, side) for index in range(count)]
        if all(
            others == {at for at, (a, b) in enumerate(lines) if a == line[0] or b == line[1]}
            for others, line in zip(known, lines, strict=True)
        ):
            last = max(1, (count - 1) // side), max(1, side - 1)
            return tuple((line / last[0], at / last[1]) for line, at in lines)
    return ()

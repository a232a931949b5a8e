"""Properties of gossip: every device learns all secrets, and none that nobody has told it."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import listed
from emulators.check.property import Property, attribute, field, frozen
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


def secrets_of(device: Any) -> Collection[Hashable] | None:
    """Return the secrets that a device knows: its attribute `_secrets`, or None without one."""
    found = attribute(device, "secrets")
    return None if found is None else _secrets_in(found)


class EveryoneKnowsAll(Property):
    """Property of gossip that in the end each device knows all secrets.

    `known` returns those of a device; None: those that it has sent and received.
    """

    name = "all_secrets_known"
    sentence = "In the end every device knows the secrets of all."

    def __init__(self, known: Callable[[Any], Collection[Any] | None] = secrets_of) -> None:
        super().__init__()
        self._known = known
        self.passed: dict[int, set[Hashable]] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note which secrets a device has."""
        self.passed.setdefault(event[2], set()).update(told(event))

    on_receive = on_send

    def end(self, run: Simulation) -> None:
        """Report a device that does not know all secrets."""
        for device in run.devices:
            known = self._known(device)
            secrets = self.passed.get(device._id, set()) if known is None else set(known)
            if len(secrets) < self.number_of_devices:
                missing = sorted(set(run.ids) - secrets) if secrets <= set(run.ids) else []
                self.violated(
                    f"device {device._id} knows {len(secrets)} of {self.number_of_devices} "
                    f"secrets" + (f"; those of {missing} are missing" if missing else ""),
                    hint="where did its own secret go? What it hears has to be added to that"
                    if device._id in missing
                    else f"who should have told device {device._id}, and did it know by then?",
                )


class NothingInvented(Property):
    """Property of gossip that a device passes on only its own secret and those received."""

    name = "no_secret_invented"
    sentence = "Nobody passes on a secret that it does not know."
    vacuous = ("own", "nobody has sent a secret")

    def __init__(self) -> None:
        super().__init__()
        self.heard: dict[int, set[Hashable]] = {}
        self.own: dict[int, Hashable] = {}

    def on_receive(self, event: RawEvent) -> None:
        """Note which secrets a device receives."""
        self.heard.setdefault(event[2], set()).update(told(event))

    def on_send(self, event: RawEvent) -> None:
        """Report a secret that the device has not received and that is not its own."""
        device = event[2]
        unheard = told(event) - self.heard.get(device, set())
        if device not in self.own and unheard:
            self.own[device] = device if device in unheard else min(unheard, key=repr)
        invented = unheard - {self.own.get(device)}
        if invented:
            self.violated(
                f"device {device} passes on {listed(sorted(map(repr, invented)))} "
                f"{self.when(event)}, and has not heard of it",
                event,
                hint="a message carries what its sender knows at that moment, and no more",
            )


def told(event: RawEvent) -> set[Hashable]:
    """Return the secrets that a message contains.

    These are in its field `secrets`, or else in its collections, or in a text with numbers.
    """
    found = field(event[3], "secrets")
    if found is not None:
        return _secrets_in(found)
    values = event[3][5].items()
    single = {frozen(value) for name, value in values if name.strip("_") == "secret"}
    several = [
        value for _, value in values if isinstance(value, (set, frozenset, list, tuple, dict))
    ]
    texts = [text for _, text in values if isinstance(text, str) and re.search(r"\d", text)]
    return single.union(*map(_secrets_in, several or texts))


def _secrets_in(found: Any) -> set[Hashable]:
    """Return the secrets in a value: a collection, a text with numbers, or a single secret.

    A list or a dictionary may have a place for each device, with nothing in it until the secret is
    known, or with True when it is.
    """
    if isinstance(found, str):
        return set(map(int, re.findall(r"\d+", found))) or set(re.findall(r"\w+", found))
    if not isinstance(found, Collection):
        return {frozen(found)}
    if isinstance(found, Mapping):
        return {frozen(key) for key, value in found.items() if not _is_nothing(value)}
    if isinstance(found, Sequence) and any(value is True for value in found):
        return {number for number, value in enumerate(found) if value is True}
    return {frozen(value) for value in found if not _is_nothing(value)}


def _is_nothing(value: Any) -> bool:
    return value is None or value is False or (isinstance(value, (int, str)) and value in ("", -1))

"""Properties of gossip: every device learns all secrets, and none that nobody has told it."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    Event,
    Missing,
    Property,
    about,
    attribute,
    frozen,
    index_of,
    required,
    words,
)
from lectures.lecture02_routing.properties import counted, under_way

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def secrets_of(device: Any) -> Collection[Hashable] | None:
    """Return the secrets that a device knows: its attribute `_secrets`, or None without one."""
    found = attribute(device, "secrets")
    return None if found is None else secrets_in(found)


def required_secrets(device: Any) -> set[Hashable]:
    """Return the attribute `_secrets` of a device, as a set. Raises `Missing`."""
    try:
        found = required(device, "secrets")
    except Missing:
        raise Missing(type(device).__name__, "_secrets") from None
    return set() if found is None else secrets_in(found)


class EveryoneKnowsAll(Property):
    """Property of gossip that in the end each device knows all secrets.

    A crashed device need not know any secrets, and the others need not know its secret. If a limit
    stops the run while messages are still in transit, missing secrets are not a violation.
    """

    # The argument `known` returns the secrets of a device.
    name = "all_secrets_known"
    sentence = "In the end, every device knows every secret."

    def __init__(self, known: Callable[[Any], Collection[Any] | None] = required_secrets) -> None:
        super().__init__()
        self._known = known
        self.crashed: set[int] = set()
        self._is_early = False

    def on_crash(self, event: Event) -> None:
        """Leave a crashed device out."""
        self.crashed.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Include a restarted device again."""
        self.crashed.discard(event.device)

    def known_by(self, device: Any) -> set[Hashable]:
        """Return the secrets that a device knows."""
        return set(self._known(device) or ())

    def end(self, run: RunView) -> None:
        """Report a device that does not know all secrets, unless they may be on their way."""
        living = set(run.ids) - self.crashed
        known = {index_of(device): self.known_by(device) for device in run.devices}
        are_indices = sum(index in secrets for index, secrets in known.items()) * 2 >= len(known)
        for index in sorted(living & known.keys()):
            missing = sorted(living - known[index]) if are_indices else []
            if missing or len(known[index]) < len(living):
                self._is_early = bool(under_way(run))
                if not self._is_early:
                    self._report(index, missing, len(known[index]))
                return

    def _report(self, index: int, missing: list[int], count: int) -> None:
        lack = f"does not know secret{'s' * (len(missing) > 1)} {words.listed(missing)}"
        few = f"knows {count} of {self.number_of_devices} secrets"
        self.violated(
            f"device {index} {lack if missing else few}",
            hint="where did its own secret go? New secrets must be added to the ones it has"
            if index in missing
            else "",
            about=[about.value(index, "secrets", *missing[:1]), about.device(index)],
        )

    def not_judged(self) -> str:
        """Return why there was nothing to learn, or no time for it; else an empty text."""
        if self._is_early:
            return "the run was stopped while messages were in transit"
        return (
            ""
            if self.number_of_devices - len(self.crashed) > 1
            else "fewer than two devices are left"
        )

    def looked_at(self) -> str:
        """Return how many devices know everything."""
        living = self.number_of_devices - len(self.crashed)
        return f"{living:,} devices know {living:,} secrets"

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices."""
        return dict.fromkeys(self.crashed, "it has crashed")


class NothingInvented(Property):
    """Property of gossip that a device passes on only its own secret and those received.

    Only the field `secrets` of a `GossipMessage` is read. A device that has received a message in
    another form is exempt, because that message may have told it anything.
    """

    name = "no_secret_invented"
    sentence = "No device passes on a secret that it does not know."
    vacuous = ("own", "no device sent a secret")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.heard: dict[int, set[Hashable]] = {}
        self.own: dict[int, Hashable] = {}
        self.unknown: set[int] = set()  # the devices that have received an opaque message
        self._messages = 0

    def on_receive(self, event: Event) -> None:
        """Note which secrets a device receives."""
        secrets = secrets_carried(event)
        if secrets is None:
            self.unknown.add(event.device)
        else:
            self.heard.setdefault(event.device, set()).update(secrets)

    def on_send(self, event: Event) -> None:
        """Report a secret that the device has not received and that is not its own."""
        device = event.device
        secrets = secrets_carried(event)
        if not secrets or device in self.unknown:
            return
        self._messages += 1
        unheard = secrets - self.heard.get(device, set())
        if device not in self.own and unheard:
            self.own[device] = device if device in unheard else min(unheard, key=repr)
        invented = unheard - {self.own.get(device)}
        if invented:
            listed = words.listed(sorted(map(words.format_value, invented)))
            self.violated(
                f"device {device} passes on {listed}, which it has never received",
                event,
                hint="a message may carry only what its sender knows at that moment (rule 3)",
                about=about.message(event, "secrets"),
            )

    def looked_at(self) -> str:
        """Return how many messages had secrets."""
        return counted(self._messages, "message")

    def exempt(self) -> dict[int, str]:
        """Return the devices of which the check cannot tell what they know."""
        return dict.fromkeys(self.unknown, "it has received a message of the program's own design")


_ADDRESSES = frozenset({"_source", "_destination"})
_PLAIN = frozenset({int, str, bool, float, bytes, type(None)})


def secrets_carried(event: Event) -> set[Hashable] | None:
    """Return the secrets in a message, or None if the message is opaque.

    Only the template's format is read: a `GossipMessage` whose `secrets` is a flat collection. What
    the fields of any other message mean is known only to the program, unless it has no fields.
    """
    envelope = event.envelope
    contents = envelope.fields.keys() - _ADDRESSES
    if not contents:
        return set()
    secrets = envelope.field("secrets") if envelope.is_a("GossipMessage") else None
    if not isinstance(secrets, (set, frozenset, list, tuple)):
        return None
    if not secrets:
        return set() if len(contents) == 1 else None
    return secrets_in(secrets) if _PLAIN.issuperset(map(type, secrets)) else None


def told(event: Event) -> set[Hashable]:
    """Return the secrets that a message is known to contain."""
    return secrets_carried(event) or set()


def secrets_in(found: Any) -> set[Hashable]:
    """Return the secrets in a value: a collection, a text with numbers, or a single secret.

    A list or a dictionary may have a place for each device, with nothing in it until the secret is
    known, or with True when it is.
    """
    if isinstance(found, (set, frozenset)) and _PLAIN.issuperset(map(type, found)):
        return set(found) - {None, "", -1}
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

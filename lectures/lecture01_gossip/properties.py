"""The properties of gossip: every device learns all secrets, and passes on only those it knows.

The functions at the end read the secrets in devices and messages, in the forms that students use.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    CannotTell,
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
from lectures.lecture02_routing.network import list_pending_messages

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_ADDRESS_FIELDS = frozenset({"_source", "_destination"})
_SCALAR_TYPES = frozenset({int, str, bool, float, bytes, type(None)})
_PLACEHOLDERS = (None, "", -1)
"""Values that programs store for a secret that they do not know yet."""


def get_secrets(device: Any, name: str = "secrets") -> Collection[Hashable] | None:
    """Return the secrets in a device's attribute `name` or `_name`, or None if it has neither."""
    value = attribute(device, name)
    return None if value is None else parse_secrets(value)


def require_secrets(device: Any) -> set[Hashable]:
    """Return the secrets in a device's attribute `_secrets`. Raises `Missing` if it has none."""
    try:
        value = required(device, "secrets")
    except Missing:  # Report the name as the template spells it.
        raise Missing(type(device).__name__, "_secrets") from None
    return set() if value is None else parse_secrets(value)


class EveryoneKnowsAll(Property):
    """Property of gossip that in the end each device knows all secrets.

    A crashed device need not know any secrets, and the others need not know its secret. If a limit
    stops the run while messages are still in transit, missing secrets are not a violation.
    """

    name = "all_secrets_known"
    sentence = "In the end, every device knows every secret."

    def __init__(self, known: Callable[[Any], Collection[Any] | None] = require_secrets) -> None:
        """`known` is a function that returns the secrets of a device."""
        super().__init__()
        self._read_secrets = known
        self.crashed: set[int] = set()
        self._receivers: set[int] = set()
        self._was_stopped_early = False

    def on_receive(self, event: Event) -> None:
        """Record that a device has had a chance to learn a secret."""
        self._receivers.add(event.device)

    def on_crash(self, event: Event) -> None:
        """Record a crash. A crashed device need not know any secrets."""
        self.crashed.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Record a restart, after which the device has to learn all secrets like any other."""
        self.crashed.discard(event.device)

    def known_by(self, device: Any) -> set[Hashable]:
        """Return the secrets that a device knows."""
        return set(self._read_secrets(device) or ())

    def end(self, run: RunView) -> None:
        """Report the first live device that does not know all secrets when the run ends.

        Nothing is reported if a limit has stopped the run while messages were still in transit.
        Raises `CannotTell` if all have enough secrets, but too few in common, or if one of them
        cannot have learned its secrets, because it has received nothing.
        """
        live_devices = set(run.ids) - self.crashed
        secrets_by_device = {index_of(device): self.known_by(device) for device in run.devices}
        # Unless the secrets are the indices of the devices, a missing one cannot be named.
        has_indices = _are_secrets_indices(secrets_by_device)
        checked_devices = sorted(live_devices & secrets_by_device.keys())
        for index in checked_devices:
            secrets = secrets_by_device[index]
            missing_secrets = sorted(live_devices - secrets) if has_indices else []
            if missing_secrets or len(secrets) < len(live_devices):
                if list_pending_messages(run):
                    self._was_stopped_early = True
                else:
                    self._report(index, missing_secrets, len(secrets))
                return

        # Each device has enough values. If they differ, some may be made up or be those of crashed
        # devices, but they may also be the same secrets in forms that are not equal.
        known = [secrets_by_device[index] for index in checked_devices]
        if known and len(set.intersection(*known)) < len(live_devices):
            if not list_pending_messages(run):
                raise CannotTell(
                    "the devices hold enough values as secrets, but not the same ones",
                    "use the index of a device as its secret (rule 1)",
                )
            self._was_stopped_early = True

        uninformed = sorted(set(checked_devices) - self._receivers)
        if uninformed and len(live_devices) > 1:
            raise CannotTell(
                f"device {uninformed[0]} holds enough values as secrets, but has received nothing",
                "a device starts with its own secret, and learns the others from messages",
            )

    def _report(self, index: int, missing_secrets: list[int], known_count: int) -> None:
        """Report that device `index` does not know all secrets.

        `missing_secrets` is empty if the secrets can only be counted. The report then says that the
        device knows `known_count` of them.
        """
        if missing_secrets:
            noun = "secret" if len(missing_secrets) == 1 else "secrets"
            reason = f"device {index} does not know {noun} {words.listed(missing_secrets)}"
            value = about.value(index, "secrets", missing_secrets[0])
        else:
            reason = f"device {index} knows {known_count} of {self.number_of_devices} secrets"
            value = about.value(index, "secrets")
        hint = ""
        if index in missing_secrets:
            hint = "it lacks even its own secret: new secrets must be added to those that it has"
        self.violated(reason, hint=hint, about=[value, about.device(index)])

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it had."""
        if self._was_stopped_early:
            return "the run was stopped while messages were in transit"
        if self.number_of_devices - len(self.crashed) < 2:
            return "fewer than two devices are left"
        return ""

    def looked_at(self) -> str:
        """Summarize how many devices know everything."""
        live_count = self.number_of_devices - len(self.crashed)
        return f"{live_count:,} devices know {live_count:,} secrets"

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices, each with the reason why it is not checked."""
        return dict.fromkeys(self.crashed, "it has crashed")


def _are_secrets_indices(secrets_by_device: Mapping[int, set[Hashable]]) -> bool:
    """Return whether at least half of the devices have their own index among their secrets.

    If so, the program presumably uses the index of a device as its secret, as the template does.
    """
    matches = [index for index, secrets in secrets_by_device.items() if index in secrets]
    return 2 * len(matches) >= len(secrets_by_device)


class NothingInvented(Property):
    """Property of gossip that a device passes on only its own secret and those received.

    Only the field `secrets` of a `GossipMessage` is read. A device that has received a message in
    another form is exempt, because that message may have told it anything.
    """

    name = "no_secret_invented"
    sentence = "No device passes on a secret that it does not know."
    vacuous = ("own_secrets", "no device sent a secret")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.received_secrets: dict[int, set[Hashable]] = {}
        self.own_secrets: dict[int, Hashable] = {}
        self.opaque_receivers: set[int] = set()  # the devices that have received an opaque message
        self._messages = 0

    def on_receive(self, event: Event) -> None:
        """Note which secrets a device receives."""
        secrets = read_message_secrets(event)
        if secrets is None:
            self.opaque_receivers.add(event.device)
        else:
            self.received_secrets.setdefault(event.device, set()).update(secrets)

    def on_send(self, event: Event) -> None:
        """Report a device that sends a secret which it has neither received nor started with."""
        device = event.device
        secrets = read_message_secrets(event)
        if not secrets or device in self.opaque_receivers:
            return
        self._messages += 1
        new_secrets = secrets - self.received_secrets.get(device, set())
        if not new_secrets:
            return
        if device not in self.own_secrets:
            # The first new secret that a device sends is its own: preferably its index.
            own_secret = device if device in new_secrets else min(new_secrets, key=repr)
            self.own_secrets[device] = own_secret
        invented_secrets = new_secrets - {self.own_secrets[device]}
        if invented_secrets:
            texts = sorted(words.format_value(secret) for secret in invented_secrets)
            self.violated(
                f"device {device} passes on {words.listed(texts)}, which it has never received",
                event,
                hint="a message may carry only what its sender knows at that moment (rule 3)",
                about=about.message(event, "secrets"),
            )

    def looked_at(self) -> str:
        """Summarize how many messages had secrets."""
        return words.plural(self._messages, "message")

    def exempt(self) -> dict[int, str]:
        """Return the devices that are not checked, each with the reason.

        These devices have received a message that the check cannot read, so they may know anything.
        """
        reason = "it has received a message of the program's own design"
        return dict.fromkeys(self.opaque_receivers, reason)


def read_message_secrets(event: Event) -> set[Hashable] | None:
    """Return the secrets in the message of an event, or None if the message cannot be read.

    Only the template's format can be read: a `GossipMessage` whose `secrets` is a flat collection.
    A message of any class that has no fields besides its addresses gives the empty set.
    """
    envelope = event.envelope
    payload_fields = envelope.fields.keys() - _ADDRESS_FIELDS
    if not payload_fields:
        return set()
    if not envelope.is_a("GossipMessage"):
        return None
    secrets = envelope.field("secrets")
    if not isinstance(secrets, (set, frozenset, list, tuple)):
        return None
    if not secrets:
        has_other_fields = len(payload_fields) > 1  # These may hold the secrets instead.
        return None if has_other_fields else set()
    return parse_secrets(secrets) if _is_flat(secrets) else None


def get_visible_secrets(event: Event) -> set[Hashable]:
    """Return the secrets in the message of an event, or the empty set if it cannot be read."""
    secrets = read_message_secrets(event)
    return set() if secrets is None else secrets


def parse_secrets(found: Any) -> set[Hashable]:
    """Return the set of secrets in `found`, the value in which a program stores its secrets.

    Students use many forms: a set, a string that lists the secrets, or a single secret. They also
    use a list or a dictionary with a slot for each device. Such a slot holds a placeholder until
    the secret is known, and then either the secret or True.
    """
    if isinstance(found, (set, frozenset)) and _is_flat(found):
        return set(found).difference(_PLACEHOLDERS)
    if isinstance(found, str):
        if numbers := re.findall(r"\d+", found):
            return {int(number) for number in numbers}
        return set(re.findall(r"\w+", found))
    if not isinstance(found, Collection):
        return {frozen(found)}
    if isinstance(found, Mapping):
        return {frozen(key) for key, value in found.items() if not _is_placeholder(value)}
    if isinstance(found, Sequence) and any(value is True for value in found):
        return {index for index, value in enumerate(found) if value is True}
    return {frozen(value) for value in found if not _is_placeholder(value)}


def _is_flat(values: Collection[Any]) -> bool:
    """Return whether all values are scalars, such as numbers and strings."""
    return _SCALAR_TYPES.issuperset(map(type, values))


def _is_placeholder(value: Any) -> bool:
    """Return whether a slot's value means that its secret is not known yet."""
    if value is None or value is False:
        return True
    # The type is checked first, because comparing other objects may run the program's code.
    return isinstance(value, (int, str)) and value in _PLACEHOLDERS

"""The rule for a device that works in a thread, checked at the step that breaks it."""

from __future__ import annotations

from emulators.api.lectures import Envelope, Event, Property, about


def _describe_permission(envelope: Envelope) -> str:
    """Return "the token", "a GRANT" or "a RELEASE" for a message that lets another device enter.

    For any other message, the result is an empty string.
    """
    if envelope.is_a("SKToken"):
        return "the token"
    if envelope.is_a("MutexMessage"):
        type_name = getattr(envelope.fields.get("_type"), "name", "")
        if type_name in ("GRANT", "RELEASE"):
            return f"a {type_name}"
    return ""


class KeptWhileInside(Property):
    """Property that a device lets nobody in before it has left, whether or not somebody enters."""

    name = "kept_while_inside"
    sentence = "A device that is inside sends no GRANT, no RELEASE and no token."
    vacuous = ("_last_entries", "no device entered the critical section")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.devices_inside: set[int] = set()
        self._last_entries: dict[int, Event] = {}  # by device

    def on_enter(self, event: Event) -> None:
        """Note that a device is inside."""
        self.devices_inside.add(event.device)
        self._last_entries[event.device] = event

    def on_leave(self, event: Event) -> None:
        """Note that a device is no longer inside."""
        self.devices_inside.discard(event.device)

    on_crash = on_leave

    def on_send(self, event: Event) -> None:
        """Report a device that gives away its permission to enter while it is still inside."""
        if event.device not in self.devices_inside:
            return
        if permission := _describe_permission(event.envelope):
            self.violated(
                f"device {event.device} sends {permission} to device {event.envelope.destination} "
                "while it is inside (task 6: the thread calls release() after its work)",
                self._last_entries[event.device],
                event,
                hint="`run` continues while the thread works, and the device is inside for all "
                "that time",
                about=about.message(event),
            )

    def looked_at(self) -> str:
        """Summarize how many devices have entered."""
        return f"{len(self._last_entries)} of {self.number_of_devices} devices have entered"

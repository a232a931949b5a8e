"""What the token protocol exchanges with the code that drives it: tickets, actions and timeouts."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(eq=False)
class Ticket:
    """The request of a thread in this process for exclusive access."""

    rejected_state: bytes | None = None
    """The state for which the thread's predicate was last false."""
    rejected_at: float = 0.0
    """When the predicate was last false."""
    superseded: bool = field(default=False, repr=False)
    """Whether the token turned out to be stale while the thread had access."""


@dataclass(frozen=True)
class Send:
    """Action: publish a frame, for the process `to` or by default for all."""

    frame: bytes
    to: int | None = None


@dataclass(frozen=True)
class EnterAction:
    """Action: give a ticket exclusive access to the state."""

    ticket: Ticket
    state: bytes


@dataclass(frozen=True)
class DoneAction:
    """Action: report that the change of a ticket is safely replicated, or that it is `lost`."""

    ticket: Ticket
    lost: bool = False


@dataclass(frozen=True)
class Note:
    """Action: write a line to the log. A `warning` is about something that should not happen."""

    text: str
    warning: bool = False


ProtocolAction = Send | EnterAction | DoneAction | Note


@dataclass(frozen=True)
class Timing:
    """The timeouts of the protocol, in seconds."""

    start: float = 5.0
    """When to begin, even if not all processes have answered."""
    heartbeat: float = 0.5
    """The interval between two heartbeats."""
    detection: float = 2.0
    """How long without a sign of it before a process counts as silent, or the token as lost."""
    retransmit: float = 0.25
    """When to resend a frame that has not been answered."""
    predicate_retry: float = 1.0
    """When to evaluate a false predicate again, even if the state has not changed."""
    presume: float | None = None
    """How long a process may be silent before it is presumed dead. None means forever."""

"""The tickets, actions and timeouts of the token protocol."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(eq=False)
class Ticket:
    """Request of a thread in this process for exclusive access.

    `rejected_state` is the state with which its predicate was false, and `rejected_at` when that was.
    """

    rejected_state: bytes | None = None
    rejected_at: float = 0.0
    superseded: bool = field(default=False, repr=False)


@dataclass(frozen=True)
class Send:
    """Action: publish a frame, to one process or to all."""

    frame: bytes
    to: int | None = None


@dataclass(frozen=True)
class EnterAction:
    """Action: give a ticket exclusive access to the state."""

    ticket: Ticket
    state: bytes


@dataclass(frozen=True)
class DoneAction:
    """Action: report that a change is safe on other processes, or `pop_lost`."""

    ticket: Ticket
    lost: bool = False


@dataclass(frozen=True)
class Note:
    """Action: write a line to the log. `warning`: it should not have happened."""

    text: str
    warning: bool = False


ProtocolAction = Send | EnterAction | DoneAction | Note


@dataclass(frozen=True)
class Timing:
    """Timeouts of the protocol in seconds.

    start       begin after this time though not everybody has answered
    beat        between two signs of life
    detection   a process is silent after so long without one, and a token lost
    repeat      until a frame without an answer is sent again
    patience    until a predicate is asked again though the state has not changed
    presume     a process is gone after so long without a sign; None: only if that is certain
    """

    start: float = 5.0
    heartbeat: float = 0.5
    detection: float = 2.0
    retransmit: float = 0.25
    predicate_retry: float = 1.0
    presume: float | None = None

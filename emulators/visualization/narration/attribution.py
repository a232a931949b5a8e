"""Attribution: which moment of a device's work each step of a batch shows.

A batch is messages that a device has received in a row, and what it does until it stops. Its steps
are the receipts and then the sends, but the work on a message comes after all receipts. So the step
of a message shows the device as it is when it has handled that message. A step never shows a state
that the device has not had, nor an earlier one than the step before. Messages whose effects cannot
be told apart in this way are one group, and the last step of the group shows what they have done.

An error, an entry into the critical section and a violation stay at their own step, which is
grouped with the messages that may have caused them. Work that continues after a wait, or in another
thread, appears at the next step.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

Messages = frozenset[int]
"""Messages of a batch, by their places in it."""
NONE: Messages = frozenset()


class Stretch(NamedTuple):
    """What a device does from one moment to the next, with the messages that it has `in_hand`.

    It has `received` so many. It `changes` something, or only `queues` messages. Those that it
    `keeps` have come into a collection. It begins with a send if it `follows_send`.
    """

    in_hand: Messages
    received: int
    changes: bool = False
    queues: bool = False
    keeps: Messages = NONE
    follows_send: bool = False


class Shown(NamedTuple):
    """What a step shows: the state at a `moment`, and the events up to the moment `heard`.

    That is the work on `messages`. A step `is_inner` if a later one shows that work.
    """

    moment: int
    heard: int
    messages: Sequence[int] = ()
    is_inner: bool = False


def owners_of(
    stretches: Sequence[Stretch], stored: Collection[int], dropped: Collection[int]
) -> list[Messages]:
    """Return for each stretch the messages that its changes may come from; none if it has none.

    What follows the work on all messages comes from none of them. `stored` are those that the
    device has in its attributes at the end, `dropped` those before which it has left its loop.
    """
    found: list[Messages] = []
    unseen, aside, last, received, count = NONE, NONE, NONE, 0, stretches[-1].received
    for at, stretch in enumerate(stretches):
        if stretch.received > received:
            unseen |= frozenset(range(received, stretch.received)).difference(dropped)
            last, received = NONE, stretch.received
        later = NONE.union(*(one.in_hand for one in stretches[at + 1 :]))
        owners = stretch.in_hand
        if owners:
            unseen, aside, last = unseen - owners, aside - owners | owners & stretch.keeps, owners
        elif unseen or aside.difference(stored):
            owners = unseen | aside | last
            if stretch.changes and not stretch.queues and stretch.received < count:
                unseen, aside = NONE, aside | stretch.keeps  # it handles one before the next
        elif later:
            owners = frozenset(range(received))
        is_preparation = stretch.queues and later and stretch.in_hand <= later
        found.append(owners if stretch.changes and not is_preparation else NONE)
    return found


def receipts_shown(
    stretches: Sequence[Stretch], owners: Sequence[Messages], first: int, joined: int
) -> list[Shown]:
    """Return what the steps of the messages from the `first` on show; earlier ones are past.

    The messages from the place `joined` on are one group.
    """
    count, sends = stretches[-1].received, _sends(stretches)
    effects = [(at, own) for at, own in enumerate(owners) if own]
    found: list[Shown] = []
    before, unshown = Shown(1, 1), first
    for place in range(first, count):
        done = max((at for at, own in effects if min(own) <= place), default=0)
        is_mixed = any(at <= done for at, own in effects if max(own) > place)
        if place < count - 1 and (is_mixed or place >= joined):
            continue
        work = [at for at, _ in effects if before.moment <= at <= done]
        start = min([unshown, *(min(owners[at]) for at in work)])
        moment = max(before.moment, done + 1)
        if start == count - 1 and work:  # its own sends come next, and show the rest
            begin = _turn_around(stretches, work[0]).start
            moment = min([moment, *(at for at in sends if at > begin)])
        is_known = all(stretches[at].in_hand for at in work)
        heard = max(before.heard, moment if is_known else min([moment, *sends]))
        group = range(start, place + 1)
        found += [before._replace(messages=group, is_inner=True)] * (place - unshown)
        before, unshown = Shown(moment, heard, group), place + 1
        found.append(before)
    return found


def sends_shown(stretches: Sequence[Stretch], before: Shown) -> list[Shown]:
    """Return what the steps of the sends show. What changes between two belongs to the second."""
    sends = _sends(stretches)
    found: list[Shown] = []
    for at, following in zip(sends, [*sends[1:], None], strict=False):
        end = _turn_around(stretches, at).stop if stretches[at].in_hand else len(stretches)
        end = at if following is not None and following < end else end
        before = Shown(max(before.moment, end), max(before.heard, end), [*stretches[at].in_hand])
        found.append(before)
    return found


def _sends(stretches: Sequence[Stretch]) -> list[int]:
    return [at for at, stretch in enumerate(stretches) if stretch.follows_send]


def _turn_around(stretches: Sequence[Stretch], at: int) -> range:
    """Return the stretches around one in which the device has the same messages in hand."""
    others = [end for end, one in enumerate(stretches) if one.in_hand != stretches[at].in_hand]
    start = max((end + 1 for end in others if end < at), default=1)
    return range(start, min((end for end in others if end > at), default=len(stretches)))

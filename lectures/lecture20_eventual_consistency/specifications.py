"""Says which values each data type may show, given the updates that a replica has seen.

A checker cannot know what a student's own message contains, so it works with two bounds. A replica
has `surely` seen its own updates and those that its values reveal. It has `perhaps` seen every
update that happened before. A value is wrong only if nothing between these bounds explains it.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from lectures.lecture20_eventual_consistency.given import Elements, in_words

UpdateNumbers = frozenset[int]


class ReplicaUpdate(NamedTuple):
    """An update, with bounds on the earlier updates that its replica had seen at the time."""

    number: int
    """Its position among all updates of the run."""
    device: int
    method: str
    argument: Any
    surely_seen: UpdateNumbers
    possibly_seen: UpdateNumbers

    def __str__(self) -> str:
        return f"{self.method} {in_words(self.argument)}"


class Objection(NamedTuple):
    """An explanation of why a replica's value is wrong."""

    reason: str
    """A sentence without its subject, such as "lacks tea"."""
    hint: str
    notes: dict[ReplicaUpdate, str]
    """The updates that prove it, each with a few words for the diagram."""


Updates = list[ReplicaUpdate]

_COUNTER_RULE = (
    "rule 1: each update counts once, however old a state is and however often it arrives"
)
_REGISTER_RULE = "rule 2: a register shows None at first, then the last write"
_SET_RULE = "rule 3: the value is the set of elements that have an add that no remove has undone"


class Specification:
    """The base class for what a replicated data type means.

    In all methods, `surely` lists the updates that a replica must have seen, and `perhaps` those
    that it may have seen. The second list includes the first, and both start with the oldest.
    """

    initial: Any = None
    """The value of a replica before any update."""

    def find_objection(self, value: Any, surely: Updates, perhaps: Updates) -> Objection | None:
        """Return why a replica cannot show `value`, or None if it can.

        `surely` has the updates that the replica must have seen, and `perhaps` has all updates that
        it may have seen.
        """
        raise NotImplementedError

    def infer_seen_updates(self, value: Any, surely: Updates, perhaps: Updates) -> Iterable[int]:
        """Return the numbers of the updates that a replica must have seen to show `value`.

        `surely` has the updates that the replica must have seen, and `perhaps` has all updates that
        it may have seen. By default, a value reveals nothing.
        """
        return ()

    def is_void(self, update: ReplicaUpdate, before: Any) -> bool:
        """Return whether an update has no effect at a replica whose value is `before`."""
        return False


class Sum(Specification):
    """A counter, whose value is the sum of its increments and decrements."""

    initial = 0

    def find_objection(self, value: Any, surely: Updates, perhaps: Updates) -> Objection | None:
        """Return why a counter cannot show `value`, or None if it can.

        `surely` has the updates that the replica must have seen, and `perhaps` has all updates that
        it may have seen. The value must be the sum of all sure updates and of any subset of the
        others.
        """
        sure_total = sum(_get_signed_amount(update) for update in surely)
        sure_numbers = {update.number for update in surely}
        # The replica may have seen any subset of the other updates, so collect every such sum.
        possible_totals = {sure_total}
        for update in perhaps:
            if update.number not in sure_numbers:
                amount = _get_signed_amount(update)
                possible_totals |= {total + amount for total in possible_totals}
        # A student's value may be unhashable, so it cannot be looked up in the set.
        if any(value == total for total in possible_totals):
            return None

        if len(possible_totals) == 1:
            reason = f"shows {value}, but the updates add up to {sure_total}"
        else:
            reason = f"shows {value}, but no updates add up to that"
        notes = {update: f"{_get_signed_amount(update):+}" for update in perhaps}
        return Objection(reason, _COUNTER_RULE, notes)


def _get_signed_amount(update: ReplicaUpdate) -> int:
    """Return what an increment or a decrement adds to a counter."""
    amount = int(update.argument)
    return amount if update.method == "increment" else -amount


class LastWrite(Specification):
    """A register, whose value comes from a write that no other write has seen."""

    def find_objection(self, value: Any, surely: Updates, perhaps: Updates) -> Objection | None:
        """Return why a register cannot show `value`, or None if it can.

        `surely` has the updates that the replica must have seen, and `perhaps` has all updates that
        it may have seen. A value is wrong if it was never written, or has surely been overwritten.
        """
        if value is None:
            if not surely:
                return None
            lost_write = surely[-1]
            reason = f"shows None, although {in_words(lost_write.argument)} was written"
            return Objection(reason, _REGISTER_RULE, notes={lost_write: "is lost"})

        writes = [write for write in perhaps if write.argument == value]
        if not writes:
            reason = f"shows {in_words(value)}, which was never written"
            return Objection(reason, _REGISTER_RULE, notes={})
        overwritten_numbers = _collect_predecessors(surely)
        if all(write.number in overwritten_numbers for write in writes):
            return _explain_overwritten_value(value, writes[-1], surely)
        return None

    def infer_seen_updates(self, value: Any, surely: Updates, perhaps: Updates) -> Iterable[int]:
        """Return the numbers of the write that has produced `value`, and of its predecessors.

        The write is looked up in `perhaps`, the updates that the replica may have seen; `surely` is
        not needed. If several writes have this value, the result is empty, because any of them may
        be the source.
        """
        writes = [write for write in perhaps if write.argument == value]
        if len(writes) != 1:
            return ()
        [write] = writes
        return write.surely_seen | {write.number}


def _collect_predecessors(updates: Updates) -> set[int]:
    """Return the numbers of all updates that at least one of `updates` has surely seen."""
    numbers: set[int] = set()
    for update in updates:
        numbers |= update.surely_seen
    return numbers


def _explain_overwritten_value(
    value: Any, stale_write: ReplicaUpdate, sure_writes: Updates
) -> Objection:
    """Return the objection to a register that shows the value of an overwritten write.

    One of `sure_writes` must have seen `stale_write`, and is named as the write that replaced it.
    """
    later_write = next(write for write in sure_writes if stale_write.number in write.surely_seen)
    return Objection(
        f"shows {in_words(value)}, although {in_words(later_write.argument)} was written after it",
        hint="rule 2: a write replaces every write that its replica has seen, whatever the "
        "clocks say",
        notes={stale_write: "comes back", later_write: f"overwrites {in_words(value)}"},
    )


class AddWins(Specification):
    """A set, whose value consists of the elements with an add that no remove has seen."""

    initial = Elements()

    def find_objection(self, value: Any, surely: Updates, perhaps: Updates) -> Objection | None:
        """Return why a set cannot show `value`, or None if it can.

        `surely` has the updates that the replica must have seen, and `perhaps` has all updates that
        it may have seen. Each element needs an add that may have survived, and each add that has
        surely survived needs its element.
        """
        if not isinstance(value, Elements):
            return Objection(f"shows {value}, which is not a set", _SET_RULE, notes={})
        for element in value:
            if not _list_surviving_adds(element, surely, perhaps):
                return _explain_extra_element(element, surely, perhaps)

        sure_adds = [update for update in surely if update.method == "add"]
        for add in sure_adds:
            removes = _select_updates(perhaps, "remove", add.argument)
            may_be_undone = any(add.number in remove.possibly_seen for remove in removes)
            if add.argument not in value and not may_be_undone:
                return _explain_missing_element(add, removes)
        return None

    def infer_seen_updates(self, value: Any, surely: Updates, perhaps: Updates) -> Iterable[int]:
        """Return the number of each add that is the only explanation for an element of `value`.

        `surely` has the updates that the replica must have seen, and `perhaps` has all updates that
        it may have seen.
        """
        numbers = []
        for element in value:
            adds = _list_surviving_adds(element, surely, perhaps)
            if len(adds) == 1:
                numbers.append(adds[0].number)
        return numbers

    def is_void(self, update: ReplicaUpdate, before: Any) -> bool:
        """Return whether an update removes an element that is not in the value `before`."""
        is_absent = isinstance(before, Elements) and update.argument not in before
        return update.method == "remove" and is_absent


def _select_updates(updates: Updates, method: str, element: Any) -> Updates:
    """Return the updates that call `method` with `element`."""
    return [update for update in updates if update.method == method and update.argument == element]


def _list_surviving_adds(element: Any, sure_updates: Updates, possible_updates: Updates) -> Updates:
    """Return the adds that could explain why a replica shows `element`.

    These are the adds among `possible_updates` that no remove among `sure_updates` has undone.
    """
    sure_removes = _select_updates(sure_updates, "remove", element)
    undone_numbers = _collect_predecessors(sure_removes)
    adds = _select_updates(possible_updates, "add", element)
    return [add for add in adds if add.number not in undone_numbers]


def _explain_extra_element(
    element: Any, sure_updates: Updates, possible_updates: Updates
) -> Objection:
    """Return the objection to an element that was never added, or whose adds were all undone."""
    adds = _select_updates(possible_updates, "add", element)
    if not adds:
        return Objection(f"shows {in_words(element)}, which was never added", _SET_RULE, notes={})
    removes = _select_updates(sure_updates, "remove", element)
    return Objection(
        f"shows {in_words(element)}, although it was removed",
        hint="rule 3: a remove undoes every add that it has seen, and no merge brings those adds "
        "back",
        notes=dict.fromkeys(adds, "is undone") | dict.fromkeys(removes, "has seen the add"),
    )


def _explain_missing_element(add: ReplicaUpdate, removes: Updates) -> Objection:
    """Return the objection to a set that lacks an added element.

    `removes` are the removes of that element, none of which has seen `add`.
    """
    element = in_words(add.argument)
    notes = {add: "is lost"} | dict.fromkeys(removes, "has not seen that add")
    if not removes:
        return Objection(f"lacks {element}, which nobody has removed", _SET_RULE, notes)
    return Objection(
        f"lacks {element}, although no remove has seen its add at device {add.device}",
        hint="rule 3: each add counts separately, on any replica, even if the element is already "
        "there",
        notes=notes,
    )

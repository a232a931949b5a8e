"""Narrates the steps of a batch again, so that each message is shown with its own effect."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise

from msgspec.structs import replace

from emulators.MessageStub import MessageStub
from emulators.visualization.description import DeviceView, EventRow, Mark, Step
from emulators.visualization.narration import attribution
from emulators.visualization.narration.attribution import Shown, Stretch
from emulators.visualization.narration.device_inspection import UNSEEN, Look
from emulators.visualization.narration.headline import OUTCOMES, Draft, outcome_of
from emulators.visualization.narration.receive_batch import Batch, Moment
from emulators.visualization.narration.scene import Scene, has_changed
from emulators.visualization.narration.state import MESSAGE, Node, with_locals_of
from emulators.visualization.narration.state_changes import changed_attributes, changed_variables
from emulators.visualization.sentences import collect_device_names

Told = tuple[Step, Draft]
"""A step, and what its sentences are made from."""
_DEEDS = ("log", "cut", "invoke", "respond", "ask", "leave")
"""Events that are told with the message in whose handling they happen."""
_STOPS = ("enter", "fail", "todo")
_WISHES = frozenset({"waiting", "inside"})


class Retelling:
    """Tells anew the steps of a batch that has ended, which were `told` as they happened.

    `row_of` returns a row for a message that was received earlier. `templates` are the sentences
    of the lecture.
    """

    def __init__(
        self,
        batch: Batch,
        told: Sequence[Told],
        scene: Scene,
        row_of: Callable[[MessageStub], EventRow],
        templates: Mapping[str, str] | None,
    ) -> None:
        self._batch, self._told, self._scene, self._row_of = batch, told, scene, row_of
        self._templates, self._moments, self._actor = templates, batch.moments, told[0][0].actor
        self._last_receipt = len(batch.receipts) - batch.first - 1
        begin = batch.receipts[batch.first].row.row
        events = (event for _, draft in told for event in draft.events if event.row > begin)
        self._deeds = [one for one in events if one.kind in _DEEDS and one.device == self._actor]

    def steps(self, is_violated: bool) -> list[Told]:
        """Return the steps. A property `is_violated` between the last receipt and the next step."""
        if self._moments:
            told = [*self._attributed(self._plan(is_violated))]
        else:
            (step, draft), *sends = self._told
            resumed = self._earlier(self._batch.resumed())
            told = [(step, draft._replace(resumed=resumed)), *sends]
        views = [step.devices[self._actor] for step, _ in told]
        events = [_message_of(*pair) for pair in told]
        held = _held_until_sent(self._batch.former[self._actor], views, events)
        return told if held == views and not self._moments else [*self._with_views(told, held)]

    def _earlier(self, places: Sequence[int]) -> list[EventRow]:
        return [self._row_of(self._batch.earlier[place].message) for place in places]

    # -- which step shows which moment

    def _plan(self, is_violated: bool) -> list[Shown]:
        batch, moments = self._batch, self._moments
        stretches = self._stretches()
        owners = attribution.owners_of(stretches, moments[-1].kept, batch.dropped)
        stop = next((at for at, one in enumerate(moments) if one.is_send), len(stretches))
        count = joined = len(batch.receipts)
        kinds = {event.kind for event in self._told[self._last_receipt][1].events}
        if kinds.intersection(_STOPS):  # which the diagram has after the last receipt
            hands = [stretch.in_hand for stretch in stretches[:stop] if stretch.in_hand]
            joined = min(hands[-1]) if hands else 0
        if is_violated:
            joined = min([joined, *(min(own) for own in owners[:stop] if own)])
        *plan, last = attribution.receipts_shown(stretches, owners, batch.first, joined)
        later = self._deeds_between(last.heard, stop)
        if is_violated or kinds.intersection(_STOPS) or any(one.kind in OUTCOMES for one in later):
            is_own = all(one.in_hand or not one.changes for one in stretches[last.moment : stop])
            is_own = is_own and (bool(stretches[stop - 1].in_hand) or not kinds & {*_STOPS})
            messages = last.messages if is_own else range(count)
            last = Shown(max(last.moment, stop), max(last.heard, stop), messages)
        return [*plan, last, *attribution.sends_shown(stretches, last)]

    def _stretches(self) -> list[Stretch]:
        """Return what happens between the moments.

        Local variables count only if no attribute changes and the messages do not come in turn.
        """
        pairs = [*pairwise(self._moments)]
        found = [self._stretch(*pair) for pair in pairs]
        turns = [min(one.in_hand) for one in found if one.in_hand]
        if any(one.changes for one in found[1:]) or (turns and turns == sorted(turns)):
            return found
        trees = ([moment.sight.look.tree for moment in pair] for pair in pairs)
        return [
            one._replace(
                changes=not all(map(_is_about_messages, changed_variables(*pair))), queues=False
            )
            for one, pair in zip(found, trees, strict=True)
        ]

    def _stretch(self, moment: Moment, following: Moment) -> Stretch:
        before, after = moment.sight.look, following.sight.look
        has_deeds = any(moment.sight.rows <= one.row < following.sight.rows for one in self._deeds)
        is_seen = has_deeds or (before.marks, before.own) != (after.marks, after.own)
        changed = changed_attributes(before.tree, after.tree)
        changes = is_seen or bool(changed)
        # To read a message in passing is not to handle it: what the device makes of it comes later.
        has_effect = changes or moment.is_send or following.is_send
        return Stretch(
            moment.in_hand if has_effect or not moment.is_glance else attribution.NONE,
            moment.received,
            changes=changes,
            queues=not is_seen and all(any(map(_has_message, pair)) for pair in changed),
            keeps=following.kept - moment.kept,
            follows_send=moment.is_send,
        )

    def _deeds_between(self, moment: int, following: int) -> list[EventRow]:
        rows = range(self._moments[moment].sight.rows, self._moments[following].sight.rows)
        return [event for event in self._deeds if event.row in rows]

    # -- the steps

    def _attributed(self, plan: Sequence[Shown]) -> Iterator[Told]:
        before, last, marked = Shown(0, 0), self._moments[1].sight.look, UNSEEN
        for place, (step, told) in enumerate(self._told):
            shown, draft, is_receipt = plan[place], told, place <= self._last_receipt
            if place == len(plan) - 1:
                shown, draft = self._with_the_rest(step, draft, shown)
            draft = self._with_events(draft, before, shown)
            if place == 0:
                draft = draft._replace(beforehand=self._changes(step, draft, 0, 1))
            own = [self._batch.receipts[at].row for at in shown.messages]
            if is_receipt and len(own) > 1:
                draft = draft._replace(batch=own)
            elif not is_receipt and len(own) == 1 < len(self._batch.receipts):
                draft = draft._replace(cause=own[0])
            marked = marked if step.broadcast else last  # a broadcast keeps its changes marked
            last = self._look(step, shown, is_receipt)
            if draft.cause is not None:  # its variables are not newer than those of the step before
                marked = marked._replace(tree=with_locals_of(marked.tree, last.tree))
            yield self._at(step, shown, last, marked, draft.batch), draft
            before = shown

    def _with_events(self, draft: Draft, before: Shown, shown: Shown) -> Draft:
        """Return a draft with what the device has done between two steps."""
        later = draft.afterwards.events if draft.afterwards else ()
        events = [event for event in draft.events if event not in self._deeds]
        events += self._deeds_between(before.heard, shown.heard)
        taken = {*self._moments[shown.moment].resumed} - {*self._moments[before.moment].resumed}
        return draft._replace(
            events=[event for event in events if event not in later],
            resumed=self._earlier(sorted(taken)),
        )

    def _with_the_rest(self, step: Step, draft: Draft, shown: Shown) -> tuple[Shown, Draft]:
        """Let the last step show the device as it has stopped, and say what is not its own work."""
        end = len(self._moments) - 1
        if shown.heard == end:
            return shown, draft
        start = max(step.event, self._moments[shown.heard].sight.rows)
        own = (event for event in draft.events if event.device == self._actor)
        events = [one for one in own if one.row >= start and one.kind in (*_DEEDS, *_STOPS, "end")]
        rest = self._changes(step, draft, shown.moment, end)._replace(events=events)
        if outcome_of(rest) or any(event.kind in (*OUTCOMES, *_STOPS) for event in events):
            return Shown(
                end, end, () if self._batch.sends else range(len(self._batch.receipts))
            ), draft
        return shown._replace(moment=end, heard=end), draft._replace(afterwards=rest)

    def _changes(self, step: Step, draft: Draft, moment: int, following: int) -> Draft:
        """Return a draft of what the device changes between two moments."""
        before, after = (self._moments[at].sight.look for at in (moment, following))
        view = self._scene.view(self._actor, after, before, step.devices[self._actor].flags)
        return Draft((), draft.names, view, self._templates)

    def _at(
        self, step: Step, shown: Shown, look: Look, before: Look, batch: Sequence[EventRow]
    ) -> Step:
        """Return a step with the picture of a moment, in which the device has a `look`."""
        sight, heard = (self._moments[at].sight for at in (shown.moment, shown.heard))
        flags = {*step.devices[self._actor].flags} - _WISHES | heard.flags & _WISHES
        return replace(
            _with_view(step, self._scene.view(self._actor, look, before, flags)),
            network=replace(sight.network, splits=step.network.splits),
            blocks=sight.blocks,
            score=sight.score,
            batch=tuple(event.row for event in batch if event.row <= step.event),
            is_inner=step.is_inner or shown.is_inner,
        )

    def _look(self, step: Step, shown: Shown, is_receipt: bool) -> Look:
        look = self._moments[shown.moment].sight.look
        own = self._with_own_variables(step, shown, is_receipt)
        tree = look.tree if own is None else with_locals_of(look.tree, own.sight.look.tree)
        return look._replace(place=step.devices[self._actor].place, tree=tree)

    def _with_own_variables(self, step: Step, shown: Shown, is_receipt: bool) -> Moment | None:
        """Return the moment whose local variables a step shows: of its send, or of its message."""
        if not is_receipt:
            return next(
                one for one in self._moments if one.is_send and one.sight.rows == step.event
            )
        if shown.moment == len(self._moments) - 1:
            return None
        own = frozenset(shown.messages)
        ends = [end for one, end in pairwise(self._moments) if one.in_hand == own]
        return next((end for end in ends if end.is_send), ends[-1] if ends else None)

    def _with_views(self, told: Sequence[Told], views: Sequence[DeviceView]) -> Iterator[Told]:
        former, indices = self._batch.former, range(len(self._batch.former))
        for (step, draft), view in zip(told, views, strict=True):
            devices = _with_view(step, view).devices
            changes_mark = has_changed(former, devices, indices)
            templates = self._templates if changes_mark else None
            yield (
                replace(step, devices=devices, changes_mark=changes_mark),
                draft._replace(
                    actor=view, templates=templates, names=collect_device_names(devices)
                ),
            )
            former, indices = devices, range(view.index, view.index + 1)


def _message_of(step: Step, draft: Draft) -> EventRow:
    return next(event for event in draft.events if event.row == step.event)


def _with_view(step: Step, view: DeviceView) -> Step:
    views = step.devices
    return replace(step, devices=(*views[: view.index], view, *views[view.index + 1 :]))


def _is_about_messages(change: tuple[Node, Node]) -> bool:
    return any(node.form == MESSAGE or _has_message(node) for node in change)


def _has_message(node: Node) -> bool:
    """Return whether a value has a message among its parts."""
    return any(part.form == MESSAGE or _has_message(part) for part in node.parts.values())


def _held_until_sent(
    former: DeviceView, views: Sequence[DeviceView], events: Sequence[EventRow]
) -> list[DeviceView]:
    """Return the views of a device that keeps a thing until the step of the message that has it."""
    found = [*views]
    for end, send in enumerate(events):
        for thing in _things(send.marks) if send.kind == "send" else ():
            for at in range(end, -1, -1):
                event = events[at - 1] if at else None
                has_it = thing in _things((views[at - 1] if at else former).marks)
                is_carried = event is not None and thing in _things(event.marks)
                if has_it or (event is not None and is_carried and event.kind == "receive"):
                    found[at:end] = [
                        replace(one, marks=(thing, *one.marks)) for one in found[at:end]
                    ]
                if has_it or is_carried:
                    break
    return found


def _things(marks: Sequence[Mark]) -> list[Mark]:
    return [replace(mark, changed=False) for mark in marks if mark.kind == "holds"]

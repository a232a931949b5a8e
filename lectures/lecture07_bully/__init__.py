"""Declaration of lecture 7, the Bully algorithm."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.election import Election
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from emulators.check.election import EveryoneKnows, OneLeader, RightLeader

    return [_without_the_failed(kind) for kind in (EveryoneKnows, OneLeader, RightLeader)]


def _without_the_failed(kind: type[Election]) -> Declared:
    from emulators.check.factories import PropertyFactory

    return PropertyFactory(kind, lambda constants: kind(failed=[constants.get("FAILED", -1)]))


LECTURE = Lecture(
    "Replication: the Bully algorithm",
    algorithms={"BullyWithLateFailure": Algorithm(("termination",))},
    promises=("leader_known", "one_leader", "largest_leads", "termination"),
    survives=("crash",),
    devices=(2, 9),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    properties=_properties,
    reads=("leader", "Vote", "STARTER", "FAILED"),
)

"""The declaration of lecture 21: a store whose shards move, with transactions across shards.

Read this package as a model of a small lecture. `store` says what the operations mean, `messages`
and `given` are what students build on, and `no_locks` is the opening example. `properties`
checks the results. The rest decides no points, so write it last: `lost_shards`, `lock_rules` and
`write_rules` find the turn in which the `groups` go wrong, and `picture`, `key_moments` and
`workload` show a run and steer it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Lecture, Limits, Workload
from lectures.lecture21_shards.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared


def _load_properties() -> list[Declared]:
    """Return the properties. They are imported late, since many commands need none."""
    from lectures.lecture21_shards.lock_rules import LockRules
    from lectures.lecture21_shards.lost_shards import NoShardLost
    from lectures.lecture21_shards.properties import SameResult, StrictlySerializable
    from lectures.lecture21_shards.write_rules import WriteRules

    return [NoShardLost, LockRules, WriteRules, SameResult, StrictlySerializable]


def _load_workload() -> Workload:
    from lectures.lecture21_shards.workload import WORKLOAD

    return WORKLOAD


LECTURE = Lecture(
    "Shards and transactions",
    algorithms={
        "NoLocks": Algorithm(("serializable",), survives=(), workload=Workload(), is_flawed=True)
    },
    promises=("no_shard_lost", "same_result", "serializable", "termination"),
    properties=_load_properties,
    survives=("loss", "duplicate", "delay", "partition", "restart"),
    assumes=Assumptions(victims=("BaseGroup",), most_crashes=lambda groups: groups),
    devices=(5, 7),
    needs_clocks=True,
    limits=Limits(time=100.0, messages=5_000),
    # Naming the systems keeps a submission from replacing the clients or the controller.
    harness=("FixedShards", "MovingShards", "Transactions", "MovingTransactions"),
    picture=PICTURE,
    workload=_load_workload,
)

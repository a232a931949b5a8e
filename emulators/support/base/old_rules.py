"""The rules of earlier releases, under which their recordings still replay.

A change that would make a released recording depart needs a rule here, with a new key, and that key
in the rows of all releases so far. The key also goes into `header_schema`.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property

# The keys by which the options of a recording select groups of rules. Their spelling is stored.
UNTIL_0 = "first_release"
ONLY_1_0 = "second_release"
UNTIL_1_1 = "third_release"
UNTIL_1_3 = "fifth_release"
UNTIL_1_4 = "unseeded_numpy"
UNTIL_1_5 = "shifted_operations"
UNTIL_2_0 = "guessed_deadlocks"
MUST_END = "must_end"
OLD_RULE_KEYS = (UNTIL_0, ONLY_1_0, UNTIL_1_1, UNTIL_1_3, UNTIL_1_4, UNTIL_1_5, UNTIL_2_0, MUST_END)

FIRST_BYZANTINE_MODULE = "emulators.check.lying"
"""Where the recordings of the first release have the classes of `emulators.network.byzantine`."""

_IMPLIED_BY = {
    UNTIL_1_1: (UNTIL_0, ONLY_1_0),
    UNTIL_1_3: (UNTIL_1_1,),
    UNTIL_1_5: (UNTIL_1_4,),
    UNTIL_2_0: (UNTIL_1_3, UNTIL_1_5),
}
_KEYS_BY_RELEASE = {
    "0": (UNTIL_0, UNTIL_1_4),
    "1.0": (ONLY_1_0, UNTIL_1_4),
    "1.1": (UNTIL_1_1, UNTIL_1_4),
    "1.2": (UNTIL_1_3, UNTIL_1_4),
    "1.3": (UNTIL_1_3, UNTIL_1_4),
    "1.4": (UNTIL_1_4,),
    "": (UNTIL_1_4,),  # Those above wrote no `release`, so `runs.release_rules` tells them apart.
    "1.5": (UNTIL_1_5,),
    "2.0": (UNTIL_2_0,),
    "2.1": (),
}


def _rule(key: str) -> cached_property[bool]:
    return cached_property(lambda rules: rules.includes(key))


@dataclass(frozen=True)
class OldRules:
    """Which old rules a run follows. In a new run, all of them are false."""

    keys: frozenset[str] = frozenset()

    @classmethod
    def of_recording(cls, release: str, options: Mapping[str, object]) -> OldRules:
        """Return the rules of the release in a header, and those that its options add.

        An old run that is saved again names the current release, and its rules as options.
        """
        rules = cls(frozenset(_KEYS_BY_RELEASE.get(release, ())))
        return rules.with_keys(key for key in OLD_RULE_KEYS if options.get(key))

    def with_keys(self, keys: Iterable[str]) -> OldRules:
        """Return these rules, together with those that `keys` select."""
        return OldRules(self.keys.union(keys))

    def as_options(self) -> dict[str, bool]:
        """Return the options of a header that select these rules."""
        return {key: True for key in OLD_RULE_KEYS if key in self.keys}

    def includes(self, key: str) -> bool:
        """Return whether the rules that `key` selects are in force."""
        return key in self.keys or any(map(self.includes, _IMPLIED_BY.get(key, ())))

    message_text_has_no_fields = _rule(UNTIL_0)
    byzantine_changes_only_value = _rule(UNTIL_0)
    every_sleep_holds_up_round = _rule(UNTIL_0)
    stepping_rounds_timeouts_down = _rule(UNTIL_0)
    """Such a timeout also expires without a last look at the inbox."""
    await_from_ignores_swap = _rule(UNTIL_0)
    swap_puts_picked_message_first = _rule(UNTIL_0)
    swap_causes_polling_error = _rule(UNTIL_0)
    """If rounds begin between two polls of a device, the time counts as its number of polls."""
    threads_share_chosen_message = _rule(UNTIL_0)
    """Under a schedule, two threads of a device may then receive the same message."""

    send_after_instant_entry_fails = _rule(ONLY_1_0)
    """A device that asks, enters the critical section and sends at one time gets a `KeyError`."""
    devices_must_end = _rule(MUST_END)
    """It is a deadlock if all devices wait. Release 1.0 inferred this from the name of a class."""

    user_crash_loses_no_messages = _rule(UNTIL_1_1)
    servers_linger_ignores_latency = _rule(UNTIL_1_1)
    fast_clock_never_times_out_early = _rule(UNTIL_1_1)
    """In a stepped run, its timeout lasts until the next round."""

    swap_converts_nothing = _rule(UNTIL_1_3)
    """A latency, a limit or a clock may then be read in the wrong unit."""
    fifo_ignores_link_rules = _rule(UNTIL_1_3)
    live_run_ignores_workload = _rule(UNTIL_1_3)
    """Its devices then end after one election, for example."""
    deadlock_check_is_coarse = _rule(UNTIL_1_3)
    """It sees no loop variables, takes every timer for a change, and never follows a poll."""

    numpy_ignores_seed = _rule(UNTIL_1_4)
    early_timeout_ignores_operations = _rule(UNTIL_1_4)
    """The device's clock keeps advancing after it has begun or ended an operation."""
    overdue_timer_sets_clock_back = _rule(UNTIL_1_4)
    constructor_reads_global_clock = _rule(UNTIL_1_4)
    """Under a schedule, a device's code outside its tasks does not see the device's own clock."""
    partition_disorders_inbox = _rule(UNTIL_1_4)
    stopped_device_may_go_on = _rule(UNTIL_1_4)
    """It does so in a thread that `finally` starts, through a kept `send`, or in another's hook."""
    every_pause_ends_with_resume = _rule(UNTIL_1_4)
    """That event comes even if another pause still holds the device."""
    invariants_are_unchecked = _rule(UNTIL_1_4)

    faults_shift_operations = _rule(UNTIL_1_5)
    """Clients choose them with the same sequence of random numbers that the network uses."""
    paused_device_may_go_on = _rule(UNTIL_1_5)
    """It finishes its round, its sleeps and timers run out, and `receive_from` ignores it."""
    partition_spares_inboxes = _rule(UNTIL_1_5)
    """The user can also deliver a held message across it."""
    copy_arrives_with_original = _rule(UNTIL_1_5)
    delay_counts_from_now = _rule(UNTIL_1_5)
    """In rounds, it then does nothing to a message that is still on its way, or hastens it."""
    run_ends_during_fault = _rule(UNTIL_1_5)
    """It does so although the user keeps a device paused or holds a message."""
    printing_affects_run = _rule(UNTIL_1_5)
    """A message's `__str__` or a device's `leader` may read the clock or draw a random number."""
    busy_waits_stay_quick = _rule(UNTIL_1_5)
    """Reading the clock takes a millisecond, however long a task has done nothing else."""

    deadlock_may_be_guessed = _rule(UNTIL_2_0)
    """States are compared without the loops that cannot be read, and without much else, and
    not at all after a user's fault. At a limit, requests to enter that have long had no answer
    count as a deadlock too."""


NO_OLD_RULES = OldRules()

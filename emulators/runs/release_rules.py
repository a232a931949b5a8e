"""Finds out which release's rules a recording needs, if its header names no release.

Some releases changed how a run proceeds, and an option restores each older behavior. If a recording
diverges under the current rules, it is replayed with each option that could matter to it. The
option that gets furthest wins.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from emulators.runs.config import RELEASE_OPTIONS
from emulators.simulation.timing.round_timing import LONG_SLEEP

if TYPE_CHECKING:  # not imported at run time, so that an ordinary run starts faster
    from emulators.events.recording_reader import Recorded

COMPATIBILITY_OPTIONS = (*RELEASE_OPTIONS, "must_end", "unseeded_numpy")
"""The fields of `RunConfig` that a recording may need, although its header does not have them."""
_OLD_BYZANTINE_MODULE = "emulators.check.lying"
"""The name by which old recordings refer to Byzantine classes. It must not follow a rename."""


def detect_release_rules(recorded: Recorded, repeat: Callable[[], tuple[int | None, str]]) -> None:
    """Set the compatibility options in a recording's header so that it replays furthest.

    `repeat` replays the recording with the header as it is now. It returns the number of matching
    events (None if the program cannot run), and the first difference (empty if there is none).
    """
    options = recorded.header.options
    # A header that names its release has every option that it needs, as has one with any of them.
    # Each trial replay calls this function again, so filling in the defaults first also prevents an
    # endless recursion.
    is_decided = any(name in options for name in COMPATIBILITY_OPTIONS)
    options.setdefault("unseeded_numpy", not recorded.header.release)  # All such releases had it.
    for name in COMPATIBILITY_OPTIONS:
        options.setdefault(name, False)
    if recorded.header.release or is_decided:
        return
    candidates = _candidate_options(recorded)
    if not candidates:
        return

    best_option = None  # the current rules
    best_matched, best_divergence = repeat()
    for name in candidates:
        if not best_divergence:  # the whole recording replays
            break
        options[name] = True
        matched, divergence = repeat()
        options[name] = False
        if matched is None:
            continue
        gets_further = matched > (best_matched or 0)
        if not divergence or gets_further:
            best_option = name
            best_matched = matched
            best_divergence = divergence
    if best_option is not None:
        options[best_option] = True


def _candidate_options(recorded: Recorded) -> list[str]:
    """Return the compatibility options that could affect the replay of a recording.

    Each option restores a behavior of an earlier release. It is a candidate if the recording shows
    a sign of that behavior. The newest release comes first, because older rules change more.
    """
    from emulators.scenarios.actions import Action

    header = recorded.header
    has_steps = header.type == "stepping"
    candidates = []

    # Up to the fifth release, a swap left times in the unit of the other timing model, a link
    # could not be exempted from a scenario's FIFO channels, and deadlocks were noticed differently.
    # The devices of a live run ended after one election.
    has_action = any(Action.parse(action).kind in ("swap", "live") for action in header.actions)
    links = (header.options.get("network") or {}).get("link", ())
    if has_action or recorded.has_deadlock or any(link.get("fifo") is False for link in links):
        candidates.append("fifth_release")

    # Up to the third release, a device that the user crashed lost no messages, and servers did not
    # wait longer on a slow network, so that a run could end with messages in transit.
    was_cut_off = recorded.ended in ("done", "failed") and recorded.in_transit > 0
    if has_steps or was_cut_off:
        candidates.append("third_release")

    # The second release had a bug that raised a `KeyError` around the critical section.
    if recorded.has_key_error:
        candidates.append("second_release")

    # In the first release, stepped runs had other timeouts, a long sleep held up the round,
    # Byzantine devices changed only the field `value`, and the text of a message had no fields.
    has_long_round = header.type == "sync" and recorded.longest_round >= LONG_SLEEP
    has_byzantine_class = _OLD_BYZANTINE_MODULE in str(header.options.get("network"))
    if has_steps or has_long_round or has_byzantine_class or recorded.has_bare_message:
        candidates.append("first_release")

    # The second release inferred from the name of a class that its devices must end, and then
    # reported a deadlock if they all waited.
    if recorded.has_deadlock:
        candidates.append("must_end")
    return candidates

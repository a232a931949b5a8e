"""Finds out which release's rules a recording needs, if its header names no release.

If such a recording diverges, it is replayed with each group of `OldRules` that could matter to it.
The group that gets furthest wins.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from emulators.engine.simulation.timing.round_timing import LONG_SLEEP
from emulators.support.base import old_rules
from emulators.support.base.old_rules import OLD_RULE_KEYS

if TYPE_CHECKING:  # not imported at run time, so that an ordinary run starts faster
    from emulators.engine.events.recording_reader import Recorded


def detect_release_rules(recorded: Recorded, repeat: Callable[[], tuple[int | None, str]]) -> None:
    """Add to a recording's header the key of the old rules under which it replays furthest.

    `repeat` replays the recording with the header as it is now. It returns the number of matching
    events (None if the program cannot run), and the first difference (empty if there is none).
    """
    options = recorded.header.options
    # Each trial replay calls this function again, and returns here because the keys are filled in.
    if recorded.header.release or any(key in options for key in OLD_RULE_KEYS):
        return
    options.update(dict.fromkeys(OLD_RULE_KEYS, False))
    candidates = _candidate_keys(recorded)
    if not candidates:
        return

    best_key = None  # the current rules
    best_matched, best_divergence = repeat()
    for key in candidates:
        if not best_divergence:  # the whole recording replays
            break
        options[key] = True
        matched, divergence = repeat()
        options[key] = False
        if matched is None:
            continue
        gets_further = matched > (best_matched or 0)
        if not divergence or gets_further:
            best_key = key
            best_matched = matched
            best_divergence = divergence
    if best_key is not None:
        options[best_key] = True


def _candidate_keys(recorded: Recorded) -> list[str]:
    """Return the keys of the old rules of which a recording shows a sign.

    The newest come first, because older rules change more.
    """
    from emulators.engine.scenarios.actions import Action

    header = recorded.header
    has_steps = header.type == "stepping"
    candidates = []

    has_action = any(Action.parse(action).kind in ("swap", "live") for action in header.actions)
    links = (header.options.get("network") or {}).get("link", ())
    if has_action or recorded.has_deadlock or any(link.get("fifo") is False for link in links):
        candidates.append(old_rules.UNTIL_1_3)

    # Servers that did not wait for a slow network could leave messages in transit.
    was_cut_off = recorded.ended in ("done", "failed") and recorded.in_transit > 0
    if has_steps or was_cut_off:
        candidates.append(old_rules.UNTIL_1_1)

    if recorded.has_key_error:
        candidates.append(old_rules.ONLY_1_0)

    has_long_round = header.type == "sync" and recorded.longest_round >= LONG_SLEEP
    has_byzantine_class = old_rules.FIRST_BYZANTINE_MODULE in str(header.options.get("network"))
    if has_steps or has_long_round or has_byzantine_class or recorded.has_bare_message:
        candidates.append(old_rules.UNTIL_0)

    if recorded.has_deadlock:
        candidates.append(old_rules.MUST_END)
    return candidates

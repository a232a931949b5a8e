"""The name, color and sign of each outcome, and the phrases that all verdicts share.

Runs, searches, sweeps and grading each have their own type of result, but take their words from
here, and so do the windows, the player and the site. The few words that the TypeScript code needs
for itself are repeated in `web/player/src/names.ts`, and a test keeps them equal.

An outcome has a value and a name. The value is what JSON and stored results contain, so it never
changes. The name, from `outcome_name`, is what people read.
"""

from __future__ import annotations

from emulators.support.base.phrases import listed

# -- tones

GOOD = "good"
BAD = "bad"
OPEN = "open"
"""The tone of everything that is neither right nor wrong, and needs the user's attention."""
NEUTRAL = ""
"""The tone of something that is only mentioned, such as a property with nothing to check."""

TERMINAL_COLORS = {GOOD: "green", BAD: "red", OPEN: "yellow"}
SIGNS = {GOOD: "✓", BAD: "✗", OPEN: "○", NEUTRAL: "○"}
_TONES_BY_SEVERITY = (GOOD, OPEN, BAD)


def worst(*tones: str) -> str:
    """Return the most severe of the arguments, each of which is `GOOD`, `OPEN` or `BAD`."""
    return max(tones, key=_TONES_BY_SEVERITY.index)


# -- the outcomes of a property

HOLDS = "holds"
VIOLATED = "violated"
BLOCKED = "blocked"
"""Devices wait for something that a fault keeps from them, as the algorithm allows."""
NOTHING_TO_JUDGE = "nothing to judge"
"""The situation that the property is about never arose."""
UNDECIDED = "cannot tell"
NOT_JUDGED = "not judged"
"""The run is unfinished, or the property itself has a mistake."""

# -- names that differ from the value of their outcome

NOTHING_TO_CHECK = "nothing to check"
NOT_CHECKED = "not checked"
NOT_IMPLEMENTED = "not implemented yet"
NOT_TESTED = "not tested"

_NAMES = {
    NOTHING_TO_JUDGE: NOTHING_TO_CHECK,
    NOT_JUDGED: NOT_CHECKED,
    "not yet implemented": NOT_IMPLEMENTED,  # a case, in the results of `grade`
    "to do": NOT_IMPLEMENTED,  # a case, in the checklist of a task
    "could not run": NOT_TESTED,  # a case
}


def outcome_name(value: str) -> str:
    """Return the name that people read for the outcome of a property or of a case."""
    return _NAMES.get(value, value)


# -- shared phrases

FINISHED = "Finished"
NOT_FINISHED = "Not finished"
NOTHING_CHECKED = "no property had anything to check"
PROGRAM_NOT_IMPLEMENTED = f"the program is {NOT_IMPLEMENTED}"
MAX_NAMED_HOLDING = 3
"""If more properties than this hold, a verdict counts them instead of naming them."""


def describe_holds(name: str, *other_names: str) -> str:
    """Return a phrase such as ``fifo holds`` or ``no deadlock, and termination holds``."""
    names = [name, *other_names]
    if "deadlock" in names:
        names.remove("deadlock")
        return f"no deadlock, and {describe_holds(*names)}" if names else "no deadlock"
    return f"{listed(names)} hold" if other_names else f"{name} holds"


def describe_violated(name: str) -> str:
    """Return the phrase which says that the property of this name is violated."""
    return f"{name} is {VIOLATED}"


def count_properties(count: int) -> str:
    """Return a phrase such as ``1 property`` or ``5 properties``."""
    return "1 property" if count == 1 else f"{count} properties"


def describe_holding_count(count: int) -> str:
    """Return a phrase such as ``1 property holds`` or ``5 properties hold``."""
    verb = "holds" if count == 1 else "hold"
    return f"{count_properties(count)} {verb}"


def describe_all_holding(count: int) -> str:
    """Return the phrase which says that each of two or more properties holds."""
    return "both properties hold" if count == 2 else f"all {count} properties hold"


def describe_nothing_to_check(subject: str | int) -> str:
    """Return a phrase such as ``2 had nothing to check``, for a count or a property's name."""
    return f"{subject} had {NOTHING_TO_CHECK}"


def format_not_implemented(*parts: str) -> str:
    """Return the line that lists the unfinished parts of an exercise."""
    return f"{NOT_IMPLEMENTED.capitalize()}: {'; '.join(parts)}"


def format_cannot_tell(reason: str) -> str:
    """Return the line of a command that has reached no result."""
    return f"{UNDECIDED.capitalize()}: {reason}"

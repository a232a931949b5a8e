"""Checks what an algorithm promises when the user has not named any properties.

The user did not ask for these checks, so one that a search cannot decide must not spoil the whole
answer. It is skipped and reported as undecided, and the search is repeated without it. As in a
plain run, an unfinished program is not blamed for anything that such a check finds.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from emulators.execution.properties.property_verdict import PropertyVerdict
from emulators.search.explore import budget
from emulators.search.explore.answer import UNKNOWN, ExploreAnswer
from emulators.search.explore.search_options import SearchOptions
from emulators.support.base.outcomes import UNDECIDED
from emulators.support.base.usage_error import UsageError

_ALWAYS_CHECKED = ("deadlock", "no_failure")
"""The properties that are checked no matter what the algorithm promises."""


def with_promised_checks(options: SearchOptions) -> SearchOptions:
    """Return options that check for deadlocks and for everything that the algorithm promises."""
    checks = tuple(dict.fromkeys(("deadlock", *options.config.promises)))
    return replace(options, checks=checks, unasked=True)


def search_checkable_promises(
    options: SearchOptions, search: Callable[[SearchOptions], ExploreAnswer]
) -> tuple[SearchOptions, ExploreAnswer]:
    """Search with fewer and fewer promises, until all that remain can be checked.

    Promises are the properties that the algorithm declares. If a search is inconclusive or raises
    `UsageError`, the promises to blame are skipped and the search is repeated. A positive answer
    lists the skipped ones as undecided.

    Returns the options of the last search, and its answer.
    """
    if options.todos:
        answer = ExploreAnswer(UNKNOWN, todos=list(options.todos))
        answer.give_up_as_unfinished()
        return options, answer

    skipped: dict[str, str] = {}  # the reason for each promise that is left out
    while True:
        remaining = tuple(name for name in options.checks if name not in skipped)
        options = replace(options, checks=remaining)
        promises = [name for name in remaining if name not in _ALWAYS_CHECKED]
        try:
            answer = search(options)
            obstacle = _describe_obstacle(answer)
            uncheckable = answer.uncheckable
        except UsageError as error:
            if not promises:
                raise
            obstacle = str(error)
            uncheckable = {}
        if not obstacle or not promises:
            break
        # If no particular promise is to blame, all are skipped.
        blamed = {name: reason for name, reason in uncheckable.items() if name in promises}
        skipped |= blamed or dict.fromkeys(promises, obstacle)
    if answer.todos:
        answer.give_up_as_unfinished()
    if answer.holds:
        for name, reason in skipped.items():
            answer.judgements.append(PropertyVerdict(name, "", UNDECIDED, reason))
    return options, answer


def _describe_obstacle(answer: ExploreAnswer) -> str | None:
    """Return what kept a search from checking the algorithm's promised properties.

    The caller repeats the search with fewer properties if there is such an obstacle. So the result
    is None both if there is none and if repeating would not help, for example because time has run
    out.
    """
    if answer.delay_warning:
        return None  # `run_search` deals with this by searching in rounds.
    if answer.verdict != UNKNOWN or answer.todos or answer.interrupted or budget.is_exhausted():
        return None
    return answer.because[0]  # `because` lists the main reason first

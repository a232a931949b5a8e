"""Search for a broken promise that nobody has asked for: one that cannot be judged is left out."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from emulators.base.usage_error import UsageError
from emulators.explore import budget
from emulators.explore.answer import UNKNOWN, ExploreAnswer
from emulators.explore.search_options import SearchOptions
from emulators.properties.property_verdict import UNDECIDED, PropertyVerdict
from emulators.runs.verdict import untouched_parts

_ANYWAY = ("deadlock", "no_failure")
"""What every search looks for."""


def with_promised_checks(options: SearchOptions) -> SearchOptions:
    """Return the options of a search that checks what the algorithm promises, and for deadlocks."""
    checks = tuple(dict.fromkeys(("deadlock", *options.config.promises)))
    return replace(options, checks=checks, unasked=True)


def search_checkable_promises(
    options: SearchOptions, search: Callable[[SearchOptions], ExploreAnswer]
) -> tuple[SearchOptions, ExploreAnswer]:
    """Search with as many promises as can be judged; return the last question and its answer."""
    left_out: dict[str, str] = {}
    if untouched_parts(options.config):
        left_out = dict.fromkeys(_promises(options), _UNFINISHED)
    while True:
        kept = tuple(name for name in options.checks if name not in left_out)
        options = replace(options, checks=kept)
        promises = _promises(options)
        try:
            answer = search(options)
            reason = _obstacle(answer)
        except UsageError as error:
            if not promises:
                raise
            reason = str(error)
        if not reason or not promises:
            break
        named = [name for name in promises if reason.startswith(f"{name}: ")]
        left_out |= {name: reason.removeprefix(f"{name}: ") for name in named or promises}
    if answer.holds:
        answer.judgements += (
            PropertyVerdict(name, "", UNDECIDED, why) for name, why in left_out.items()
        )
    return options, answer


_UNFINISHED = "the program is not implemented yet"


def _promises(options: SearchOptions) -> list[str]:
    return [name for name in options.checks if name not in _ANYWAY]


def _obstacle(answer: ExploreAnswer) -> str:
    """Return why a search with fewer promises may say more, or an empty text."""
    example = answer.counterexample
    if answer.delay_warning:
        return ""
    if answer.todos:
        return _UNFINISHED if example and example.violation.property not in _ANYWAY else ""
    is_open = answer.verdict == UNKNOWN and not (answer.interrupted or budget.is_exhausted())
    return answer.because[0] if is_open else ""

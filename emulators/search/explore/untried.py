"""Lists what could happen to a program but not in a search, so that no verdict is overrated."""

from __future__ import annotations

from collections.abc import Iterator

from emulators.search.explore.fault_model import FaultModel, Faults
from emulators.search.explore.search.global_states import TransitionSystem
from emulators.search.explore.search_options import SearchOptions

EARLY_TIMEOUTS = "early timeouts"
_FAULT_NAMES = ("loss", "duplicate", "crash", "restart")
"""How an algorithm declares that it survives each kind of fault, in the order of `Faults`."""


def list_untried(
    options: SearchOptions, fault_model: FaultModel, system: TransitionSystem
) -> dict[str, str]:
    """Return what a finished search has not tried, as a mapping from short phrases to hints.

    A hint names the option that would try it. The hint is "" if that does not matter for this
    program.
    """
    config = options.config
    untried = {f"numbers of devices other than {config.devices}": ""}

    bounds = system.program.bounds
    if any(automaton.is_worker for automaton in system.automata):
        if bounds.work:  # how often a worker enters its critical section
            untried[f"more entries than {bounds.work}"] = ""
        if bounds.eager:
            untried["later requests to enter"] = ""

    if options.in_rounds:
        untried["late messages"] = ""
    if any(system.program.fifo_senders):
        untried["reordered messages"] = ""

    if not options.in_rounds and _has_deferred_timeouts(system):
        untried[EARLY_TIMEOUTS] = (
            "timeouts that expire while a message is in transit or a device can act (--timeouts)"
        )

    untried.update(_untried_faults(options, fault_model))

    # Some faults may have been tried only on some channels or devices.
    scope = fault_model.scope
    channel_count = config.devices * (config.devices - 1)
    if scope.losses is not None and len(scope.losses) < channel_count:
        untried["losses on other channels"] = ""
    if scope.duplicates is not None and len(scope.duplicates) < channel_count:
        untried["duplicates on other channels"] = ""
    if scope.crashes is not None and len(set(scope.crashes)) < config.devices:
        untried["other victims"] = ""
    return untried


def _has_deferred_timeouts(system: TransitionSystem) -> bool:
    """Return whether devices have timeouts that the search let expire only as a last resort."""
    if system.program.early_timeouts:
        return False
    return any(
        automaton.timeout_steps(state)
        for automaton in system.automata
        for state in automaton.states
    )


def _untried_faults(options: SearchOptions, fault_model: FaultModel) -> Iterator[tuple[str, str]]:
    """Yield a (phrase, hint) pair for each kind of fault, saying what was not tried.

    The hint repeats the phrase with the option that would try it. There is one only if the
    algorithm must survive that fault, or if its limit came from the scenario rather than from the
    user. Otherwise the hint is "".
    """
    must_survive = options.config.declared_algorithm.survives or ()
    if fault_model.byzantine:
        yield "other Byzantine devices", ""
    elif "byzantine" in must_survive:
        yield "Byzantine devices", "Byzantine devices, which it must survive (--byzantine 0)"
    else:
        yield "Byzantine devices", ""

    # Each field of `Faults` is a plural noun, and also the name of a command-line option.
    for fault, plural, limit in zip(_FAULT_NAMES, Faults._fields, fault_model.faults, strict=True):
        if limit:
            phrase = f"more {plural} than {limit}"
            user_set_limit = getattr(options.faults, plural) != 0
            hint = "" if user_set_limit else f"{phrase} (--{plural} {limit + 1})"
            yield phrase, hint
        elif fault in must_survive and not options.in_rounds:
            yield plural, f"{plural}, which it must survive (--{plural} 1)"
        else:
            yield plural, ""

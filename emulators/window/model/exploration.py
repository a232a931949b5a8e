"""The window's "Can anything go wrong from here?", which the thread of the run works out."""

from __future__ import annotations

from collections.abc import Callable

from emulators.window.model.run_controller import Walk


def explore_from_here(walk: Walk, is_canceled: Callable[[], bool], check: str = "") -> None:
    """Search from the current step, and report the answer. Open a counterexample as a branch.

    `check` is an argument of ``explore --check``. The search polls `is_canceled`.
    """
    # The model checker is slow to import.
    from emulators.commands.branch_search import open_counterexample, search_from_here
    from emulators.explore import budget

    def report_progress(states: int, depth: int, frontier: int) -> None:
        budget.raise_if_canceled()
        walk.report("searched", states)

    walk.pause()
    walk.rebuild_if_closed()
    walk.report("searched", 0)
    try:
        with budget.cancelable(is_canceled):
            result = search_from_here(walk.config, walk.stepper, report_progress, check)
    finally:
        walk.report("searched", None)

    example = result.answer.counterexample
    if example is not None:
        with walk.edits.editing_run():
            open_counterexample(walk.config, walk.stepper, example)
        walk.show_failure()
    walk.report("noted", "\n".join(result.lines()))

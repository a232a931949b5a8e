"""The window's "Can anything go wrong from here?", which the thread of the run works out."""

from __future__ import annotations

from collections.abc import Callable

from emulators.window.model.run_controller import Walk


def explore_from_here(walk: Walk, is_canceled: Callable[[], bool], check: str = "") -> None:
    """Search from the current step, and report the answer. Open a counterexample as a branch.

    `check` is an argument of ``explore --check``. The search polls `is_canceled`.
    """
    from emulators.commands import branch_search  # The model checker is slow to import.

    def report_progress(states: int, depth: int, frontier: int) -> None:
        if is_canceled():
            raise KeyboardInterrupt
        walk.report("searched", states)

    walk.pause()
    walk.rebuild_if_closed()
    walk.report("searched", 0)
    try:
        result = branch_search.search_from_here(walk.config, walk.stepper, report_progress, check)
    finally:
        walk.report("searched", None)

    example = result.answer.counterexample
    if example is not None:
        with walk.edits.editing_run():
            branch_search.open_counterexample(walk.config, walk.stepper, example)
        walk.show_failure()
    walk.report("noted", "\n".join(result.lines()))

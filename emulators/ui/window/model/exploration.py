"""Answers the window's "Can anything go wrong from here?", in the thread of the run."""

from __future__ import annotations

from collections.abc import Callable

from emulators.ui.window.model.run_controller import RunController
from emulators.ui.window.model.run_reports import RunReport


def explore_from_here(
    controller: RunController, is_canceled: Callable[[], bool], check: str = ""
) -> None:
    """Search from the current step, and report the answer. Open a counterexample as a branch.

    `check` is an argument of ``explore --check``. The search polls `is_canceled`.
    """
    # The model checker is slow to import.
    from emulators.commands.branch_search import open_counterexample, search_from_here
    from emulators.search.explore import budget

    def report_progress(states: int, depth: int, frontier: int) -> None:
        budget.raise_if_canceled()
        controller.report(RunReport.SEARCHED, states)

    controller.pause()
    controller.rebuild_if_closed()
    controller.report(RunReport.SEARCHED, 0)
    try:
        with budget.cancelable(is_canceled):
            result = search_from_here(controller.config, controller.stepper, report_progress, check)
    finally:
        controller.report(RunReport.SEARCHED, None)

    counterexample = result.answer.counterexample
    if counterexample is not None:
        with controller.edits.editing_run():
            open_counterexample(controller.config, controller.stepper, counterexample)
        controller.go_to_first_failure()
    controller.show_note("\n".join(result.format_lines()))

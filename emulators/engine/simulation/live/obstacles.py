"""What keeps a device from accepting a request or a timeout of the user.

The run uses these functions to refuse an action, and the menus to disable it beforehand. So they
only read, and they work for any run, even one in which the user has never acted. Each function that
is named `explain_…` returns the reason for a refusal, or an empty string if there is none.
"""

from __future__ import annotations

from emulators.engine.scenarios.workload import ClientRequest, Workload, matches_selector
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.support.bootstrap.file_locations import IN_BROWSER


def explain_missing_clock(run: Simulation, consequence: str) -> str:
    """Return an error message if a run has no clock, and otherwise an empty string.

    A run has no clock if it follows a schedule of `explore`. `consequence` completes the message,
    as in "cannot be live".
    """
    if run.timing.is_scheduled:
        return f"a run found by explore has no clock, and {consequence}"
    return ""


def explain_missing_timers(run: Simulation) -> str:
    """Return why no device of a run can time out, or an empty string if devices can."""
    if run.awaits_start_request:
        return "no timer is running, since the run has not started"
    return explain_missing_clock(run, "no timeouts")


def needs_live_run(port: Port, request: ClientRequest, workload: Workload) -> bool:
    """Return whether the automatic clients have to be switched off for a request."""
    # A workload that `needs_restart` can only be made live from the beginning of its run.
    if request.only_live or (request.must_precede_run and workload.needs_restart):
        return True
    return matches_selector(port.device, workload.clients)


def explain_missed_start(run: Simulation, request: ClientRequest) -> str:
    """Return an error message if a request comes too late, and otherwise an empty string.

    Only a request that has to be made before the run starts can come too late.
    """
    if not request.must_precede_run or run.awaits_start_request:
        return ""
    if run.critical_section.is_manual:
        return "the run has already started; go back to its beginning"
    how = "Live, in the menu beside Run" if IN_BROWSER else "--live"
    return f"this needs a live run that has not started; start again with {how}"


def explain_device_down(run: Simulation, port: Port, workload: Workload) -> str:
    """Return an error message if a device cannot take requests because it is down or has ended.

    Return an empty string if the device can take them.
    """
    if port.main_task is None:
        return f"device {port.index} is down; restart it first"
    if not port.ended:
        return ""
    is_client = matches_selector(port.device, workload.clients)
    if is_client and not has_failed(run, port):
        return ""  # a client that has ended normally gets a new main task for the request
    return f"device {port.index} has ended; restart it first"


def has_finished(run: Simulation, port: Port) -> bool:
    """Return whether a device's main task has returned, as opposed to crashing or failing."""
    return port.ended and port.main_task is not None and not has_failed(run, port)


def can_resume(run: Simulation, workload: Workload) -> bool:
    """Return whether a run would go on live from where it is by means of the workload's `resume`.

    A run that can do without it does so, because only then can it be explored.
    """
    has_been_live = run.critical_section.is_manual
    if workload.resume is None or has_been_live or run.timing.is_scheduled:
        return False
    return workload.needs_restart or any(has_finished(run, port) for port in run.ports.values())


def would_start_over(run: Simulation, request: ClientRequest, workload: Workload) -> bool:
    """Return whether a run starts over for a request that needs it to be live.

    That gives the cleaner scene, so a run that can resume only does so to keep the user's actions.
    """
    keeps_actions = run.has_user_acted and can_resume(run, workload)
    return workload.needs_restart and (request.must_precede_run or not keeps_actions)


def would_come_back(run: Simulation, port: Port, workload: Workload) -> bool:
    """Return whether a device has finished, but would serve again if the run went on live."""
    if not can_resume(run, workload) or not has_finished(run, port):
        return False
    return not matches_selector(port.device, workload.clients)


def has_failed(run: Simulation, port: Port) -> bool:
    """Return whether a device has ended, and a failure has been reported for it."""
    return port.ended and any(failure.device == port.index for failure in run.failures)

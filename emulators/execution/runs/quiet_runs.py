"""Says why a stepped run has gone quiet: who waits for what, and which action may let it go on.

The actions have the names that the menus give them.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.value_text import format_message
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.simulation.live.requests import accepted_requests
from emulators.engine.simulation.live.timeouts import running_timeouts
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.engine.simulation.timing.interface import A_MESSAGE
from emulators.support.base.deadlock_rules import QUIET_PERIOD
from emulators.support.base.phrases import devices, listed, wait_or_waits


class _Obstacle(NamedTuple):
    """Something that may keep a run from going on, and the action that removes it."""

    clause: str
    action: str


def describe_idle_step(
    run: SteppingEmulator, operations: Sequence[tuple[int | None, str]], is_silent: bool
) -> str | None:
    """Return the headline of an ``idle`` step, or None if the text of its event says enough.

    `operations` are the open ones, each with its client. The run `is_silent` if no message has
    been received for a long time, although devices that count time may go on sending.
    """
    if run.awaits_start_request:
        return None
    open_work = _describe_open_work(run, operations)
    is_quiet = run.is_waiting or is_silent
    requests = _list_requests(run) if open_work is None and run.is_live else []
    obstacles = _list_lasting_faults(run, is_stuck=is_quiet and not requests)
    if not obstacles and is_quiet and not requests:
        obstacles = _list_unrepaired_loss(run)

    if is_quiet:
        waits = open_work or _describe_waiting_devices(run, bool(requests) and not obstacles)
    else:
        waits = open_work or "messages still flow"
    if obstacles:
        faults = listed(obstacle.clause for obstacle in obstacles)
        advice = f"{faults}: try {_join_actions(obstacles)}"
        return advice if waits is None else f"{waits}; {advice}"
    if not is_quiet:
        return open_work and f"{open_work}, although messages still flow"
    if waits is None:
        return "no device is running: try Restart"

    if requests:
        action = "the request " + " or ".join(f"“{name}”" for name in requests[:2])
    else:
        action = "Time out now" if any(running_timeouts(run)) else "Restart"
    silence = "nothing happens until you act" if run.is_waiting else "nothing arrives"
    return f"{waits}, and {silence}: try {action}"


def suggest_remedy(run: SteppingEmulator) -> str | None:
    """Return the actions that may help a run that has ended with devices waiting, if any."""
    obstacles = _list_lasting_faults(run, is_stuck=True) or _list_unrepaired_loss(run)
    return f"{_join_actions(obstacles)} may let the run go on" if obstacles else None


def _list_requests(run: SteppingEmulator) -> list[str]:
    workload = run.workload()
    with beside_run(run.scheduler):
        names = [name for device in run.devices for name in accepted_requests(device, workload)]
    return [name.replace("_", " ") for name in dict.fromkeys(names)]


def _join_actions(obstacles: Sequence[_Obstacle]) -> str:
    return " or ".join(dict.fromkeys(obstacle.action for obstacle in obstacles))


def _list_lasting_faults(run: SteppingEmulator, is_stuck: bool) -> list[_Obstacle]:
    """List the faults in effect. A run `is_stuck` if its devices wait for more than a request."""
    if run.fault_injector is None:
        return []
    obstacles = []
    if paused := _list_paused_devices(run):
        clause = f"{devices(paused)} {_is_or_are(paused)} still paused"
        obstacles.append(_Obstacle(clause, "Resume"))
    held = [message.envelope for message in run.waiting() if message.is_held]
    if held and run.holds_messages:
        subject = f"{_name_message(held[0])} is" if len(held) == 1 else f"{len(held)} messages are"
        obstacles.append(_Obstacle(f"{subject} still held", "Release"))
    if crashed := run.lifecycle.crashed_devices:
        obstacles.append(_Obstacle(f"{devices(crashed)} {_is_or_are(crashed)} down", "Restart"))
    # Healing brings back no lost message, so it helps only while the devices keep sending.
    repair = "Undo" if is_stuck and not held and _has_stopped_resending(run) else "Heal"
    if repair == "Undo" and not run.has_user_acted:
        return obstacles
    if splits := run.fault_injector.partition_sides:
        is_one_link = [[len(side) for side in sides] for sides in splits] == [[1, 1]]
        clause = "a link is cut" if is_one_link else "the network is split"
        obstacles.append(_Obstacle(clause, repair))
    if run.loses_messages:
        obstacles.append(_Obstacle("your rule still loses messages", repair))
    return obstacles


def _has_stopped_resending(run: SteppingEmulator) -> bool:
    loss_time = run.last_loss_time
    if loss_time is None:
        return False
    is_at_standstill = run.is_waiting or run.deadlocked
    return is_at_standstill or run.time - loss_time >= QUIET_PERIOD


def _list_unrepaired_loss(run: SteppingEmulator) -> list[_Obstacle]:
    envelope = run.find_unrepaired_loss() if run.has_user_acted else None
    return [] if envelope is None else [_Obstacle(f"{_name_message(envelope)} was lost", "Undo")]


def _name_message(envelope: Envelope) -> str:
    return f"{format_message(envelope)} to device {envelope.destination}"


def _describe_open_work(
    run: SteppingEmulator, operations: Sequence[tuple[int | None, str]]
) -> str | None:
    if requests := [*run.open_requests(), *operations]:
        device, request = requests[-1]
        return f"device {device}'s “{request}” is still open"
    section_requests = run.critical_section.requests
    if section_requests is not None and (waiting := section_requests.waiting_devices):
        return f"{devices(waiting)} {wait_or_waits(waiting)} to enter"
    return None


def _describe_waiting_devices(run: SteppingEmulator, awaits_request: bool) -> str | None:
    """Say who waits, among the devices that run. Return None if none does."""
    paused = _list_paused_devices(run)
    ports = [port for port in run.running_ports() if port.index not in paused]
    if not ports:
        return None
    waiting = [port.index for port in ports]
    is_everyone = len(waiting) == len(run.ports) > 2
    subject = "all devices" if is_everyone else devices(waiting)
    reasons = {port.main_task.wait_reason or A_MESSAGE for port in ports if port.main_task}
    awaited = reasons.pop() if len(reasons) == 1 else A_MESSAGE
    return f"{subject} {wait_or_waits(waiting)} for {'a request' if awaits_request else awaited}"


def _list_paused_devices(run: SteppingEmulator) -> list[int]:
    paused = set() if run.fault_injector is None else run.fault_injector.paused_by_user
    return [port.index for port in run.running_ports() if port.index in paused]


def _is_or_are(indices: Sequence[int]) -> str:
    return "is" if len(indices) == 1 else "are"

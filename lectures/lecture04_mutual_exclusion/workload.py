"""The requests with which a user starts an election in a live run, in lectures 4 and 7.

The programs end after one election. A live run keeps their devices, and runs the same code from its
initial state for each further election, so that a leader can crash, be replaced, and come back.

Mutual exclusion needs no workload here, because every `WorkerDevice` accepts the request `enter`.
"""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, attribute, index_of, live, peek

# Values of the constant `STARTER` that are not the index of a device.
_ALL_DEVICES = -1
_NO_DEVICE = -2
_REELECTION = -3  # No device starts by itself, and one that knows its leader takes part again.


def _can_start_alone(device: object) -> bool:
    """Return whether a device can be made to start an election while the others do not."""
    has_start_method = hasattr(device, "start_election") or hasattr(device, "_pass_on")
    return has_start_method and live.defines(device, "STARTER")


def _can_repeat(device: object) -> bool:
    return _can_start_alone(device) and hasattr(device, "handle_vote")


def _has_reelections(device: object) -> bool:
    return bool(live.defined(device, "STARTER") == _REELECTION)


def _knows_leader(device: object) -> bool:
    return attribute(device, "leader") not in (None, -1)


def _forget_election(device: Any) -> None:
    for name, value in list(vars(device).items()):
        if hasattr(type(device), name) and not callable(value):  # The class has its default.
            del vars(device)[name]
    type(device).__init__(device, index_of(device), peek.number_of_devices(device), device.medium)


def _explain_refusal(device: object) -> str:
    """Say why a device cannot start an election now, or return an empty string if it can."""
    index = index_of(device)
    if live.defines(device, "FAILED") and live.defined(device, "FAILED") == index:
        return f"device {index} does nothing, because FAILED is set to its index"
    if _knows_leader(device):
        # A program whose `run` never returns would not be reset on the other devices.
        return "" if live.was_made_server(device) else f"device {index} already knows its leader"
    if attribute(device, "election") is True or attribute(device, "participated") is True:
        return f"device {index} is already taking part in an election"
    return ""


def _start_election(device: Any) -> None:
    """Make a device start an election, and keep the others from starting one by themselves."""
    if _knows_leader(device):
        _forget_election(device)
        live.set_constant(device, "STARTER", _REELECTION)
    elif not _has_reelections(device):
        live.set_constant(device, "STARTER", _NO_DEVICE)

    if hasattr(device, "start_election"):
        device.start_election()
    else:  # `ChangRoberts` has no such method, so do what its `run` does.
        is_decided = False
        device._participated = True
        device._pass_on(index_of(device), is_decided)


def _start_all_devices(device: object) -> None:
    live.set_constant(device, "STARTER", _ALL_DEVICES)


def _run_elections(device: Any) -> None:
    """Run a device's program once for each election. A restarted device starts one."""
    if _can_repeat(device) and live.has_crashed_before(device) and not _explain_refusal(device):
        live.set_constant(device, "STARTER", _REELECTION)
        _start_election(device)
    device.run()
    _join_later_elections(device)


def _resume(device: Any) -> None:
    """Let a device whose election was over before the run became live take part in later ones."""
    live.set_constant(device, "STARTER", _REELECTION)
    _join_later_elections(device)


def _join_later_elections(device: Any) -> None:
    # A device that ends without a leader has failed, and stays out.
    while _can_repeat(device) and _knows_leader(device):
        live.make_server(device)  # It cannot tell which election will be the last.
        _await_election(device)
        device.run()


def _await_election(device: Any) -> None:
    """Wait until a device that knows its leader has joined another election."""
    votes: list[Any] = []
    while not votes:
        device.medium.wait_for_next_round()
        if not _knows_leader(device):  # The user has made it start an election.
            return
        votes = [vote for vote in device.medium.receive_all() if _reopens_election(device, vote)]
    _forget_election(device)
    for vote in votes:
        device.handle_vote(vote)


def _reopens_election(device: Any, vote: Any) -> bool:
    """Return whether a vote concerns a device that knows its leader.

    Late votes of the first election do not, so that it takes the same course as in any other run.
    """
    if not _has_reelections(device):
        return False
    if attribute(vote, "_decided"):
        return bool(attribute(vote, "_vote") != attribute(device, "leader"))
    is_bully_answer = hasattr(device, "start_election") and vote.source > index_of(device)
    return not is_bully_answer


ELECTION_WORKLOAD = Workload(
    {
        "elect": ClientRequest(
            _start_election,
            to=_can_start_alone,
            words="start an election",
            refuses=_explain_refusal,
            begins_run=True,
            before_run=False,
        ),
        "start": ClientRequest(_start_all_devices, words="let all devices start", begins_run=True),
    },
    from_start=True,
    run=_run_elections,
    resume=_resume,
)

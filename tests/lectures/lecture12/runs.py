"""Chooses the runs for the suite of lecture 12, and limits them so that a flood stays cheap."""

from functools import partial
from itertools import combinations

from emulators.api.lectures import Event, Limits
from emulators.api.suites import Adversary, Runs, Submission
from lectures.lecture12_aodv import original
from tests.lectures.lecture12.checks import floods_end

SYNC = ("sync",)
ASYNC = ("async",)
BOTH_TYPES = ("sync", "async")

USUAL_LIMITS = Limits(rounds=3000, time=300, messages=20_000)
"""These are enough even for a program that handles only one message per round."""
LARGE_LIMITS = USUAL_LIMITS._replace(messages=250_000)
SHORT_LIMITS = USUAL_LIMITS._replace(rounds=300, time=30)
"""For runs that are not expected to end by themselves."""

FEW_DEVICES = [{"devices": (3, 4), "seeds": 10}, {"devices": (5, 6), "seeds": 5}]
"""Smaller runs that a report may show instead of a long one."""
SPARSE_NETWORK = {"probability_arc": 0.3}


# -- programs that flood, or do not end


def apply_to_all_devices(message_filter):
    """Return a `network` option under which a subclass of `Liar` filters what each device sends."""

    def build_scenario(size, seed):
        entries = [{"device": device, "class": message_filter} for device in range(size)]
        return {"byzantine": entries}

    return build_scenario


def contain_floods(submission, message_filter):
    """Return a `network` option that stops the program's endless floods, or None if it has none.

    An endless flood would hide everything that does work. A pilot run detects it, and the option
    then applies `message_filter`, which drops repeated requests, to all devices.
    """
    pilot_runs = submission.runs(types=SYNC, devices=(20,), seeds=1, limits=USUAL_LIMITS)
    if pilot_runs.floods(floods_end):
        return apply_to_all_devices(message_filter)
    return None


def is_endless(submission, network):
    """Return whether a pilot run in a `network` does not end by itself."""
    pilot_runs = submission.runs(
        types=ASYNC, devices=(10,), seeds=1, network=network, limits=USUAL_LIMITS
    )
    return pilot_runs.floods()


def build_runs(
    submission, devices, *, network=None, limits=USUAL_LIMITS, smaller=FEW_DEVICES, **options
):
    """Return runs as `Submission.runs` does, with shorter limits if a pilot run does not end.

    Not ending need not be a mistake: a file from the original course may take a device offline.
    """
    if submission.is_original:
        devices = original.choose_sizes(submission, devices)
        smaller = ()
    if is_endless(submission, network):
        limits = SHORT_LIMITS._replace(messages=limits.messages)
    return submission.runs(
        devices=devices, network=network, limits=limits, smaller=smaller, **options
    )


def build_sparse_runs(submission, **options):
    """Return short runs in networks so sparse and varied that any two devices are distant in some.

    They have at least 10 devices, on which a file from the original course may rely.
    """
    return submission.with_seeds(2).runs(
        types=ASYNC,
        devices=(10, 11, 13, 16),
        settings={"probability_arc": 0.2},
        mix=(),
        limits=SHORT_LIMITS,
        **options,
    )


# -- slow and faulty networks


def build_runs_with_slow_links(submission, network):
    """Return runs in which a third of the links are slow, so that replies take unexpected routes.

    `network` is a function that returns the rest of the scenario, or None.
    """
    # The original course names no delays, so a program may stop after a few quiet seconds.
    latency = "0.5s" if submission.is_original else "1.5s"

    def build_scenario(size, seed):
        slow_links = [
            {"from": low, "to": high, "both": True, "latency": latency}
            for low, high in combinations(range(size), 2)
            if (low + high + seed) % 3 == 0
        ]
        scenario = network(size, seed) if network else {}
        return {**scenario, "link": slow_links}

    return submission.runs(
        types=ASYNC,
        devices=(11,),
        seeds=2,
        network=build_scenario,
        settings=SPARSE_NETWORK,
        mix=(),
        limits=USUAL_LIMITS,
    )


def build_echo_runs(submission: Submission) -> Runs:
    """Return runs in which requests come back to their senders before all data has arrived.

    A third of the links are slow in one direction. The network is dense, so a request gets to the
    far end of such a link on a detour, and returns in the fast direction.
    """

    def build_scenario(size: int, seed: int) -> dict[str, object]:
        slow_links = [
            {"from": low, "to": high, "latency": "1.5s"}
            for low, high in combinations(range(size), 2)
            if (low + high + seed) % 3 == 0
        ]
        return {"link": slow_links}

    return submission.runs(
        types=ASYNC,
        devices=(11,),
        seeds=1,
        network=build_scenario,
        settings={"probability_arc": 0.5},
        mix=(),
        limits=Limits(time=3, messages=USUAL_LIMITS.messages),
    )


def build_slow_runs(submission, devices, seeds):
    """Return runs in a sparse network whose latency varies so much that replies cross."""
    return submission.runs(
        types=ASYNC,
        devices=devices,
        seeds=seeds,
        latency=(0, 2),
        settings=SPARSE_NETWORK,
        limits=Limits(time=200, messages=20_000),
    )


def build_reordering_runs(submission, runs):
    """Return runs in which messages are delayed and reordered. `runs` is their number.

    The adversary normally chooses the delays. The original course asks for less, so its files get
    ordinary runs with long delays instead, with `runs` seeds.
    """
    if submission.is_original:
        return build_slow_runs(submission, devices=(12, 16), seeds=runs)
    return submission.stress(runs=runs)


def choose_any_device(size, seed):
    return seed % size


def choose_inner_device(size, seed):
    """Return any device but the first and the last one, which are edge cases."""
    return 1 + (seed - 1) % (size - 2)


def choose_outer_device(size, seed):
    """Return the first and the last device in turn."""
    return 0 if seed % 2 == 1 else size - 1


def build_crash_runs(
    submission,
    devices,
    seeds,
    max_latency=0.1,
    link_probability=0.4,
    choose_victim=choose_any_device,
):
    """Return runs in which one device crashes while data is on its way.

    A high `link_probability` gives alternative routes, and a low one gives long routes.
    """

    def build_scenario(size, seed):
        crash_time = max_latency * (3 + seed % 10)  # after 3 to 12 slow hops
        return {"crash": [{"device": choose_victim(size, seed), "at": f"{crash_time:.1f}s"}]}

    return submission.runs(
        types=ASYNC,
        devices=devices,
        seeds=seeds,
        network=build_scenario,
        latency=(max_latency / 10, max_latency),
        settings={"probability_arc": link_probability},
        limits=Limits(time=40),
        smaller=() if submission.is_original else FEW_DEVICES,
    )


class CrashRelay(Adversary):
    """Crashes the first device that would have to pass on a message of the class `class_name`."""

    def __init__(self, class_name: str) -> None:
        self._class_name = class_name
        self._has_crashed = False

    def on_send(self, event: Event) -> None:
        """Crash the receiver of a message, if it is in the middle of the route."""
        envelope = event.envelope
        if self._has_crashed or not envelope.is_a(self._class_name):
            return
        route_ends = (envelope.fields.get("first"), envelope.fields.get("last"))
        inner_devices = range(1, len(self.run.ports) - 1)  # The other two are edge cases.
        receiver = envelope.destination
        if receiver in inner_devices and receiver not in (envelope.sender, *route_ends):
            self._has_crashed = True
            self.crash(receiver)


def build_broken_route_runs(submission: Submission, class_name: str) -> Runs:
    """Return runs in which a crash swallows a message of this class in the middle of its route.

    A crash at a fixed time rarely does, because such a message is in transit only briefly.
    """
    return submission.runs(
        types=ASYNC,
        devices=(10,),
        seeds=3,
        adversary=partial(CrashRelay, class_name),
        latency=(0.01, 0.1),
        settings={"probability_arc": 0.4},
        mix=(),
        limits=Limits(time=40),
    )

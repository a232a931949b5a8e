"""Searches for routing loops in all orders of the messages of a few competing route discoveries.

A program draws its network and the destinations of its data at random. The suite sets both by
choosing the random numbers. A story then brings the discoveries to the point where a search starts.
"""

from dataclasses import dataclass, replace
from itertools import combinations, pairwise

from emulators.api.lectures import attribute, peek
from lectures.lecture12_aodv.hops import DATA, REPLY, REQUEST, get_neighbors

DESTINATION = 0
"""The device for which the discoveries of all other devices look."""

# With this setting, the first of the two random numbers creates a link, and the second does not.
LINK_SETTINGS = {"probability_arc": 0.5}
LINK_DRAW = 0.0
NO_LINK_DRAW = 0.9


def classify_message(message):
    """Return `REQUEST`, `REPLY` or `DATA`, or None for any other message."""
    # Replies come first, because their class may extend that of the requests.
    for class_name in (REPLY, REQUEST, DATA):
        if peek.is_a(message, class_name):
            return class_name
    return None


@dataclass(frozen=True)
class Discoveries:
    """A situation in which several devices look for a route to device 0 at the same time.

    Their requests take the given `paths`, and the network consists of these paths. If a path begins
    at device 0, that device looks for device 1. The story holds back the messages of `held_class`
    to the `held_receivers`, and the search starts there.

    To keep the search small, all other requests are dropped. They could just as well be slow, so a
    loop that forms without them can also form in a network that loses nothing.
    """

    paths: list[tuple[int, ...]]
    held_class: str
    held_receivers: set[int]
    with_data: bool = True
    """Whether the askers may send data to each other. That costs states, but it shows their loop
    even if a program keeps its next hops elsewhere than in `forward_path`.
    """

    @property
    def size(self):
        """The number of devices."""
        return max(max(path) for path in self.paths) + 1

    @property
    def askers(self):
        """The devices that look for a route."""
        return {path[0] for path in self.paths}

    def find_neighbors(self, device):
        """Return the devices that come right before or after a device on some path."""
        neighbors = set()
        for path in self.paths:
            for sender, receiver in pairwise(path):
                if sender == device:
                    neighbors.add(receiver)
                elif receiver == device:
                    neighbors.add(sender)
        return neighbors

    def is_planned_request(self, message):
        """Return whether a message is a request for or from device 0, on its asker's path."""
        if classify_message(message) != REQUEST:
            return False
        asker = attribute(message, "first")
        if DESTINATION not in (asker, attribute(message, "last")):
            return False
        link = (message.source, message.destination)
        return any(path[0] == asker and link in pairwise(path) for path in self.paths)

    def is_dropped(self, message):
        """Return whether the story drops a message, in order to keep the search small.

        Requests are dropped unless they follow the planned paths. Data is dropped unless it is for
        device 0 and goes from one asker to another. Replies are never dropped.
        """
        class_name = classify_message(message)
        if class_name == REQUEST:
            return not self.is_planned_request(message)
        # On the original template, a device begins by sending its data to itself.
        if class_name != DATA or message.source == message.destination:
            return False
        if not self.with_data or attribute(message, "last") != DESTINATION:
            return True
        # Data must never arrive, because a search cannot follow the counter that devices share.
        is_between_askers = message.source in self.askers and message.destination in self.askers
        return not is_between_askers

    def is_held(self, message):
        """Return whether a message waits for the search to begin."""
        if classify_message(message) != self.held_class:
            return False
        return message.destination in self.held_receivers and not self.is_dropped(message)

    def story(self, stage):
        """Let every discovery proceed until one of its messages is held back."""
        path_texts = [" - ".join(map(str, path)) for path in self.paths]
        stage.tell(f"requests take the paths {' and '.join(path_texts)}")
        with stage.told_as("all other requests and most data are so slow that they count as lost"):
            stage.lose(self.is_dropped, "the other messages")
            rule = stage.hold(self.is_held, "the messages of the discoveries")

        def all_are_held(devices):
            held_askers = {attribute(event.message, "first") for event in rule.events}
            return self.askers.issubset(held_askers)

        timeout = 3
        situation = f"{stage.name(*self.askers)} all look for a route"
        stage.reach(all_are_held, timeout, situation)


# No asker is a neighbor of device 0, because a program may reach its neighbors without a request.

CROSSING_REPLIES = Discoveries(
    paths=[(1, 2, 3, 4, 5, 0), (2, 1, 5, 0)], held_class=REQUEST, held_receivers={DESTINATION}
)
"""Two replies go around a ring of five in opposite directions, and either may be the newer one.

They offer device 1 a longer route through device 2, and device 2 a shorter one through device 1.
"""

THREE_REPLIES = Discoveries(
    paths=[(2, 4, 5, 6, 0), (3, 7, 2, 1, 6, 0), (1, 2, 7, 4, 5, 6, 0)],
    held_class=REPLY,
    held_receivers={1, 2, 7},
    with_data=False,
)
"""Two replies cross at device 2, where an older one may have left a route.

This also exposes a rule that rejects too much, such as "newer and shorter": a device passes on a
route that it has rejected, and its neighbor takes that route.
"""

REQUEST_CROSSES_REPLY = Discoveries(
    paths=[(2, 1, 4, 0), (0, 3, 2, 1)],
    held_class=REQUEST,
    held_receivers={DESTINATION, 2},
    with_data=False,
)
"""A request and a reply of device 0 cross between devices 1 and 2.

If a program also learns routes from requests, each of them is offered a route through the other.
"""

LATE_REQUEST = Discoveries(
    paths=[(2, 1, 4, 0), (3, 2), (1, 2), (1, 3)],
    held_class=REQUEST,
    held_receivers={1, 2, 3},
    with_data=False,
)
"""Devices 2 and 3 learn routes through device 1, and may then get the request of that device."""


def require_no_loops(submission, discoveries):
    """Require that no order of the messages of some route discoveries leads to a loop."""
    if submission.is_original and submission.needs_devices(usual=10, few=discoveries.size):
        return  # The program names a device that this network lacks.
    # On the original template, `no_loops` would read the tables only at the end of a run.
    submission = replace(submission, rests_on="ours")
    draws = find_draws(submission, discoveries)
    if draws is None:
        submission.coverage.note("nothing was searched, because the devices look for other routes")
        return
    search = submission.schedules(
        devices=discoveries.size,
        story=discoveries.story,
        story_type="sync",
        decisions=draws,
        settings=LINK_SETTINGS,
        timers=0,
        states=3_000,
    )
    search.satisfy("no_loops")


def find_draws(submission, discoveries):
    """Return a list of random numbers that makes a program set up `discoveries`.

    The result is None if none of the candidate lists has that effect.
    """
    for draws in generate_candidate_draws(discoveries):
        if is_set_up(run_first_rounds(submission, discoveries.size, draws), discoveries):
            return draws
    return None


def generate_candidate_draws(discoveries):
    """Yield lists of random numbers that set up `discoveries`, each for one style of program.

    A program first draws the links, and then a destination for each device. It may also draw a
    broadcast id for each device, either along with its request or earlier, in its constructor.
    """
    devices = range(discoveries.size)
    # These are positions among the possible destinations, of which device 0 is the first.
    destinations = [0 if device in discoveries.askers else 1 for device in devices]
    float_ids = [device / discoveries.size for device in devices]
    integer_ids = [device + 1 for device in devices]
    for links in list_link_draws(discoveries):
        yield links + destinations
        for broadcast_ids in (float_ids, integer_ids):
            yield links + interleave(destinations, broadcast_ids)
            yield links + broadcast_ids + destinations


def list_link_draws(discoveries):
    """Return two lists of random numbers that create the network of `discoveries`.

    The first is for our template. The original template visits the pairs of devices in another
    order: by the larger index first.
    """

    def choose_draw(low, high):
        return LINK_DRAW if high in discoveries.find_neighbors(low) else NO_LINK_DRAW

    template_draws = [
        choose_draw(low, high) for low, high in combinations(range(discoveries.size), 2)
    ]
    original_draws = []
    for high in range(discoveries.size):
        original_draws += [choose_draw(low, high) for low in range(high)]
    return [template_draws, original_draws]


def interleave(first_items, second_items):
    """Return the items of two equally long lists alternately, starting with the first list."""
    items = []
    for pair in zip(first_items, second_items, strict=True):
        items.extend(pair)
    return items


def run_first_rounds(submission, size, draws):
    """Return a short trial run in which the program gets `draws` as its random numbers.

    The run does not appear in reports.
    """
    probe = submission.aside().with_seeds(None)
    runs = probe.runs(
        types=("sync",),
        devices=(size,),
        seeds=1,
        decisions=lambda devices, seed: draws,
        settings=LINK_SETTINGS,
        max_rounds=3,
    )
    return runs.first_run()


def is_set_up(run, discoveries):
    """Return whether a run has the network of `discoveries`, and all its askers send requests."""
    for device in range(discoveries.size):
        if get_neighbors(run, device) != discoveries.find_neighbors(device):
            return False
    messages = [event.message for event in run.trace.of("send")]
    requests = [message for message in messages if discoveries.is_planned_request(message)]
    return {attribute(request, "first") for request in requests} == discoveries.askers

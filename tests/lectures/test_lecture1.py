"""Lecture 1: gossip on a complete graph and on a ring, with as few messages as possible."""

from dataclasses import replace

from emulators.api.lectures import Limits, Property, about, attribute, textbook, ticks, words
from emulators.api.suites import Failed, case
from lectures.lecture01_gossip import original
from lectures.lecture01_gossip.properties import (
    NothingInvented,
    required_secrets,
    secrets_carried,
    told,
)

CHATTY = 300  # messages among 10 devices: task 1 allows that, but 50 devices would take too long
RING = "the neighbors are index - 1 and index + 1, modulo the number of devices (rule 5)"
BRIEF = {"max_time": 20, "max_messages": 3_000}


def trial(submission):
    """One short run, which shows how a class behaves."""
    return next(iter(submission.runs(devices=(7,), seeds=1, types=("async",), **BRIEF)))


def patience_with(submission):
    """The virtual seconds of a run, and its messages for each pair of devices.

    Fewer seconds where all is told soon, but some devices stay. Fewer messages where not even two
    devices come to an end: one that ends may tell all others in every turn until then.
    """
    silent = replace(submission, evidence=False)
    try:
        run = trial(silent)
        if run.ended == "done":
            return 200, 4_000
        is_quick = all(event.time < ticks(2) for event in run.trace.of("send"))
        seconds = 20 if is_quick and not everybody_learns_everything(run) else 200
        pair = silent.runs(
            devices=(2,), seeds=1, types=("async",), max_time=200, max_messages=8_000
        )
        return seconds, 4_000 if next(iter(pair)).ended == "done" else 300
    except Failed:  # the case says so
        return 200, 4_000


def limited(config, each):
    """A run with so many messages for each pair of devices."""
    return replace(config, max_messages=min(each * max(3, config.devices) ** 2, 100_000))


def runs(submission, patience=None, **options):
    """Runs in async, which the tasks are for.

    Finding the `patience` for a flood takes long, so a case with several series does that once.
    """
    seconds, each = patience or patience_with(submission)
    made = submission.runs(types=("async",), max_time=seconds, **options)
    return replace(made, configs=[limited(config, each) for config in made.configs])


def attacked(submission, devices, seeds=10, patience=None, **options):
    """Runs against the adversary; plain ones for the original course, which asks for less."""
    if submission.is_original:
        return runs(submission, patience, devices=devices, seeds=seeds, **options)
    seconds, each = patience or patience_with(submission)
    made = submission.stress(runs=2 * seeds, devices=devices, limits=Limits(1000, seconds))
    models = [replace(model, config=limited(model.config, each)) for model in made.models]
    return replace(made, models=models)


def termination(submission, *before):
    """What asks for an end; nothing where this class has lost a point for that in a task before."""
    if submission.name_of(submission.algorithm) in map(submission.name_of, before):
        try:
            runs(replace(submission, evidence=False), devices=(2, 3, 5, 10)).satisfy(
                textbook.Termination
            )
        except Failed:
            return []
    return [textbook.Termination]


# -- what is learnt


def own_secrets(run):
    """The secret of each device, as a set that is empty if no GossipMessage shows it.

    Its secret is what it passes on first, without having heard of it: its index, or anything else.
    """
    own = [set() for _ in run.devices]
    heard = [set() for _ in run.devices]
    unknown = set()  # the devices that an opaque message may have told anything
    for event in run.trace.of("send", "receive"):
        if all(own):
            break
        device = event.device
        if own[device]:
            continue
        secrets = secrets_carried(event)
        if secrets is None:
            if event.kind == "receive":
                unknown.add(device)
        elif event.kind == "receive":
            heard[device] |= secrets
        elif device in secrets - heard[device]:
            own[device] = {device}
        elif device not in unknown:
            own[device] = secrets - heard[device]
    return own


def origins(run, own):
    """For each device, the devices whose secrets a chain of messages can have brought to it.

    An opaque message counts as carrying everything that its sender can know.
    """
    reached = [{index} for index in range(len(own))]
    if not run.statistics.received:
        return reached
    carried = {}
    for event in run.trace.of("send", "receive"):
        serial = event.envelope.original
        if event.kind == "receive":
            reached[event.device] |= carried[serial]
            if all(len(owners) == len(own) for owners in reached):
                break  # the rest of the run, which may be a flood, cannot add anything
            continue
        secrets = secrets_carried(event)
        owners = reached[event.device]
        if secrets is None:
            carried[serial] = set(owners)
        elif secrets:
            carried[serial] = {owner for owner in owners if not own[owner] or own[owner] & secrets}
        else:
            carried[serial] = set()
    return reached


def carrying(run, kind, secret):
    """The events of a kind whose messages have a secret."""
    return [event for event in run.trace.of(kind) if secret & told(event)]


def untold(run, index, owner, secret):
    """Where the secret of one device has stopped on its way to another one."""
    sent_to_it = [event for event in run.trace.of("send") if event.envelope.destination == index]
    for event in sent_to_it:
        if secret & told(event):  # and it was never received
            return [about.device(index), about.ignored(event)]
    arrivals = {event.device: event for event in reversed(carrying(run, "receive", secret))}
    arrivals.pop(owner, None)
    newest = sorted(arrivals.values(), key=lambda event: event.time)[-1:]
    known_since = {device: event.time for device, event in arrivals.items()} | {owner: -1}
    withheld = [
        event for event in sent_to_it if known_since.get(event.device, event.time) < event.time
    ]
    return [
        *(about.message(event, "secrets") for event in withheld[-1:]),
        *map(about.ignored, newest),
        about.device(newest[0].device if newest else owner),
    ]


def never_received(run, index, missing, secret):
    """The violation of a device that the secrets of some devices have not reached."""
    reason = f"device {index} never received the secret of {words.devices(missing)}"
    hint = hint_on_spreading(run, index, missing[0], secret)
    return run.wrong(reason, hint=hint, at_end=True, about=untold(run, index, missing[0], secret))


def send_after_learning(run, secret):
    """The devices that send any message after they have received a secret."""
    learners = set()
    senders = set()
    for event in run.trace.of("send", "receive"):
        if event.kind == "receive" and secret & told(event):
            learners.add(event.device)
        elif event.kind == "send" and event.device in learners:
            senders.add(event.device)
    return senders


def hint_on_spreading(run, index, owner, secret):
    """What the messages show of why the secret of `owner` has not reached a device."""
    messages = [event for event in run.trace.of("send") if event.envelope.destination == index]
    if not messages:
        return f"device {index} is never sent a message"
    sends = carrying(run, "send", secret)
    if any(event.envelope.destination == index for event in sends):
        return ""  # it was not read, on which the grader has its own hint
    if not sends:
        return ""
    ended = {event.device for event in run.trace.of("end")}
    senders = {event.device for event in messages}
    learners = {event.device for event in carrying(run, "receive", secret)} - {owner}
    silent = (learners & senders & ended) - send_after_learning(run, secret)
    if silent:
        return (
            f"device {min(silent)} learns this secret after its last send, and returns: "
            "pass on the last news before `run` ends"
        )
    if not learners & senders and owner not in senders:
        return f"no device that knows this secret ever sends to device {index}"
    return ""


def every_secret_arrives(run):
    """Messages bring the secret of every device to every other device."""
    own = own_secrets(run)
    for index, owners in enumerate(origins(run, own)):
        if missing := [other for other in range(len(own)) if other not in owners]:
            return never_received(run, index, missing, own[missing[0]])
    return None


def not_kept(run, index, lost, secret):
    """The violation of a device that lacks the secrets of some devices in the end."""
    brought = [event for event in carrying(run, "receive", secret) if event.device == index]
    whose = f"the secret of {words.devices(lost)}"
    if brought:
        reason = f"device {index} received {whose} but did not keep it in _secrets"
        hint = "add the secrets of every message that you receive to those in self._secrets"
    else:
        hint = ""
        reason = f"device {index} does not have {whose} in _secrets"
    subjects = [about.value(index, "secrets", lost[0]), *map(about.ignored, brought[-1:])]
    return run.wrong(reason, hint=hint, about=subjects)


def everybody_learns_everything(run):
    """Every device receives the secret of every other device and keeps it."""
    if violation := every_secret_arrives(run):
        return violation
    own = own_secrets(run)
    for index, device in enumerate(run.devices):
        if not run.is_original:
            known = required_secrets(device)
        elif all(own):
            known = original.kept(run, index, set().union(*own)) | own[index]
        elif original.keeps_enough(run, index):
            continue
        else:
            known = required_secrets(device)
        if lost := [other for other, secret in enumerate(own) if secret - known]:
            return not_kept(run, index, lost, own[lost[0]])
        if len(known) < len(own):
            reason = f"device {index} has only {len(known)} of {len(own)} secrets in _secrets"
            return run.wrong(reason, about=about.value(index, "secrets"))
    return None


class NothingKnownInAdvance(Property):
    """A device knows no more secrets than messages can have brought to it."""

    def __init__(self):
        super().__init__()
        self.origins = {}  # by device: the devices from which a chain of messages leads to it
        self.in_transit = {}  # by message: the origins of its sender

    def on_send(self, event):
        self.check(event)
        self.in_transit[event.envelope.original] = set(self.origins[event.device])

    def on_receive(self, event):
        self.check(event)
        self.origins[event.device] |= self.in_transit[event.envelope.original]

    def check(self, event):
        index = event.device
        possible = len(self.origins.setdefault(index, {index}))
        secrets = attribute(self.device[index], "secrets")
        if not isinstance(secrets, (set, frozenset)):  # a list or a table may have placeholders
            return
        known = len(secrets.intersection(range(self.number_of_devices)))
        if known > possible:
            self.violated(
                f"device {index} has {known} secrets in _secrets when it can know only {possible}",
                event,
                hint="a device starts with only its own secret (rule 1), and learns the others "
                "from messages",
                about=about.value(index, "secrets"),
            )


def require_learning(submission):
    """Fail a program that computes the secrets. One run is enough, and inspecting it is slow."""
    submission.runs(devices=(5,), seeds=1, types=("async",), **BRIEF).satisfy(NothingKnownInAdvance)


def between_devices(run):
    """The send events of a run, except those in which a device sends to itself."""
    return [event for event in run.trace.of("send") if event.envelope.destination != event.device]


def only_neighbors_talk(run):
    """A device sends only to its left and right neighbors."""
    for event in run.trace.of("undeliverable"):
        destination = words.format_value(event.envelope.destination)
        reason = (
            f"device {event.device} sends to device {destination}, "
            f"which does not exist: the devices are 0 to {run.config.devices - 1}"
        )
        return run.wrong(reason, event, hint=RING, about=about.message(event, "destination"))
    sends = between_devices(run)
    for event in sends:
        destination = event.envelope.destination
        if (destination - event.device) % run.config.devices not in (1, run.config.devices - 1):
            return run.wrong(
                f"device {event.device} sends to device {destination}, "
                "which is not its neighbor on the ring",
                event,
                hint=RING,
                about=about.message(event, "destination"),
            )
    return None if sends else run.nothing_to_judge("no device sends to another one")


# -- how many messages


def superfluous(run):
    """The first message that tells its receiver nothing new, or else the last one."""
    known = own_secrets(run)
    for event in run.trace.of("receive"):
        secrets = secrets_carried(event)
        if secrets is not None and secrets <= known[event.device]:
            return about.message(event)
        known[event.device] |= told(event)
    return [about.message(event) for event in run.trace.of("send")][-1:]


def as_few_as_possible(run):
    """No more messages are sent than necessary."""
    devices, sent = run.config.devices, run.statistics.sent
    if sent <= 2 * devices - 2:
        return None
    if run.is_original and original.has_fewest_calls(run):
        return None
    reason = f"{sent} messages were sent among {devices} devices; {2 * devices - 2} are enough"
    hint = "all devices but one must send before any knows everything; what must happen next?"
    return run.wrong(reason, hint=hint, about=superfluous(run))


def fewest_between_devices(run):
    """No more messages than necessary go from one device to another."""
    if len(between_devices(run)) <= 2 * run.config.devices - 2:
        return None
    return as_few_as_possible(run)


def no_extra_message_to_itself(run):
    """No more messages are sent than necessary, even counting those to the sender itself."""
    return None if fewest_between_devices(run) else as_few_as_possible(run)


def fewer_than_everybody_to_everybody(run):
    """Fewer messages are sent than when everybody tells everybody."""
    devices = run.config.devices
    sent = len(between_devices(run))
    if sent < devices * (devices - 1):
        return None
    reason = f"{sent} messages were sent, at least as many as when everybody tells everybody"
    hint = "one device could collect all secrets first"
    return run.wrong(reason, hint=hint, about=superfluous(run))


# -- the cases


def tasks_done(submission):
    """How well a class does each task: the original course leaves the names to the student."""
    run = trial(submission)
    if everybody_learns_everything(run):
        return {}
    mark = 1 + (run.ended == "done")
    on_ring, optimal = not only_neighbors_talk(run), not as_few_as_possible(run)
    saves = not fewer_than_everybody_to_everybody(run)
    return {
        "Gossip": mark,
        "ImprovedGossip": mark * (saves + 2 * optimal),
        "RingGossip": mark * on_ring,
        "ImprovedRingGossip": mark * (on_ring and optimal),
    }


@case(
    "Gossip",
    points=2,
    task="1",
    fits=tasks_done,
    hint="which device failed to pass a secret on, or stopped listening too early?",
)
def test_everybody_knows_everything(submission):
    """Every device learns every secret."""
    patience = patience_with(submission)
    runs(submission, patience, devices=(2, 3), seeds=10).satisfy(everybody_learns_everything)
    runs(submission, patience, devices=(5, 11), seeds=3).satisfy(everybody_learns_everything)
    delayed = attacked(submission, (3, 7), patience=patience, latency=(0, 1.0))
    delayed.satisfy(everybody_learns_everything)
    require_learning(submission)


@case(
    "Gossip",
    task="1",
    after=[test_everybody_knows_everything],
    hint="a device may send only what it knows, and at first it knows only its own index",
)
def test_no_secret_comes_from_nowhere(submission):
    """A device passes on only what it knows."""
    attacked(submission, (3, 6), seeds=5).satisfy(NothingInvented, every_secret_arrives)
    require_learning(submission)


@case(
    "Gossip",
    task="1",
    after=[test_everybody_knows_everything],
    hint="when has a device heard enough, and when does no other device need it anymore?",
)
def test_every_run_returns(submission):
    """Every `run` returns, and nobody is left waiting."""
    attacked(submission, (2, 3, 5, 10)).satisfy(textbook.Termination, every_secret_arrives)
    require_learning(submission)


@case(
    "Gossip",
    task="1",
    after=[test_every_run_returns],
    hint="does the number of messages or of rounds explode?",
)
def test_fifty_devices(submission):
    """The algorithm also works with many devices."""
    patience = patience_with(submission)
    run = next(iter(runs(submission, patience, devices=(10,), seeds=1)))
    many = 50 if run.statistics.sent < CHATTY else 20
    ends = (
        [textbook.Termination] if run.ended == "done" else []
    )  # else that has cost its point already
    runs(submission, patience, devices=(many,), seeds=2).satisfy(everybody_learns_everything, *ends)
    require_learning(submission)


@case("ImprovedGossip", task="2", hint="one device could collect all secrets first")
def test_improved_everybody_knows_everything(submission):
    """ImprovedGossip: every device learns every secret, and its `run` returns."""
    attacked(submission, (2, 3, 5, 10)).satisfy(
        everybody_learns_everything, NothingInvented, *termination(submission, "Gossip")
    )
    require_learning(submission)


@case(
    "ImprovedGossip",
    task="2",
    after=[test_improved_everybody_knows_everything],
    hint="count the messages that tell their receiver nothing new",
)
def test_improved_sends_fewer_messages(submission):
    """ImprovedGossip: it sends fewer messages than when everybody tells everybody."""
    saves = everybody_learns_everything, NothingInvented, fewer_than_everybody_to_everybody
    patience = patience_with(submission)
    runs(submission, patience, devices=(4, 10), seeds=2).satisfy(*saves)
    attacked(submission, (4, 5), seeds=3, patience=patience).satisfy(*saves)
    require_learning(submission)


@case(
    "ImprovedGossip",
    points=2,
    task="3",
    after=[test_improved_sends_fewer_messages],
    hint="all devices but one must send before any knows everything; what must happen next?",
)
def test_improved_is_optimal(submission):
    """ImprovedGossip: it sends no more messages than necessary."""
    optimal = everybody_learns_everything, fewest_between_devices
    rules = [no_extra_message_to_itself]
    patience = patience_with(submission)
    runs(submission, patience, devices=(2, 3, 4, 5, 8, 13), seeds=2).satisfy(*optimal, rules=rules)
    attacked(submission, (4, 5), seeds=3, patience=patience).satisfy(*optimal, rules=rules)
    require_learning(submission)


@case(
    "RingGossip",
    task="1b",
    hint=RING,
)
def test_the_ring_is_respected(submission):
    """RingGossip: a device sends only to its left and right neighbors."""
    runs(submission, devices=(2, 3, 6), seeds=3).satisfy(only_neighbors_talk)


@case(
    "RingGossip",
    task="1b",
    after=[test_the_ring_is_respected],
    hint="news must travel all around the ring: which device stopped before passing it on?",
)
def test_everybody_on_the_ring_knows_everything(submission):
    """RingGossip: every device learns every secret, and its `run` returns."""
    ends = termination(submission, "Gossip", "ImprovedGossip")
    attacked(submission, (2, 3, 4, 7, 12)).satisfy(
        only_neighbors_talk, everybody_learns_everything, NothingInvented, *ends
    )
    require_learning(submission)


@case(
    "ImprovedRingGossip",
    bonus=True,
    points=2,
    task="2b",
    after=[test_everybody_on_the_ring_knows_everything],
    hint="which secrets does a message carry after it has gone around the ring once?",
)
def test_the_ring_is_optimal(submission):
    """ImprovedRingGossip: on the ring, too, it sends no more messages than necessary."""
    attacked(submission, (2, 3, 4, 5, 11), seeds=5).satisfy(
        only_neighbors_talk,
        everybody_learns_everything,
        NothingInvented,
        fewest_between_devices,
        rules=[no_extra_message_to_itself],
    )
    require_learning(submission)

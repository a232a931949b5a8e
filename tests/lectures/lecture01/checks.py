"""The checks of the suite of lecture 1: what devices learn, to whom they send, and how much.

A check takes a finished run, and asserts what must hold. Reports quote its docstring as what was
expected. A plain text would do as the message of an `assert`. `run.wrong` adds a hint, and tells
the explanation where to start.
"""

from typing import NamedTuple

from emulators.api.lectures import Event, Property, about, attribute, peek, words
from lectures.lecture01_gossip import original
from lectures.lecture01_gossip.properties import (
    get_secrets,
    parse_secrets,
    require_secrets,
)
from tests.lectures.lecture01.spreading import (
    infer_own_secrets,
    list_events_with_secret,
    locate_needless_message,
    locate_stopped_secret,
    suggest_why_secret_stopped,
    trace_secret_owners,
)

RING_HINT = "the neighbors are index - 1 and index + 1, modulo the number of devices (rule 5)"


def holds(check, run):
    """Return whether a run passes a check."""
    try:
        check(run)
    except AssertionError:
        return False
    return True


# -- what the devices learn


def every_secret_arrives(run):
    """Messages bring the secret of every device to every other device."""
    own_secrets = infer_own_secrets(run)
    # For each device, these are the devices whose secrets can have reached it.
    owners_by_receiver = trace_secret_owners(run, own_secrets)
    for receiver, owners in enumerate(owners_by_receiver):
        missing_owners = [index for index in range(len(own_secrets)) if index not in owners]
        assert not missing_owners, explain_stopped_secrets(run, receiver, missing_owners)


def explain_stopped_secrets(run, receiver, owners):
    """Return the violation for a device that the secrets of the devices `owners` never reach."""
    owner = owners[0]
    secret = infer_own_secrets(run)[owner]
    return run.wrong(
        f"device {receiver} never received the secret of {words.devices(owners)}",
        hint=suggest_why_secret_stopped(run, receiver, owner, secret),
        at_end=True,
        about=locate_stopped_secret(run, receiver, owner, secret),
    )


def everybody_learns_everything(run):
    """Every device receives the secret of every other device and keeps it."""
    every_secret_arrives(run)
    own_secrets = infer_own_secrets(run)
    for index in range(len(run.devices)):
        check_secrets_are_kept(run, index, own_secrets)


def check_secrets_are_kept(run, index, own_secrets):
    """Assert that device `index` has every secret at the end of the run.

    `own_secrets` has a set for each device, which contains its secret, or is empty if no message
    shows that secret. The original course does not say where secrets are kept, so its files get
    more leeway.
    """
    name = find_secrets_attribute(run, index, own_secrets) or "_secrets"
    if run.is_original and all(own_secrets):
        all_secrets = set().union(*own_secrets)
        kept_secrets = (
            original.find_kept_secrets(run, index, all_secrets, name) | own_secrets[index]
        )
    elif run.is_original and original.may_hold_all_secrets(run, index, name):
        return
    else:
        kept_secrets = get_secrets(run.devices[index], name) or require_secrets(run.devices[index])

    lost_owners = [
        owner for owner, secret in enumerate(own_secrets) if not secret.issubset(kept_secrets)
    ]
    assert not lost_owners, explain_lost_secrets(run, index, lost_owners, name)
    # Secrets that no message shows can only be counted.
    assert len(kept_secrets) >= len(own_secrets), run.wrong(
        f"device {index} has only {len(kept_secrets)} of {len(own_secrets)} secrets in {name}",
        about=about.value(index, name),
    )


def get_collections(owner):
    """Return the attributes of a device or a message that could hold secrets, by name."""
    return {
        name: value
        for name, value in peek.variables_of(owner).items()
        if isinstance(value, (set, frozenset, list, tuple, dict))
    }


def measure_collections(device):
    """Return how many secrets each collection of a device could be holding, by name."""
    return {name: len(parse_secrets(value)) for name, value in get_collections(device).items()}


def find_secrets_attribute(run, index, own_secrets):
    """Return the name of the attribute in which device `index` keeps its secrets, or None.

    Without `_secrets`, that is the collection with its own secret, or else one that a message has
    overwritten.
    """
    device = run.devices[index]
    if attribute(device, "secrets") is not None:
        return "_secrets" if getattr(device, "secrets", None) is None else "secrets"
    contents = {name: parse_secrets(value) for name, value in get_collections(device).items()}
    own_secret = own_secrets[index] or {index}
    names = [name for name, secrets in contents.items() if own_secret <= secrets]
    if not names:
        received = []
        for event in run.trace.of("receive"):
            if event.device == index:
                received += map(parse_secrets, get_collections(event.message).values())
        names = [name for name, secrets in contents.items() if secrets and secrets in received]

    full_names = [name for name in names if len(contents[name]) >= len(own_secrets)]
    if full_names and full_names != names:
        return None  # The full collection may be the secrets, or merely a list of all devices.
    return max(names, key=lambda name: len(contents[name]), default=None)


def explain_lost_secrets(run, index, owners, name="_secrets"):
    """Return the violation for device `index`, which ends without the secrets of the `owners`."""
    secret = infer_own_secrets(run)[owners[0]]
    lost_secrets = f"the secret of {words.devices(owners)}"
    missing_value = about.value(index, name, owners[0])
    all_arrivals = list_events_with_secret(run, "receive", secret)
    arrivals = [event for event in all_arrivals if event.device == index]
    if not arrivals:
        reason = f"device {index} does not have {lost_secrets} in {name}"
        return run.wrong(reason, about=missing_value)
    return run.wrong(
        f"device {index} received {lost_secrets} but did not keep it in {name}",
        hint=f"add the secrets of every message that you receive to those in self.{name}",
        about=[missing_value, about.ignored(arrivals[-1])],
    )


class EarlyKnowledge(NamedTuple):
    """An event at which a device has more secrets in the attribute `name` than it can know."""

    event: Event
    name: str
    secret_count: int
    informant_count: int
    collection_sizes: dict[str, int]


class NothingKnownInAdvance(Property):
    """A device knows no more secrets than messages can have brought to it."""

    looks_for_other_names = True

    def __init__(self):
        super().__init__()
        # A device's informants are itself, and all devices from which a chain of messages leads to
        # it. A message has the informants that its sender had when it was sent.
        self.informants_by_device = {}
        self.informants_by_message = {}
        # Under a guessed name, early knowledge is only a suspicion until the run ends.
        self.suspicions_by_device = {}

    def on_send(self, event):
        self.check_device(event)
        informants = self.informants_by_device[event.device]
        self.informants_by_message[event.envelope.original] = set(informants)

    def on_receive(self, event):
        self.check_device(event)
        informants = self.informants_by_message[event.envelope.original]
        self.informants_by_device[event.device] |= informants

    def check_device(self, event):
        """Report the device of an event if it knows more secrets than it has informants.

        Its informants are itself, and all devices from which a chain of messages has reached it.
        """
        index = event.device
        informants = self.informants_by_device.setdefault(index, {index})
        if len(informants) == self.number_of_devices:
            return  # It may know everything, as in most of a flood, and looking at it is slow.
        device = self.device[index]
        name = "_secrets"
        secrets = attribute(device, "secrets")
        is_guess = secrets is None and self.looks_for_other_names
        if is_guess:
            # Any collection may hold the secrets, so only the smallest one can prove anything.
            sizes = measure_collections(device)
            name = min(sizes, key=sizes.get, default=None)
            secrets = get_collections(device).get(name, ())
            if index not in secrets:
                return
        if not isinstance(secrets, (set, frozenset)):  # A list or a table may have placeholders.
            return
        secret_count = len(secrets.intersection(range(self.number_of_devices)))
        if secret_count <= len(informants):
            return
        knowledge = EarlyKnowledge(
            event, name, secret_count, len(informants), measure_collections(device)
        )
        if is_guess:
            self.suspicions_by_device.setdefault(index, knowledge)
        else:
            self.report_early_knowledge(knowledge)

    def end(self, run):
        """Report each suspicion, unless the device has since put its secrets somewhere else."""
        for index, suspicion in self.suspicions_by_device.items():
            device = run.devices[index]
            has_filled_another = any(
                name != suspicion.name and size > suspicion.collection_sizes.get(name, 0)
                for name, size in measure_collections(device).items()
            )
            if attribute(device, "secrets") is None and not has_filled_another:
                self.report_early_knowledge(suspicion)

    def report_early_knowledge(self, knowledge):
        index = knowledge.event.device
        self.violated(
            f"device {index} has {knowledge.secret_count} secrets in {knowledge.name} "
            f"when it can know only {knowledge.informant_count}",
            knowledge.event,
            hint="a device starts with only its own secret (rule 1), and learns the others "
            "from messages",
            about=about.value(index, knowledge.name),
        )


class NothingKnownInAdvanceInOriginal(NothingKnownInAdvance):
    """A device knows no more secrets than messages can have brought to it."""

    # The original course lets secrets be local, so a device's only set may be that of all devices.
    looks_for_other_names = False


# -- to whom they send


def list_sends_between_devices(run):
    """Return the send events of a run, except those in which a device sends to itself."""
    return [event for event in run.trace.of("send") if event.envelope.destination != event.device]


def only_neighbors_talk(run):
    """A device sends only to its left and right neighbors."""
    size = run.config.devices
    stray = next(run.trace.of("undeliverable"), None)
    assert stray is None, explain_destination(
        run, stray, f"does not exist: the devices are 0 to {size - 1}"
    )

    sends = list_sends_between_devices(run)
    if not sends:
        return run.nothing_to_judge("no device sends to another one")
    for send in sends:
        distance = (send.envelope.destination - send.device) % size
        assert distance in (1, size - 1), explain_destination(
            run, send, "is not its neighbor on the ring"
        )
    return None


def explain_destination(run, event, problem):
    """Return the violation for a message to a device that its sender must not address."""
    destination = words.format_value(event.envelope.destination)
    reason = f"device {event.device} sends to device {destination}, which {problem}"
    return run.wrong(reason, event, hint=RING_HINT, about=about.message(event, "destination"))


# -- how many messages they send


def count_necessary_messages(devices):
    """Return the optimum: n - 1 messages collect all secrets, and n - 1 more distribute them."""
    return 2 * devices - 2


def as_few_as_possible(run):
    """No more messages are sent than necessary."""
    devices = run.config.devices
    message_count = run.statistics.sent
    optimum = count_necessary_messages(devices)
    if message_count > optimum and run.is_original and original.has_fewest_calls(run):
        return
    assert message_count <= optimum, run.wrong(
        f"{message_count} messages were sent among {devices} devices; {optimum} are enough",
        hint="all devices but one must send before any can know everything",
        about=locate_needless_message(run),
    )


def fewest_between_devices(run):
    """No more messages than necessary go from one device to another."""
    if len(list_sends_between_devices(run)) > count_necessary_messages(run.config.devices):
        as_few_as_possible(run)  # There are too many in total as well.


def no_extra_message_to_itself(run):
    """No more messages are sent than necessary, even counting those to the sender itself."""
    if holds(fewest_between_devices, run):  # Otherwise, that check reports them.
        as_few_as_possible(run)


def fewer_than_everybody_to_everybody(run):
    """Fewer messages are sent than when everybody tells everybody."""
    devices = run.config.devices
    message_count = len(list_sends_between_devices(run))
    assert message_count < devices * (devices - 1), run.wrong(
        f"{message_count} messages were sent, at least as many as when everybody tells everybody",
        hint="one device could collect all secrets first",
        about=locate_needless_message(run),
    )

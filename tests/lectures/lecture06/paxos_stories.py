"""Stories and adversaries that make the proposers of Paxos get in each other's way.

Several stories let the proposers take turns. In them, `prepare_holds` maps each proposer that has
not had its turn yet to the rule that holds back its prepare requests.
"""

from emulators.api.lectures import peek
from emulators.api.suites import Adversary

PROPOSER_TIMEOUT = 15
"""How many seconds a story waits for a proposer to act."""
LATE_PROPOSER_TIMEOUT = 60
"""How many seconds a story waits for a second proposer, which is as long as an ordinary run."""
TURN_LATENCY = 0.001
"""A latency so short that a proposer's turn is over before it times out."""


# -- steps of stories


def hold_from(story, sender, class_name, description):
    """Hold back the messages of one class that a device sends, and return the rule."""
    return story.hold(
        lambda message: peek.is_a(message, class_name) and message.source == sender,
        f"the {description} of device {sender}",
    )


def hold_at_random(story, class_name, probability, description):
    """Hold back each message of one class with some probability."""
    story.hold(
        lambda message: peek.is_a(message, class_name) and story.random.random() < probability,
        description,
    )


def hold_prepares(story):
    """Hold back all prepare requests, and return the rule for each device."""
    return {
        device.index: hold_from(story, device.index, "PrepareMessage", "prepare requests")
        for device in story.devices
    }


def hold_promises(story, senders, proposer):
    """Hold back the promises that some devices send to a proposer."""

    def is_held(message):
        is_on_link = message.source in senders and message.destination == proposer
        return is_on_link and peek.is_a(message, "PromiseMessage")

    story.hold(is_held, f"the promises of {story.name(*senders)} to device {proposer}")


def wait_for_next_proposer(story, prepare_holds):
    """Advance the story until proposers ask for promises, and return the one to go next.

    That is the proposer with the smallest proposal number, or None if no proposer asks in time.
    `prepare_holds` maps each proposer that has not had its turn to the rule that holds back its
    prepare requests.
    """

    # The story passes the `devices` to each condition, but the held messages are enough here.
    def waiting_proposers(devices):
        return [proposer for proposer, rule in prepare_holds.items() if rule.events]

    def are_all_waiting(devices):
        return len(waiting_proposers(devices)) == len(prepare_holds)

    def get_latest_number(proposer):
        latest_prepare = prepare_holds[proposer].events[-1]
        return latest_prepare.envelope.required("uid")

    # Give all proposers a moment to ask, so that their numbers can be compared.
    story.wait(0.2, until=are_all_waiting)
    proposers = story.reach(waiting_proposers, PROPOSER_TIMEOUT, "a proposer asks for promises")
    return min(proposers, key=get_latest_number) if proposers else None


def take_turn(story, proposer, prepare_holds, request_hold):
    """Let one proposer make an attempt, and return whether it gets as far as proposing a value.

    `prepare_holds` maps each waiting proposer to the rule that holds back its prepare requests.
    This proposer's rule is ended and removed. `request_hold` is the rule that catches accept
    requests, and so shows when a value is proposed. After that, the proposer is held back again.
    """

    def has_proposed(devices):  # The story passes the `devices` to each condition.
        return any(event.device == proposer for event in request_hold.events)

    prepare_holds.pop(proposer).end()
    if not story.reach(has_proposed, PROPOSER_TIMEOUT, "a value is proposed"):
        return False
    hold_from(story, proposer, "PrepareMessage", "prepare requests")
    return True


def is_accept_request_to_another(message):
    return peek.is_a(message, "RequestAcceptMessage") and message.destination != message.source


# -- stories


def few_requests_arrive(story):
    """Most attempts fail, so that numbers grow and acceptors accept different values."""
    hold_at_random(story, "RequestAcceptMessage", 0.8, "four out of five accept requests")
    hold_at_random(story, "PromiseMessage", 0.2, "one out of five promises")
    story.wait(8)
    story.heal()
    story.wait(2)


def build_duel_story(turns):
    """Return a story in which `turns` proposers get a value accepted, but only by themselves.

    At its end, their accept requests are in transit, and so are the prepare requests of a rival.
    """

    def prepares_and_accepts_cross(story):
        story.set_latency(TURN_LATENCY)
        request_hold = story.hold(is_accept_request_to_another, "accept requests to other devices")
        prepare_holds = hold_prepares(story)
        for _ in range(turns):
            proposer = wait_for_next_proposer(story, prepare_holds)
            if proposer is None or not take_turn(story, proposer, prepare_holds, request_hold):
                return
            # The next proposer must not hear of this value, so that it proposes another one.
            hold_from(story, proposer, "PromiseMessage", "promises")
        story.wait(0.1)  # The last proposer accepts its own value.

    return prepares_and_accepts_cross


def the_chosen_value_is_outnumbered(story):
    """Two of five acceptors accept one value, and then the other three choose another.

    A third proposer hears of the old value twice, and of the chosen one only once.
    """
    story.set_latency(TURN_LATENCY)
    story.hold(lambda message: peek.is_a(message, "AcceptMessage"), "all acceptances")
    prepare_holds = hold_prepares(story)
    first_proposer = wait_for_next_proposer(story, prepare_holds)
    if first_proposer is None:
        return

    # The first proposer's value is accepted by only two devices.
    partner = (first_proposer + 1) % 5
    del prepare_holds[partner]  # It never gets a turn.
    minority = {first_proposer, partner}
    majority = set(range(5)) - minority
    request_hold = hold_requests_between_sides(story, minority)
    if not take_turn(story, first_proposer, prepare_holds, request_hold):
        return

    # The second proposer does not hear from those two, so the other three choose its own value.
    second_proposer = wait_for_next_proposer(story, prepare_holds)
    if second_proposer is None:
        return
    hold_promises(story, minority, second_proposer)
    if not take_turn(story, second_proposer, prepare_holds, request_hold):
        return

    # The third proposer hears only from the first two devices and from itself.
    third_proposer = wait_for_next_proposer(story, prepare_holds)
    if third_proposer is None:
        return
    hold_promises(story, majority - {third_proposer}, third_proposer)
    take_turn(story, third_proposer, prepare_holds, request_hold)


def a_chosen_value_outlives_its_proposer(story):
    """All acceptors accept a value, but nobody learns that. Its proposer crashes, and others try.

    One attempt per proposer is enough for this story.
    """
    story.set_latency(TURN_LATENCY)
    acceptances = story.hold(lambda message: peek.is_a(message, "AcceptMessage"), "all acceptances")
    prepare_holds = hold_prepares(story)
    first_proposer = wait_for_next_proposer(story, prepare_holds)
    if first_proposer is None:
        return
    # In the original template, the number 0 means "nothing accepted". That edge case is avoided.
    other_holds = {
        device: rule for device, rule in prepare_holds.items() if device != first_proposer
    }
    has_number_zero = prepare_holds[first_proposer].events[-1].envelope.required("uid") == 0
    if has_number_zero and any(rule.events for rule in other_holds.values()):
        first_proposer = wait_for_next_proposer(story, other_holds)
    prepare_holds.pop(first_proposer).end()
    if not story.reach(lambda devices: acceptances.events, PROPOSER_TIMEOUT, "a value is accepted"):
        return
    story.wait(0.5)  # The other acceptors accept it too.
    story.crash(first_proposer)

    def is_request_of_rival(message):
        return peek.is_a(message, "RequestAcceptMessage") and message.source != first_proposer

    requests = story.hold(is_request_of_rival, "the accept requests of the other devices")
    for rule in prepare_holds.values():
        rule.end()
    story.wait(LATE_PROPOSER_TIMEOUT, until=lambda devices: requests.events)


def hold_requests_between_sides(story, side):
    """Hold back the accept requests between the devices in `side` and the rest. Return the rule."""

    def is_held(message):
        is_crossing = (message.source in side) != (message.destination in side)
        return is_crossing and peek.is_a(message, "RequestAcceptMessage")

    return story.hold(is_held, f"accept requests between {story.name(*side)} and the others")


# -- adversaries


class CrashesTheRival(Adversary):
    """Delays messages for ten seconds, and then crashes the device with the largest number.

    The others then have to make another attempt. Delayed are the messages of `delayed_classes`, all
    messages to one device that the seed chooses, and in the last five seconds also the promises.
    """

    def __init__(self, delayed_classes):
        self.delayed_classes = delayed_classes
        self.largest_attempt = None  # a proposal number and its proposer

    def begin(self):
        """Schedule the delay of promises, and the crash."""
        self.after(5, self.delay_promises)
        self.after(10, self.crash_leader)

    def on_send(self, event):
        """Keep track of the largest proposal number, and hold the message back if it is delayed."""
        if event.envelope.is_a("PrepareMessage"):
            attempt = (event.envelope.field("uid"), event.device)
            if self.largest_attempt is None or attempt > self.largest_attempt:
                self.largest_attempt = attempt
        if self.is_delayed(event.envelope):
            self.hold(event)

    def is_delayed(self, envelope):
        """Return whether a message has to wait until the crash."""
        size = len(self.run.ids)
        if not self.delayed_classes or envelope.destination == envelope.sender:
            return False
        is_for_successor = envelope.destination == (envelope.sender + 1) % size
        if is_for_successor and envelope.is_a("RequestAcceptMessage"):
            return False  # This lets a minority accept the value.
        isolated_device = self.run.seed % size
        return envelope.is_a(*self.delayed_classes) or envelope.destination == isolated_device

    def delay_promises(self):
        """Delay all promises from now on."""
        self.delayed_classes = (*self.delayed_classes, "PromiseMessage")

    def crash_leader(self):
        """Crash the device with the largest proposal number, and stop delaying messages."""
        self.delayed_classes = ()
        if self.largest_attempt is not None:
            _, leader = self.largest_attempt
            self.crash(leader)
        self.release()


class CrashesTheFirstProposer(Adversary):
    """Crashes the device that makes the first attempt, as soon as it has sent one message."""

    def __init__(self):
        self.has_struck = False

    def on_send(self, event):
        """Crash the sender of the run's first prepare request or accept request."""
        if not self.has_struck and event.envelope.is_a("PrepareMessage", "RequestAcceptMessage"):
            self.has_struck = True
            self.crash(event.device)

"""The checks with which the suite of lecture 6 tests Paxos.

The rules of Paxos hold trivially if nothing happens, so these checks demand that something does.
Reports show the name of a check, and quote its docstring as what was expected.
"""

from emulators.api.lectures import about

CONSENSUS = ("agreement", "validity", "termination")
SAFETY = ("one_value_chosen", "agreement", "validity", "own_numbers")
CRASH_TOLERANCE = ("one_value_chosen", *CONSENSUS)

PAXOS_MESSAGES = ("PrepareMessage", "PromiseMessage", "RequestAcceptMessage", "AcceptMessage")
"""The classes of messages, in the order in which an attempt sends them."""


def choose_decision_checks(submission, for_original):
    """Return the names of the properties of consensus that a submission has to satisfy.

    A file from the original course only has to satisfy the checks in `for_original`.
    """
    return for_original if submission.is_original else CONSENSUS


def check_message_is_sent(run, class_name, reason):
    """Return a violation with `reason` if a run has no message of a class, and otherwise None.

    The report points at the first kind of Paxos message that is never sent. That may be an earlier
    step of the protocol than `class_name`.
    """
    if any(run.messages(of=class_name)):
        return None
    envelopes = [event.envelope for event in run.trace.of("send")]

    def is_sent(name):
        return any(envelope.is_a(name) for envelope in envelopes)

    missing_names = [name for name in PAXOS_MESSAGES if not is_sent(name)]
    return run.wrong(reason, about=about.missing(None, missing_names[0]))


def proposals_are_made(run):
    """Somebody asks for promises."""
    return check_message_is_sent(run, "PrepareMessage", "nobody asks for a promise")


def a_value_is_proposed(run):
    """Somebody asks to accept a value."""
    return check_message_is_sent(run, "RequestAcceptMessage", "nobody asks to accept a value")


def something_is_accepted(run):
    """A value is proposed, and acceptors accept it."""
    return check_message_is_sent(run, "AcceptMessage", "nobody accepts a value")


def a_rival_proposes(run):
    """Every device is a proposer: if the first one crashes, another one makes an attempt."""
    crashes = list(run.trace.of("crash"))
    crashed_devices = {crash.device for crash in crashes}
    proposers = {event.device for event, _ in run.messages(of="PrepareMessage")}
    if proposers - crashed_devices:
        return None
    return run.wrong(
        "no device asks for a promise after the first proposer has crashed",
        *crashes,
        about=about.missing(None, "PrepareMessage"),
    )

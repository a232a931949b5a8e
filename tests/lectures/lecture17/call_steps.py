"""The steps that all stories of lecture 17 use: making calls, and waiting for their answers."""

from emulators.api.lectures import about
from lectures.lecture17_rpc.given import Reply, Request, StoreClient
from tests.lectures.lecture17.settings import CALL_TIME


def list_clients(devices):
    return [device for device in devices if isinstance(device, StoreClient)]


def is_request(message):
    return isinstance(message, Request)


def is_reply(message):
    return isinstance(message, Reply)


def start_call(story, client, *operation, within=CALL_TIME):
    """Make a client start an operation, and return a `PendingCall` without waiting for it.

    `operation` is a name, a key and possibly a value, such as `"put", "x", "a"`. `within` is the
    time limit in seconds for the call's `wait` method.
    """
    call = PendingCall(story, client, within)
    story.cue(client, "perform", *operation)
    return call


class PendingCall:
    """The next call of a client, for whose answer a story can wait."""

    def __init__(self, story, client, time_limit):
        self.story = story
        self.client = client
        self.time_limit = time_limit
        self.earlier_answer_count = story.device(client).calls_answered

    def is_answered(self):
        return self.story.device(self.client).calls_answered > self.earlier_answer_count

    def wait(self):
        """Let time pass until the call returns. The case fails if that takes too long."""
        name = self.story.name(self.client)
        self.story.until(
            lambda devices: self.is_answered(),
            within=self.time_limit,
            expected=f"{name} has its answer",
            otherwise=f"{name} is still waiting",
            about=lambda devices: locate_stalled_call(self.story, self.client),
        )


def wait_for_all_clients(story, answer_count, seconds_per_call=CALL_TIME):
    """Wait until each client has completed `answer_count` calls, or fail the case on a timeout."""

    def have_all_answers(devices):
        return all(client.calls_answered >= answer_count for client in list_clients(devices))

    def locate_slowest_client(devices):
        slowest_client = min(list_clients(devices), key=lambda client: client.calls_answered)
        return locate_stalled_call(story, slowest_client.index)

    answers = "answers" if answer_count > 1 else "answer"
    story.until(
        have_all_answers,
        within=seconds_per_call * answer_count,
        expected=f"each client has its {answers}",
        otherwise="a client is still waiting",
        about=locate_slowest_client,
    )


def locate_stalled_call(story, client):
    """Return what the report should trace back to explain why a client is still waiting.

    That is the client's last request or the reply to it, whichever is later, and the client itself.
    """

    def is_own_request(message):
        return is_request(message) and message.source == client

    requests = story.sent(is_own_request)
    last_number = requests[-1].message.number if requests else None

    def is_request_or_its_reply(message):
        if is_own_request(message):
            return True
        return is_reply(message) and message.destination == client and message.number == last_number

    return [*story.about_last(is_request_or_its_reply), about.device(client)]


def wait_for_match(story, rule, within, situation):
    """Wait for up to `within` seconds until a `rule` has dropped or held back a message.

    `rule` is the result of `story.lose` or `story.hold`. A correct program need not send such a
    message, so a timeout does not fail the case. `situation` is a description for the report, which
    says whether it came about.
    """
    story.reach(lambda devices: rule.events, within, situation)

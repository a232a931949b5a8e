"""The rules of the votes and of the channel, each judged at the step that breaks it.

Both read the messages of the template. A program that has others, or more fields in them, has a
channel of its own design: from its first such message on, only the promises of the lock judge it.
"""

from __future__ import annotations

from collections import Counter

from emulators.api.lectures import ROUND, Event, Property, about

Name = tuple[int, int, int]
"""What the copies of a message have in common: sender, receiver and number."""

_KINDS = ("Request", "Yes", "Inquire", "Relinquish", "Release", "Received")
_FIELDS = frozenset({"_source", "_destination", "timestamp", "number"})
_OF_OWN_DESIGN = "the program uses its own messages, fields or numbering"
_LATEST_ANSWER = 20 * ROUND
"""Time for which a receiver may collect copies, to answer them together."""
_LATEST_COPY = 2 * ROUND
"""Time after its answer in which a copy may still leave, from a queue of the sender."""


class _Rules(Property):
    """Base class of rules, which judge as long as all messages are those of the template."""

    events_only = True
    is_numbered = True

    def __init__(self) -> None:
        super().__init__()
        self.is_readable = True
        self._kinds: dict[type, str] = {}
        self._judged = 0

    def kind(self, event: Event) -> str:
        """Return the class of a message between two devices; an empty text if none is judged."""
        sent = event.envelope
        if not self.is_readable or sent.sender == sent.destination:
            return ""
        if sent.cls not in self._kinds:
            self._kinds[sent.cls] = next(filter(sent.is_a, _KINDS), "")
        kind, has_number = self._kinds[sent.cls], type(sent.fields.get("number")) is int
        if not kind or has_number != self.is_numbered or not _FIELDS.issuperset(sent.fields):
            self.is_readable = False
        return kind if self.is_readable else ""

    def not_judged(self) -> str:
        """Return why no message was judged."""
        if not self.is_readable:
            return _OF_OWN_DESIGN
        return "" if self._judged else "no message was answered"

    def looked_at(self) -> str:
        """Return how many messages were judged."""
        return f"{self._judged:,} message{'s' * (self._judged > 1)}"


class VoteRules(_Rules):
    """Property that each message of the algorithm counts once, as its receiver's answers show.

    The check stops at the first message whose class or fields are not in the template.
    """

    name = "vote_rules"
    sentence = "A voter has one vote, and each request, vote and inquiry counts once."
    is_numbered = False
    hint = ""

    def __init__(self) -> None:
        super().__init__()
        # By device and partner:
        self.wanted: Counter[tuple[int, int]] = Counter()  # requests that wait for its Yes
        self.inquiries: Counter[tuple[int, int]] = Counter()  # those that it has not answered
        self.votes: dict[tuple[int, int], int] = {}  # those that it has not used or given back
        self.given: Counter[int] = Counter()  # by voter: 1 while another device has its vote
        self.seen: set[tuple[object, ...]] = set()
        self._copies: dict[int, Event] = {}  # by device: the last second copy that it has received
        self._last_yes: dict[int, Event] = {}

    def _first_kind(self, event: Event) -> str:
        """Return the class of a message, or an empty text for a second copy."""
        kind, sent = self.kind(event), event.envelope
        if not kind or kind == "Received":
            return ""
        number = sent.fields["number"] if self.is_numbered else sent.original
        name = (event.kind, sent.sender, sent.destination, kind, number, sent.field("timestamp"))
        if name in self.seen:
            if event.kind == "receive":
                self._copies[event.device] = event
            return ""
        self.seen.add(name)
        return kind

    def on_receive(self, event: Event) -> None:
        """Note what a message allows its receiver to do."""
        kind, pair = self._first_kind(event), (event.device, event.envelope.sender)
        if kind == "Yes":
            self.votes[pair] = self.votes.get(pair, 0) + 1
        elif kind == "Inquire":
            self.inquiries[pair] += 1
        self.wanted[pair] += kind in ("Request", "Relinquish")
        self.given[event.device] -= kind in ("Release", "Relinquish")

    def on_send(self, event: Event) -> None:
        """Report a Yes or a Relinquish that no message has allowed."""
        kind, device, other = self._first_kind(event), event.device, event.envelope.destination
        pair = device, other
        self._judged += bool(kind)
        if kind == "Request":
            self.votes.setdefault(pair, 0)
        elif kind == "Yes":
            self.wanted[pair] -= 1
            self.given[device] += 1
            if self.given[device] > 1:
                before = self._last_yes[device]
                holder = before.envelope.destination
                does = f"says Yes to device {other} while device {holder} has its vote"
                self._report(does, "the rule for Request: a voter has one vote", before, event)
            elif self.wanted[pair] < 0:
                does = f"says Yes to device {other}, which has no open request"
                self._report(does, "the rule for Request: one Yes per request", event)
            self._last_yes[device] = event
        elif kind == "Relinquish":
            self.inquiries[pair] -= 1
            self.votes[pair] = self.votes.get(pair, 0) - 1
            if self.inquiries[pair] < 0:
                does = f"gives device {other} its vote back more often than it was asked to"
                self._report(does, "the rule for Inquire: one Relinquish per Inquire", event)

    def on_enter(self, event: Event) -> None:
        """Report a device that enters without the vote of one that it has asked."""
        for device, voter in self.votes if self.is_readable else ():
            if device == event.device:
                self.votes[device, voter] -= 1
                if self.votes[device, voter] < 0:
                    does = f"enters without the vote of device {voter}"
                    self._report(does, "the rule for Yes: the whole quorum must vote", event)

    def _report(self, does: str, rule: str, *events: Event) -> None:
        step = events[-1]
        copies = [self._copies[step.device]] if step.device in self._copies else []
        subject = about.message(step) if step.kind == "send" else about.event(step)
        self.violated(
            f"device {step.device} {does} ({rule})",
            *sorted([*copies, *events], key=lambda event: event.time),
            hint=self.hint,
            about=[*map(about.ignored, copies), subject],
        )


class VoteRulesOnChannel(VoteRules):
    """The same where a message is sent again: its copies have one number.

    The check stops at the first message whose class or fields are not in the template.
    """

    name = VoteRules.name
    sentence = VoteRules.sentence
    is_numbered = True
    hint = "rules 1 and 4: a copy keeps its number, and a message is handled only once"


class ChannelRules(_Rules):
    """Property that a number names one message, whose copies are answered, and then stop.

    You may design your own channel. The check stops at the first message whose class or fields are
    not in the template. It also stops at a `Received` whose number does not belong to an
    unacknowledged message, because such a `Received` might mean something else, such as "everything
    before this one".
    """

    name = "channel_rules"
    sentence = "Messages have unique numbers, every copy is acknowledged, and resending then stops."
    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._first: dict[Name, Event] = {}  # the first sending
        self._waiting: dict[Name, list[Event]] = {}  # the copies that came since the last answer
        self._copies: Counter[Name] = Counter()  # received, less those that were answered
        self._answered: set[Name] = set()
        self._answers: dict[Name, Event] = {}  # the first that has come back

    def on_send(self, event: Event) -> None:
        """Note an answer, or judge a message by the others that have its number."""
        kind, sent = self.kind(event), event.envelope
        if kind == "Received":
            name = (sent.destination, sent.sender, sent.fields["number"])
            self.is_readable = self._copies[name] > 0
            self._copies[name] -= 1
            self._waiting.pop(name, None)
            self._answered.add(name)
            self._judged += 1
        elif kind:
            self._judge_sending((sent.sender, sent.destination, sent.fields["number"]), event)

    def _judge_sending(self, name: Name, event: Event) -> None:
        device, other, number = name
        first, answer = self._first.setdefault(name, event), self._answers.get(name, event)
        old, new = first.envelope, event.envelope
        if (old.cls, old.fields.get("timestamp")) != (new.cls, new.fields.get("timestamp")):
            if self._answered:  # else an answer may turn out to name more than the number
                self.violated(
                    f"device {device} sends device {other} two messages with number {number} "
                    "(rule 1: each message has a unique number)",
                    first,
                    event,
                    about=about.message(event, "number"),
                )
        elif event.time - answer.time > _LATEST_COPY and not self.has_own_clocks:
            self.violated(
                f"device {device} sends number {number} to device {other} again, "
                "although it was acknowledged (rule 2: resend only until it is acknowledged)",
                answer,
                event,
                about=[about.ignored(answer), about.message(event)],
            )

    def on_receive(self, event: Event) -> None:
        """Note an answer, or report copies that get none, although the first one did."""
        kind, sent = self.kind(event), event.envelope
        if kind == "Received":
            self._answers.setdefault((sent.destination, sent.sender, sent.fields["number"]), event)
        elif kind:
            name = (sent.sender, sent.destination, sent.fields["number"])
            self._copies[name] += 1
            waiting = self._waiting.setdefault(name, [])
            waiting.append(event)
            is_late = event.time - waiting[0].time > _LATEST_ANSWER and not self.has_own_clocks
            if is_late and len(waiting) > 3 and name in self._answered:
                self.violated(
                    f"device {event.device} does not acknowledge {len(waiting) - 1} further copies "
                    f"of number {name[2]} from device {sent.sender} "
                    "(rule 3: each copy is acknowledged)",
                    waiting[0],
                    event,
                    hint="the first acknowledgment may have been lost",
                    about=[about.ignored(waiting[0]), about.missing(event.device, "Received")],
                )

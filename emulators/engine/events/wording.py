"""The one table of what is said about each kind of event, fault and action.

Reports, captions and labels take their words for an event from here. `event_text` fills the
sentences in for the terminal and for reports, and `visualization.sentences` does so in color for
pictures.

An explanation adds words of its own, such as "starts" and "a timer of … fires". The docstring of
`emulators.views.explanation` says where they are.
"""

from __future__ import annotations

from typing import NamedTuple

from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT

COPY_SUFFIX = " (copy)"
"""Ends the label of a message that is a copy of another."""


class Wording(NamedTuple):
    """The short and the long form of one kind of event."""

    label: str
    """A word or two, for a mark on a timeline, an entry in a menu, or a line of a log.

    A timeline puts it before "device 1", unless there is a `note`, which it puts after that.
    """
    sentence: str
    """The long form, without a capital letter or a full stop. It may have these placeholders:

    - `{device}`: the device at which the event happens.
    - `{message}`, `{from}`, `{to}`: the message, its sender, and its destination.
    - `{operation}`: the operation of a client that ends with the event.
    - `{text}`: the subject of the event, such as a result or an error.
    """
    without_text: str = ""
    """The sentence if `{text}` is empty, unless that is the same."""
    note: str = ""
    """What a diagram writes beside the event if it has a part in a failure."""
    past: str = ""
    """What is said of the message or the device in retrospect."""


RECEIVED = "{message} from {from}"
RECEIVED_COPY = f"a copy of {RECEIVED}"

WORDINGS = {
    # Messages.
    "send": Wording("send", "{device} sends {message} to {to}"),
    "receive": Wording("receive", "{device} receives " + RECEIVED, past="was received"),
    "receive:copy": Wording("receive", "{device} receives " + RECEIVED_COPY),
    "undeliverable": Wording("undeliverable", "{message} from {from} is addressed to nobody"),
    # What a device does.
    "ask": Wording("ask", "{device} wants to enter the critical section", note="asks"),
    "enter": Wording("enter", "{device} enters the critical section", note="enters"),
    "leave": Wording("leave", "{device} leaves the critical section", note="leaves"),
    "cut": Wording("record", "{device} records its state for snapshot {text}", note="records"),
    "log": Wording("log", "{device}: {text}", "{device}"),
    "call": Wording("call", "{device} calls {text}"),
    "end": Wording("end", "{device} has finished", note="ends", past="has finished"),
    "end:unreceived": Wording("end", "{device} finishes without receiving {message} from {from}"),
    "fail": Wording(
        "fail", "{device} fails: {text}", "{device} fails", note="fails", past="has failed"
    ),
    "fail:run": Wording("fail", "{text}", "the run fails"),
    "todo": Wording("not implemented", "not implemented yet: {text}"),
    # The operations of clients. A lecture may declare sentences of its own for them.
    "invoke": Wording("invoke", "{device} invokes {text}"),
    "respond": Wording(
        "respond", "{device}'s {operation} returns {text}", "{device}'s {operation} is done"
    ),
    "respond:nothing": Wording("respond", "{device}'s {operation} returns nothing"),
    "refuse": Wording(
        "refused", "{device}'s {operation} is refused: {text}", "{device}'s {operation} is refused"
    ),
    # Faults that hit a message.
    "lose": Wording("lose", "{message} from {from} to {to} is lost", note="lost", past="was lost"),
    "duplicate": Wording("duplicate", "{message} from {from} to {to} is duplicated"),
    "delay": Wording("delay", "{message} from {from} to {to} is delayed"),
    "delay:hold": Wording("hold back", "{message} from {from} to {to} is held back"),
    "delay:released": Wording("release", "{message} from {from} to {to} is released"),
    "delay:released several": Wording(
        "release", "{text} messages that were held back are released"
    ),
    "corrupt": Wording("change", "{message} from {from} to {to} is changed in transit"),
    "corrupt:from": Wording("change", "{text} from {from} to {to} is changed to {message}"),
    "corrupt:lie": Wording("lie", "{device} lies: it sends {message} to {to}"),
    "corrupt:omitted": Wording("omit", "{device} omits a message that it should send"),
    "corrupt:forged": Wording("make up", "{from} makes up {message} for {to}"),
    # Faults that hit a device or the network.
    "crash": Wording("crash", "{device} crashes", note="crashes", past="crashed"),
    "crash:off": Wording("switch off", "{device} is switched off", past="is switched off"),
    "restart:on": Wording("switch on", "{device} is switched on"),
    "restart": Wording("restart", "{device} restarts", past="restarted"),
    "pause": Wording("pause", "{device} now runs {text}", "{device} pauses"),
    "resume": Wording("resume", "{device} resumes"),
    "timeout": Wording("time out", "{device} times out early"),
    "switch": Wording("switch", "{device} switches threads: {text}", "{device} switches threads"),
    "partition": Wording("partition", "a partition separates {text}"),
    "partition:link": Wording("partition", "the link between {text} is cut"),
    "partition:links": Wording("partition", "{text} links are cut"),
    "heal": Wording("heal", "the partition heals: it separated {text}", "the partition heals"),
    "heal:link": Wording("heal", "the link between {text} works again"),
    # The run as a whole, and what its user does.
    "round": Wording("round", "{text}"),
    "pick": Wording("pick", "{message} from {from} to {to} is delivered next"),
    "swap": Wording("swap", "the network is {text} from now on"),
    "request": Wording("request", "you ask {device} to {text}"),
    "live": Wording("live", "{text}"),
    "idle": Wording("idle", "{text}"),
    # What only properties get.
    "change": Wording("change", "{device} changes its state"),
    "quiet": Wording("quiet", "no message is in transit, and all devices wait"),
}
"""By kind of event. A key with a colon is a special case of the kind before the colon."""

_UNKNOWN_KIND = Wording("event", "{device}: {text}", "{device}")
"""For a stored run that a later release has made."""


def wording_of(kind: str) -> Wording:
    """Return the wording for a kind of event, or for a special case such as "receive:copy".

    An unknown kind gets a generic wording.
    """
    return WORDINGS.get(kind, _UNKNOWN_KIND)


class ActionWording(NamedTuple):
    """What an action of the user is called. In both forms, `{}` is what it applies to."""

    command: str
    """As in "lose message 5". Without its object, this is the entry in a menu."""
    past: str = ""
    """What follows "You" once it is done."""


ACTION_WORDINGS = {
    "pick": ActionWording("deliver {} next", "chose to deliver {} next"),
    "lose": ActionWording("lose {}", "lost {}"),
    "duplicate": ActionWording("duplicate {}", "duplicated {}"),
    "delay": ActionWording("delay {}", "delayed {}"),
    "hold": ActionWording("hold back {}", "held back {}"),
    "release": ActionWording("release {}"),
    "change": ActionWording("change {}"),
    "crash": ActionWording("crash {}", "crashed {}"),
    "restart": ActionWording("restart {}", "restarted {}"),
    "pause": ActionWording("pause {}", "paused {}"),
    "resume": ActionWording("resume {}", "resumed {}"),
    "timeout": ActionWording("time out {}", "made {} time out"),
    "cue": ActionWording("cue {}"),
    "isolate": ActionWording("isolate {}"),
    "partition": ActionWording("partition {}"),
    "heal": ActionWording("heal the network", "healed the network"),
    "swap": ActionWording("swap sync and async", "swapped sync and async"),
    "live": ActionWording("go live", "made the run live"),
    "end": ActionWording("end the live run", "ended the live run"),
    "takeover": ActionWording("search from here"),
}
"""By kind of action. Menus, Undo, branches and notices all take their words from here."""
# Recordings tell these apart from the actions above, but a menu does not.
ACTION_WORDINGS["deliver"] = ACTION_WORDINGS["pick"]
ACTION_WORDINGS["drop"] = ACTION_WORDINGS["lose"]
ACTION_WORDINGS["repeat"] = ACTION_WORDINGS["duplicate"]


def format_action_title(kind: str) -> str:
    """Return the entry of a menu for a kind of action, such as "Deliver next"."""
    return ACTION_WORDINGS[kind].command.replace(" {}", "").capitalize()


class Effect(NamedTuple):
    """What is said about the first message that a fault affects. `{text}` is a lost message."""

    sentence: str
    lead_in: str = ""
    """A shorter form for when another sentence follows, unless that is the same."""


_EFFECTS = {
    ("lose", "send"): Effect(
        "still without {text}, {device} sends {message} to {to}", "a message was lost"
    ),
    ("lose:retry", "send"): Effect(
        "after the loss, {device} sends {message} to {to} again", "a message was lost"
    ),
    ("duplicate", "receive"): Effect(WORDINGS["receive"].sentence, "a copy arrives"),
    ("delay", "receive"): Effect(
        "{device} finally receives {message} from {from}", "a late message arrives"
    ),
    ("corrupt", "receive"): Effect(
        "{device} receives {message} from {from}, changed in transit", "a changed message arrives"
    ),
    ("corrupt:forged", "receive"): Effect(
        "{device} receives {message}, which {from} has made up", "a made-up message arrives"
    ),
    ("corrupt:lie", "receive"): Effect(
        "{device} receives a lie from {from}: {message}", "a lie arrives"
    ),
    ("partition", "send"): Effect("the partition blocks {message} from {from} to {to}"),
    ("partition", "lose"): Effect(
        "{message} from {from} to {to} is lost at the partition",
        "a message is lost at the partition",
    ),
    ("partition:link", "send"): Effect("the cut link blocks {message} from {from} to {to}"),
    ("partition:link", "lose"): Effect(
        "{message} from {from} to {to} is lost: the link is cut",
        "a message is lost at the cut link",
    ),
    ("crash", "send"): Effect("{from} sends {message} to {to}, which has crashed"),
    ("crash", "lose"): Effect(
        "{message} from {from} is lost: {to} has crashed", "a message to {to} is lost"
    ),
    ("pause", "send"): Effect(
        "{from} sends {message} to {to}, which is paused", "{to} is still paused"
    ),
    ("pause:slow", "send"): Effect("{from} sends {message} to {to}, which runs slowly"),
    ("resume", "receive"): Effect(
        "after its pause, {device} receives {message} from {from}", "the pause is over"
    ),
    ("restart", "receive"): Effect(
        "after its restart, {device} receives {message} from {from}", "{device} is back"
    ),
    ("heal", "receive"): Effect(
        "{from} can reach {to} again: {message} arrives", "{from} can reach {to} again"
    ),
}
"""By the kind of a fault's event, or its special case, and the kind of the message's event."""


def wording_of_effect(fault_event: str, kind: str) -> Effect:
    """Return the wording for an event of the given `kind` that is the first effect of a fault."""
    if effect := _EFFECTS.get((fault_event, kind)):
        return effect
    fault = FAULT_BY_EVENT[fault_event.partition(":")[0]]
    return Effect(f"after {fault.singular}, {WORDINGS[kind].sentence}")


def sentence_template(kind: str, device: int | None, text: str) -> str:
    """Return the template of the sentence for an event, with its placeholders unfilled.

    The template differs for a failure that has no `device`, and for an event whose `text` is empty.
    A crash or a restart has a text only if its device is merely switched off or on.
    """
    if kind == "fail" and device is None:
        kind = "fail:run"
    elif kind in ("crash", "restart") and f"{kind}:{text}" in WORDINGS:
        kind = f"{kind}:{text}"
    wording = wording_of(kind)
    if not text and wording.without_text:
        return wording.without_text
    return wording.sentence

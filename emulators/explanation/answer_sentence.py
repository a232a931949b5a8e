"""The answer to a question in one sentence."""

from __future__ import annotations

from emulators.base.device_names import capitalize_first
from emulators.events.differences import format_pair
from emulators.events.envelopes import RawEnvelope
from emulators.events.snapshots import ABSENT
from emulators.events.value_text import format_message
from emulators.explanation.dependences import DependenceGraph
from emulators.explanation.line_text import describe_execution
from emulators.explanation.slicing_criteria import Lead
from emulators.explanation.status_text import fate_of, how_it_stands
from emulators.explanation.step_text import format_actor, prepare_describer
from emulators.properties import subjects


def compose_answer_sentence(graph: DependenceGraph, lead: Lead) -> str:
    """Return in one sentence what has made the subject of a lead as it is."""
    subject, decisive, happening = lead.subject, lead.decisive, lead.happening
    if subject in graph.history.values and lead.call is None:
        return _of_value(graph, lead)
    if subject.kind == subjects.DEVICE:
        return how_it_stands(graph, lead)
    if subject.kind == subjects.IGNORED and happening is not None:
        return _of_handling(graph, lead, happening.event[3])
    if happening is not None:
        where = _line(lead) if happening.execution else "given code"
        return f"In {where}, {prepare_describer(graph.history, happening).clause(happening.event)}."
    if decisive is None:
        return "No line of the program caused this."
    if decisive is lead.refusal:
        return f"{_line(lead).capitalize()} skipped the code for {subject.path[0]}."
    values = describe_execution(decisive, graph.history.names)
    return f"{_line(lead).capitalize()} caused this{': ' * bool(values)}{values}."


def _line(lead: Lead) -> str:
    return f"line {lead.decisive.statement.lines[0]}" if lead.decisive else "given code"


def _of_handling(graph: DependenceGraph, lead: Lead, envelope: RawEnvelope) -> str:
    _, serial, sender, destination, *_ = envelope
    receiver = format_actor(destination, graph.history.names)
    what = f"{format_message(envelope)} from {format_actor(sender, graph.history.names)}"
    if not lead.handled:
        return f"{what} {fate_of(graph, serial)}."
    if graph.has_had_effect(lead.handled[0]):
        together = " together with others" * lead.handled[0].is_merged
        return f"{capitalize_first(receiver)} handled {what}{together}."
    if lead.refusal is not None:
        return f"{_line(lead).capitalize()} of {receiver} ignored {what}."
    return f"No line of {receiver}'s program changed or sent anything in response to {what}."


def _of_value(graph: DependenceGraph, lead: Lead) -> str:
    owner = format_actor(lead.subject.device, graph.history.names)
    name = f"{graph.history.values[lead.subject].name} of {owner}"
    if not lead.changes:
        return f"Nothing has set {name}."
    change = lead.changes[-1]
    old, new = format_pair(change.old, change.new)
    if change.is_restart:
        return f"{name} was lost in a restart: it was {old}, and is now {new}."
    if change.is_untraced:
        return f"{name} became {new} in a part of this long run that was not traced."
    if change.cause is None and change.execution is None:
        return f"{name} has been {new} from the start."
    who = f"Line {change.execution.statement.lines[0]}" if change.execution else "Given code"
    if change.old is ABSENT:
        return f"{who} set {name} to {new}."
    if change.new is ABSENT:
        return f"{who} removed {name}, which was {old}."
    return f"{who} replaced {old} with {new} in {name}." if old != new else f"{who} changed {name}."

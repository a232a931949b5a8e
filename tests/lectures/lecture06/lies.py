"""Works out which lies a Byzantine device can tell in a student's own messages."""

from emulators.api.lectures import Missing
from tests.lectures.lecture06.runs import perform_unanimous_run

ADDRESS_FIELDS = ("_source", "_destination")


def get_payload(message):
    """Return the fields of a message by name, except its sender and its destination."""
    return {name: value for name, value in vars(message).items() if name not in ADDRESS_FIELDS}


def find_lies(submission):
    """Return the values that a liar may send, as a mapping from "Class.field" to two values.

    Only fields that carry votes are included. A field carries votes if it is called `value`, or if
    its content depends on what the devices propose. Raises `Missing` if there is no such field.
    """
    values_if_0 = collect_field_values(perform_unanimous_run(submission, devices=5, proposal=0))
    values_if_1 = collect_field_values(perform_unanimous_run(submission, devices=5, proposal=1))
    lies = {}
    for field in sorted(values_if_0.keys() & values_if_1.keys()):
        if field.endswith((".value", "._value")) or values_if_0[field] != values_if_1[field]:
            lies[field] = choose_two_lies(values_if_0[field] | values_if_1[field])
    if not lies:
        raise Missing("the message with a vote", "value", "number or text in a field value")
    return lies


def collect_field_values(run):
    """Return the numbers and strings that the messages of a run carry, by "Class.field"."""
    values_by_field = {}
    for _, message in run.messages():
        for name, value in get_payload(message).items():
            is_sequence = isinstance(value, (list, tuple)) and len(value) > 0
            vote = value[-1] if is_sequence else value  # as in (phase, vote)
            if type(vote) in (bool, int, float, str):
                field = f"{type(message).__name__}.{name}"
                values_by_field.setdefault(field, set()).add(vote)
    return values_by_field


def choose_two_lies(true_values):
    """Return two different values that a liar can send in a field.

    `true_values` are what honest devices have sent in that field. For numbers and Booleans, the
    lies are 0 and 1 in the same type. For strings, they are true values where possible.
    """
    first_value, *other_values = sorted(true_values, key=repr)
    value_type = type(first_value)
    if value_type is not str:
        return [value_type(0), value_type(1)]
    if other_values:
        return [first_value, other_values[-1]]
    return [first_value, f"not {first_value}"]


def build_liar_scenario(behavior, lies, liars, **options):
    """Return a scenario in which the devices `liars` are Byzantine.

    `behavior` is a subclass of `Liar`, which gets the `options`, and `lies` come from `find_lies`.
    """
    entries = [{"device": liar, "class": behavior, "values": lies, **options} for liar in liars]
    return {"byzantine": entries}

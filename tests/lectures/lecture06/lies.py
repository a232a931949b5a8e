"""Works out which lies a Byzantine device can tell in a student's own messages."""

from emulators.api.lectures import Missing, frozen
from emulators.api.suites import Failed, result_in
from tests.lectures.lecture06.runs import perform_unanimous_run

ADDRESS_FIELDS = ("_source", "_destination")
TEMPLATE_FIELDS = (".value", "._value")
VOTE_TYPES = {bool, int, float, str}


def get_payload(message):
    """Return the fields of a message by name, except its sender and its destination."""
    return {name: value for name, value in vars(message).items() if name not in ADDRESS_FIELDS}


def find_lies(submission):
    """Return the values that a liar may send, as a mapping from "Class.field" to two values.

    Only fields that carry votes are included. A field carries votes if it is called `value`, if its
    content depends on what the devices propose, or if messages have no other content. Raises
    `Missing` if there is no such field.
    """
    run_with_0, run_with_1 = perform_runs_with_0_and_1(submission)
    values_if_0 = collect_field_values(run_with_0)
    values_if_1 = collect_field_values(run_with_1)
    payloads = [get_payload(message) for _, message in run_with_1.messages()]
    names = {name for payload in payloads for name in payload}
    types = {type(value) for payload in payloads for value in payload.values()}
    is_only_content = len(names) == 1 and types <= VOTE_TYPES

    lies = {}
    for field in sorted(values_if_0.keys() & values_if_1.keys()):
        follows_proposals = values_if_0[field] != values_if_1[field]
        if field.endswith(TEMPLATE_FIELDS) or follows_proposals or is_only_content:
            lies[field] = choose_two_lies(values_if_0[field] | values_if_1[field])
    if not lies:
        raise Missing("the message with a vote", "value", "number or text in a field value")
    return lies


def find_true_votes(submission):
    """Return lies as `find_lies` does, but of two values that honest devices send, if they do."""
    values_if_0, values_if_1 = map(collect_field_values, perform_runs_with_0_and_1(submission))
    lies = find_lies(submission)
    for field in lies:
        first_value, *other_values = sorted(values_if_0[field] | values_if_1[field], key=repr)
        if other_values:
            lies[field] = [first_value, other_values[-1]]
    return lies


def can_forge_votes(submission):
    """Return whether the lies of `find_lies` replace the votes, and not some other part of them.

    They do not if the messages depend on the proposals only in a place that a liar leaves alone.
    """
    try:
        find_lies(submission)
    except Missing:
        return False
    runs = perform_runs_with_0_and_1(submission)
    values_if_0, values_if_1 = (collect_field_values(run) for run in runs)
    payloads_if_0, payloads_if_1 = (
        {frozen(get_payload(message)) for _, message in run.messages()} for run in runs
    )
    return values_if_0 != values_if_1 or payloads_if_0 == payloads_if_1


def find_renamed_votes(submission):
    """Return each "Class.field" that takes the place of the template's `value`.

    A wrong guess would fail a correct program, so this is stricter than `find_lies`. The fields
    must follow the proposals, and all carry one and the same value throughout a unanimous run.
    """
    try:
        runs = perform_runs_with_0_and_1(submission)
    except Failed:  # The current case may not concern these proposals.
        return []
    if any(field.endswith(TEMPLATE_FIELDS) for field in collect_field_values(runs[0])):
        return []

    vote_fields = set()
    votes = set()
    for liar in range(5):  # The student may have made any one device lie.
        values_if_0, values_if_1 = (collect_field_values(run, except_from=liar) for run in runs)
        for field, values in values_if_0.items():
            other_values = values_if_1.get(field, ())
            if len(values) == len(other_values) == 1 and values != other_values:
                vote_fields.add(field)
                votes |= values
    if len(votes) != 1:
        return []

    # A number only encodes the proposal if the results follow it, but say something else.
    [vote] = votes
    results_if_0, results_if_1 = (run.printed for run in runs)
    if type(vote) is int and results_if_0 != results_if_1:
        numbers = [result_in(text, device) for device, text in enumerate(results_if_0)]
        if numbers.count(vote) < len(numbers) / 2:
            return []
    return sorted(vote_fields)


def perform_runs_with_0_and_1(submission):
    """Return a run in which five devices all propose 0, and one in which they propose 1."""
    return [perform_unanimous_run(submission, devices=5, proposal=value) for value in (0, 1)]


def collect_field_values(run, except_from=None):
    """Return the numbers and strings that the messages of a run carry, by "Class.field"."""
    values_by_field = {}
    for send, message in run.messages():
        if send.device == except_from:
            continue
        for name, value in get_payload(message).items():
            is_sequence = isinstance(value, (list, tuple)) and len(value) > 0
            vote = value[-1] if is_sequence else value  # as in (phase, vote)
            if type(vote) in VOTE_TYPES:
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
    return [first_value, f"anti{first_value}"]  # One word, so that a printed decision shows it.


def build_liar_scenario(behavior, lies, liars, **options):
    """Return a scenario in which the devices `liars` are Byzantine.

    `behavior` is a subclass of `Liar`, which gets the `options`, and `lies` come from `find_lies`.
    """
    entries = [{"device": liar, "class": behavior, "values": lies, **options} for liar in liars]
    return {"byzantine": entries}

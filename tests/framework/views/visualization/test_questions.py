"""What a person types or clicks becomes the subject of a question."""

import pytest

from emulators.execution.properties import subjects as about
from emulators.support.base.usage_error import UsageError
from emulators.views.visualization.description import (
    Change,
    DeviceView,
    EventRow,
    Mark,
    StateLine,
    Step,
)
from emulators.views.visualization.why_questions.question_parser import (
    choose_message_subject,
    format_question,
    make_annotation_subject,
    make_line_subject,
    parse_question,
)

STATE = (
    StateLine(0, "table", "2 entries"),
    StateLine(1, "[5]", "Route"),
    StateLine(2, "hops", "4"),
    StateLine(1, "[('a', 1)]", "None"),
    StateLine(1, "[Key(x=1)]", "None"),
    StateLine(1, "[WANTED]", "None"),
    StateLine(0, "seen", "9 entries"),
    StateLine(1, "", "7"),
    StateLine(0, "run()", "", True),
    StateLine(1, "votes", "[1]"),
    StateLine(1, "seen", "0"),
)
VIEW = DeviceView(1, "1", marks=(Mark("values", "best term"), Mark("values", "seen")), state=STATE)
ROWS = (EventRow(0, "send", 0, 0, 1, message=1), EventRow(1, "receive", 0, 1, 2, message=1))
STEP = Step(2, 2, 1, 1, devices=(DeviceView(0, "0"), VIEW))


@pytest.mark.parametrize(
    ("text", "subject"),
    [
        ("1 table[5]", about.value(1, "table", 5)),
        (" 1  self.table[5].hops ?", about.value(1, "table", 5, "hops")),
        ("device[1].table['a', 1][-1]", about.value(1, "table", ("a", 1), -1)),
        ("device 1 table[State.WANTED]", about.value(1, "table", "WANTED")),
        ("table", about.value(1, "table")),
        ("1 _seen", about.value(1, "_seen")),
        ("1 seen", about.value(1, "seen")),
        ("1 votes[0]", about.value(1, "run()", "votes", 0)),
        ("1 best term", make_annotation_subject(1, "best term")),
        ("1 mark seen", make_annotation_subject(1, "seen")),
        ("0", about.device(0)),
        ("message 1", about.message(1)),
        ("message 1 term", about.message(1, "term")),
        ("not", about.ignored(1)),
        ("not message 1", about.ignored(1)),
        ("not 0 Vote", about.missing(0, "Vote")),
    ],
)
def test_a_typed_question_names_its_subject(text, subject):
    assert parse_question(text, STEP, ROWS) == subject


def test_why_not_needs_a_number_at_a_timeout(snapshot):
    timeouts = [EventRow(row.row, "timeout", row.time, row.device) for row in ROWS]
    with pytest.raises(UsageError) as raised:
        parse_question("not", STEP, timeouts)
    assert str(raised.value) == snapshot


@pytest.mark.parametrize(
    "text",
    [
        pytest.param("1 tabel[5]", id="misspelled"),
        pytest.param("1 zzz", id="unknown name"),
        pytest.param("2 table", id="unknown device"),
        pytest.param("not 2", id="later message"),
        pytest.param("message 0", id="message 0"),
        pytest.param("1 table[", id="malformed"),
    ],
)
def test_a_question_about_nothing_gets_one_line(text, snapshot):
    with pytest.raises(UsageError) as raised:
        parse_question(text, STEP, ROWS)
    assert str(raised.value) == snapshot
    assert len(str(raised.value)) < 200


@pytest.mark.parametrize(
    "text",
    [
        *("1 table.pop()", "1 table[1:2]", "1 table[[1]]", "1 table[1 + 1]"),
        *("1 \0", "message x", "not that", "9" * 5000, f"1 table{'[' * 5000}"),
    ],
    ids=lambda text: ascii(text[:20]),
)
def test_a_malformed_question_gets_one_line_with_examples(text):
    with pytest.raises(UsageError, match="why message 7") as raised:
        parse_question(text, STEP, ROWS)
    assert len(str(raised.value)) < 200


def test_a_device_that_has_crashed_may_have_had_other_attributes():
    rows = (EventRow(0, "crash", 0, 1), ROWS[0])
    assert parse_question("1 promise", STEP, rows) == about.value(1, "promise")


def test_each_line_of_a_state_has_its_path():
    assert [make_line_subject(VIEW, number).path for number in range(len(STATE))] == [
        *(("table",), ("table", 5), ("table", 5, "hops"), ("table", ("a", 1)), ("table",)),
        *(("table", "WANTED"), ("seen",), ("seen",), (), ("run()", "votes"), ("run()", "seen")),
    ]


@pytest.mark.parametrize(
    ("rows", "line", "subject"),
    [(ROWS[:1], 9, about.message(1)), (ROWS, 2, about.message(1)), (ROWS, 9, about.ignored(1))],
)
def test_of_a_message_that_changes_no_attribute_one_asks_why_not(rows, line, subject):
    view = DeviceView(1, "1", state=STATE, changed=(Change(line),))
    assert (
        choose_message_subject(1, rows, lambda number: Step(2, 2, devices=(VIEW, view))) == subject
    )


def test_a_question_is_put_in_words(snapshot):
    assert format_question(about.value(1, "table", 5, "hops")) == snapshot
    assert format_question(about.value(1, "run()", "votes")) == format_question(
        about.value(1, "votes")
    )

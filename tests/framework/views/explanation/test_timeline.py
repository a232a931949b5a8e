"""An explanation tells a run in order of time, and each line has the values of its own step."""

import pytest

from emulators.engine.scenarios.faults import Crash
from emulators.engine.scenarios.network import Network
from emulators.execution.properties import subjects as about
from emulators.execution.properties.violation import Violation
from emulators.views.explanation.answer import Why, WhyLine, WhyStep
from emulators.views.explanation.queries import explain
from tests.framework.views.explanation.programs import config_of, line_with, values_of

FAILURE = Violation("no_failure", "", "")
WRONG_LITERAL = """
class Node(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.first = index

    def run(self):
        unrelated = self.number_of_devices + 1
        if self.index == 0:
            print("sending")
            self.medium.send(Note(0, 1, 41))
        else:
            note = self.medium.wait_for_message()
            print("got", note.number)
            assert note.number == 42
"""


@pytest.fixture
def wrong_literal(tmp_path):
    return explain(config_of(tmp_path, WRONG_LITERAL), FAILURE)


def test_a_send_of_literals_is_told_once(wrong_literal):
    assert "\n".join(wrong_literal.text()).count("sends Note(number=41) to device 1") == 1


def test_the_sender_comes_before_the_receiver(wrong_literal):
    assert [line.device for line in wrong_literal.lines if "ote" in line.code] == [0, 1, 1]


def test_only_the_line_that_raised_is_marked(wrong_literal):
    marked = [line.code.strip() for line in wrong_literal.lines if line.is_marked]
    assert marked == ["assert note.number == 42"]


def test_lines_that_add_nothing_are_left_out(wrong_literal):
    code = " ".join(line.code for line in wrong_literal.lines)
    assert [word for word in ("self.first", "print") if word in code] == []


def test_what_a_step_has_printed_stands_under_it(wrong_literal):
    assert [(step.device, step.printed) for step in wrong_literal.steps if step.printed] == [
        (0, ("sending",)),
        (1, ("got 41",)),
    ]
    assert wrong_literal.text()[-1].strip() == "prints: got 41"


def test_no_line_is_marked_if_nothing_was_raised(tmp_path):
    violation = Violation("p", "", "", at_end=True, about=(about.message(1),))
    why = explain(config_of(tmp_path, WRONG_LITERAL.replace("42", "41")), violation)
    assert why.lines
    assert not any(line.is_marked for line in why.lines)


def test_a_condition_is_shown_in_the_turn_in_which_its_body_ran(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.x = 0
            for number in (1, 7, 2):
                if number > 5:
                    self.x = number
    """
    violation = Violation("p", "", "", at_end=True, about=(about.value(0, "x"),))
    why = explain(config_of(tmp_path, text), violation)
    assert line_with(why, "if number").values == "7 > 5 is True"


def test_a_step_is_shown_whole_under_its_def(tmp_path):
    sums = "".join(f"\n            n{index + 1} = n{index} + {index}" for index in range(5))
    text = f"""
    class Node(Device):
        def run(self):
            n0 = self.index + 1{sums}
            assert n5 == 0
    """
    why = explain(config_of(tmp_path, text), FAILURE)
    [(_, lines)] = why.timeline()
    assert [line.code.split()[0] for line in lines] == [
        "def",
        *(f"n{n}" for n in range(6)),
        "assert",
    ]


def test_a_misindented_return_keeps_its_indentation(tmp_path):
    text = """
    class Node(Device):
        def are_small(self, numbers):
            for number in numbers:
                if number > 5:
                    return False
                return True

        def run(self):
            assert not self.are_small([1, 7])
    """
    condition, result = explain(config_of(tmp_path, text), FAILURE).text()[-2:]
    assert condition.index("if number") == result.index("return True")


def test_a_short_run_lists_the_delivery_that_is_overwritten(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            if self.index:
                return
            self.medium.send(Note(0, 0, 12))
            self.medium.send(Note(0, 0, 10))
            for _ in range(2):
                self.price = self.medium.wait_for_message().number
            assert self.price == 12
    """
    step = explain(config_of(tmp_path, text), FAILURE).steps[2]
    assert (step.text, step.effect) == (
        "Device 0 receives Note(number=12) from itself.",
        "price = 12",
    )


def test_a_line_that_ran_only_in_another_turn_says_so(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            for number in (1, 7):
                if number < 5:
                    continue
                assert number < 7
    """
    why = explain(config_of(tmp_path, text), FAILURE)
    assert line_with(why, "continue").values == "in an earlier iteration"


@pytest.mark.parametrize(
    ("value", "test", "comment"),
    [
        ("None", "x is None", ""),
        ("False", "not x", ""),
        ("'abort'", "x", "holds, as x is 'abort'"),
        (
            "{1: (1, 1), 2: (1, 2), 3: (4, 2)}",
            "3 in x",
            "holds, as 3 in {1: (1, 1), 2: (1, 2), 3: (4, 2)}",
        ),
    ],
)
def test_a_comment_says_all_and_only_what_its_line_does_not(tmp_path, value, test, comment):
    text = f"""
    class Node(Device):
        def run(self):
            x = {value}
            if {test}:
                raise ValueError
    """
    assert line_with(explain(config_of(tmp_path, text), FAILURE), "if ").values == comment


def test_reading_the_clock_does_not_cut_a_step(tmp_path):
    text = """
    import time

    class Node(Device):
        def run(self):
            if self.index:
                self.medium.wait_for_message()
            start = time.time()
            end = time.time()
            assert time.time() < end - start
    """
    assert len(explain(config_of(tmp_path, text, type="async"), FAILURE).steps) == 1


def test_the_lines_of_an_explanation_that_was_stored_without_their_steps_follow_the_steps():
    step = WhyStep("Device 0 starts.")
    line = WhyLine("old.py", 7, "run", "x = 1")
    assert Why(steps=(step,), lines=(line,)).timeline() == [(step, []), (None, [line])]


def explain_receiver(folder, *lines):
    """Explain why device 1 fails in some lines, for which the notes 1 to 3 arrive together."""
    text = f"""
    class Node(Device):
        def run(self):
            if self.index == 0:
                for number in (1, 2, 3):
                    self.medium.send(Note(0, 1, number))
                return
            self.medium.wait_for_next_round()
            {(chr(10) + " " * 12).join(lines)}
    """
    return explain(config_of(folder, text), FAILURE)


def test_using_an_earlier_message_does_not_move_its_receipt(tmp_path):
    waits = [f"{name} = self.medium.wait_for_message()" for name in "ab"]
    why = explain_receiver(tmp_path, *waits, "assert a.number > b.number")
    assert [step.message for step in why.steps if step.message] == [1, 2]


@pytest.mark.parametrize(
    "lines",
    [
        ("while True:", "    assert self.medium.wait_for_message().number < 3"),
        ("for note in self.medium.receive_all():", "    assert note.number < 3"),
        (
            "notes, total = self.medium.receive_all(), 0",
            "for note in notes: total += note.number",
            "for note in notes:",
            "    assert note.number > total",
        ),
    ],
)
def test_the_step_that_raises_is_the_last_and_says_that_it_fails(tmp_path, lines):
    step, code = explain_receiver(tmp_path, *lines).timeline()[-1]
    assert "fails" in step.text
    assert code[-1].is_marked


def test_sends_that_a_headline_does_not_name_are_counted(tmp_path):
    sends = "for n in range(30): self.medium.send(Note(1, 1, n))"
    why = explain_receiver(tmp_path, sends, "assert False")
    assert "sends 27 other messages" in why.steps[-1].text


def test_a_literal_from_an_earlier_step_is_shown_if_it_is_used(tmp_path):
    why = explain_receiver(
        tmp_path, "quorum = 0", "self.medium.wait_for_next_round()", "4 / quorum"
    )
    assert line_with(why, "quorum = 0")


def test_messages_that_are_used_in_another_order_share_a_step(tmp_path):
    reads = [f"{name} = self.medium.receive()" for name in "ab"]
    why = explain_receiver(tmp_path, *reads, "x = b.number", "x += a.number", "assert not x")
    assert len(why.steps[-1].lines) == 6


@pytest.mark.parametrize("word", ["red", "green", "blue"])
def test_a_loop_shows_the_turn_for_the_key_of_an_ignored_message(tmp_path, word):
    text = """
    class Node(Device):
        def run(self):
            self.counts = {}
            self.medium.send(Note(self.index, 1 - self.index, {"red": 1, "green": 2, "blue": 3}))
            note = self.medium.wait_for_message()
            for word in note.number:
                self.counts[word] = note.number[word]
    """
    violation = Violation("p", "", "", at_end=True, about=(about.ignored(1, word),))
    why = explain(config_of(tmp_path, text, devices=2), violation)
    assert values_of(why, "for word in")[-1] == f"ran 3 times, here word = '{word}'"


def test_a_while_loop_says_that_it_is_not_in_its_first_turn(tmp_path):
    lines = ("queue = [0, 1, 2]", "while len(queue) > 0:", "    6 / queue.pop()")
    why = explain_receiver(tmp_path, *lines)
    assert line_with(why, "while").values.startswith("in test 3 of 3: ")


def test_an_inner_while_loop_counts_its_tests_anew(tmp_path):
    inner_loop = ("    while len(queue) > 0:", "        6 / queue.pop()")
    why = explain_receiver(tmp_path, "for queue in ([1, 2, 3], [0, 1]):", *inner_loop)
    assert line_with(why, "while").values.startswith("in test 2 of 2: ")


@pytest.mark.parametrize(
    ("crash", "receivers", "ending"),
    [
        (Crash(1, "1r"), [1], "to device 1, which has crashed"),
        (Crash(1, "1r"), [1, 2], "to devices 1 and 2, of which device 1 has crashed"),
        (Crash(1, "1r", "1r"), [1], "to device 1"),
        (Crash(2, "1r"), [1], "to device 1"),
    ],
)
def test_a_send_says_that_its_receiver_is_down(tmp_path, crash, receivers, ending):
    text = f"""
    class Node(Device):
        def run(self):
            self.medium.wait_for_message(5)
            if self.index == 0:
                for receiver in {receivers}:
                    self.medium.send(Note(0, receiver))
                assert False
    """
    config = config_of(tmp_path, text, devices=3, network=Network(crashes=(crash,)))
    assert any(f"{ending}, and fails" in step.text for step in explain(config, FAILURE).steps)


CALLS_IN_A_HELPER = """
class Node(Device):
    def run(self):
        if self.index == 0:
            for number in (1, 2):
                self.call(self.choose(number))
            return
        for _ in range(2):
            self.medium.send(Note(1, 0, -self.medium.wait_for_message().number))

    def choose(self, number):
        return number

    def call(self, number):
        self.medium.send(Note(0, 1, number))
        self.answer = self.medium.wait_for_message().number
"""


def test_a_request_is_not_sent_in_the_step_of_its_answer(tmp_path):
    config = config_of(tmp_path, CALLS_IN_A_HELPER, type="async", latency=(0, 0))
    violation = Violation("p", "", "", at_end=True, about=(about.value(0, "answer"),))
    texts = [step.text for step in explain(config, violation).steps]
    assert "Device 0 receives Note(number=-2) from device 1, and returns from run()." in texts

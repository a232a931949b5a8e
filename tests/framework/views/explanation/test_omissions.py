"""An explanation says what did not happen, and names only the faults that had a part in it."""

import pytest

from emulators.engine.scenarios.faults import Crash
from emulators.engine.scenarios.network import Network
from emulators.execution.properties import subjects as about
from emulators.execution.properties.violation import Violation
from emulators.views.explanation import timeline
from emulators.views.explanation.queries import explain
from tests.framework.views.explanation.programs import config_of, line_with

DEADLOCK = Violation("deadlock", "", "", at_end=True)
FAILURE = Violation("no_failure", "", "")


@pytest.fixture
def long_run(monkeypatch):
    """Let a run of a few events count as long, so that not all of them are listed."""
    monkeypatch.setattr(timeline, "_MAX_STEPS_IN_SHORT_RUN", 0)


def wrong(*subjects):
    return Violation("p", "", "", at_end=True, about=subjects)


def step_with(why, words):
    """The only step that has some words, and the code under it."""
    [(step, lines)] = [entry for entry in why.timeline() if entry[0] and words in entry[0].text]
    return step, [line.code.strip() for line in lines]


def story(why):
    return " ".join(step.text for step in why.steps)


LEAVES_AFTER_ONE = """
class Node(Device):
    def run(self):
        if self.index == 1:
            self.medium.send(Note(1, 0, 1))
            self.medium.send(Note(1, 0, 2))
            self.medium.wait_for_message()
            return
        count = 0
        while count < 1:
            count += self.medium.wait_for_message().number
"""


def test_a_device_that_returns_early_is_shown_with_the_condition_that_let_it(tmp_path):
    why = explain(config_of(tmp_path, LEAVES_AFTER_ONE), DEADLOCK)
    step, code = step_with(why, "returns from run()")
    assert (step.device, code[:2]) == (0, ["def run(self):", "while count < 1:"])


def test_an_early_return_says_what_was_never_sent_and_who_still_waits(tmp_path):
    why = explain(config_of(tmp_path, LEAVES_AFTER_ONE), DEADLOCK)
    assert "returns from run(). It never sent a message." in story(why)
    assert why.steps[-1].text.startswith("At the end, device 1 waits in line")


def test_an_early_return_names_the_message_that_stayed_unread(tmp_path):
    why = explain(config_of(tmp_path, LEAVES_AFTER_ONE), wrong(about.ignored(2)))
    assert "It never reads Note(number=2) from device 1." in story(why)


def test_a_return_is_not_blamed_for_leaving_a_wrong_message_unread(tmp_path):
    why = explain(config_of(tmp_path, LEAVES_AFTER_ONE), wrong(about.message(2)))
    assert "never reads" not in story(why)


def test_a_return_that_the_failure_does_not_depend_on_is_not_blamed(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.send(Note(self.index, 1 - self.index))
            self.x = 5
    """
    why = explain(config_of(tmp_path, text), wrong(about.value(0, "x")))
    assert "never" not in story(why)


def test_a_message_that_is_thrown_away_unopened_is_shown_with_the_line_that_took_it(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.send(Note(self.index, 1 - self.index))
            while True:
                self.medium.wait_for_message()
    """
    _, code = step_with(explain(config_of(tmp_path, text), DEADLOCK), "does nothing with it")
    assert code == ["def run(self):", "while True:", "self.medium.wait_for_message()"]


READS = """
class Node(Device):
    def run(self):
        self.medium.send(Note(self.index, 1 - self.index))
        {}
        {}
        assert notes and notes[0].number == 1
"""
WAIT, READ = "self.medium.wait_for_next_round()", "notes = self.medium.receive_all()"


def test_mail_that_is_read_in_the_round_of_sending_cannot_be_there(tmp_path):
    why = explain(config_of(tmp_path, READS.format(READ, WAIT)), FAILURE)
    step, code = step_with(why, "reads its mail, and finds none")
    assert step.text.endswith("can be read only in the next round.")
    assert code[-1] == READ


def test_polling_until_a_message_arrives_is_not_reading_too_early(tmp_path):
    poll = f"while not (notes := self.medium.receive_all()): {WAIT}"
    why = explain(config_of(tmp_path, READS.format(poll, "")), FAILURE)
    assert "finds none" not in story(why)


def test_state_that_is_lost_in_a_restart_stands_with_the_declaration_of_what_survives(tmp_path):
    text = """
    class Node(Device):
        stable = ("lives",)

        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.lives = self.vote = 0

        def run(self):
            self.lives += 1
            if self.lives == 1:
                self.vote = 5
            assert self.vote == 5
            self.medium.wait_for_message(6)
    """
    network = Network(crashes=(Crash(0, "2r", "4r"),))
    why = explain(config_of(tmp_path, text, network=network), FAILURE)
    step, code = step_with(why, "Device 0 crashes and restarts")
    assert step.effect == "vote = 0, was 5: lost in the restart"
    assert code[1::2] == ['stable = ("lives",)', "self.lives = self.vote = 0"]


ASKS_THRICE = """
class Node(Device):
    def run(self):
        for _ in range(3 if self.index == 1 else 0):
            self.medium.send(Note(1, 0))
        while self.index != 1:
            self.medium.wait_for_message()
"""


def test_lost_messages_are_counted_in_one_step(tmp_path, long_run):
    why = explain(config_of(tmp_path, ASKS_THRICE, network=Network(loss=1.0)), DEADLOCK)
    assert "3 Note messages from device 1 to device 0 are lost" in story(why)


SENDS_ON_ROUTES = """
class Node(Device):
    def run(self):
        for number, (sender, receiver) in enumerate({routes}):
            if sender == self.index:
                self.medium.send(Note(sender, receiver, number))
        self.medium.wait_for_message()
"""


@pytest.mark.parametrize(
    ("routes", "text"),
    [
        ([(0, 1), (1, 0)], "2 Note messages between devices 0 and 1 are lost"),
        ([(0, 1), (0, 2), (1, 0), (2, 0)], "4 Note messages to or from device 0 are lost"),
        ([(0, 1), (1, 2), (2, 0)], "3 Note messages are lost"),
    ],
)
def test_losses_name_no_link_that_has_lost_nothing(tmp_path, long_run, routes, text):
    program = SENDS_ON_ROUTES.format(routes=routes)
    config = config_of(tmp_path, program, devices=3, network=Network(loss=1.0))
    assert text in story(explain(config, DEADLOCK))


def test_losses_in_one_step_name_the_first_lost_message(tmp_path, long_run):
    program = SENDS_ON_ROUTES.format(routes=[(0, 1), (0, 1)])
    why = explain(config_of(tmp_path, program, network=Network(loss=1.0)), DEADLOCK)
    assert "are lost (in transit), starting with Note(number=0)." in story(why)


def test_the_end_stays_the_last_step_without_code(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            while not self.medium.receive():
                self.medium.wait_for_next_round()
    """
    why = explain(config_of(tmp_path, text), DEADLOCK).without_code()
    assert why.steps[-1].text.startswith("At the end")


def test_a_flood_does_not_end_where_its_trace_does(tmp_path, monkeypatch):
    monkeypatch.setattr("emulators.views.explanation.queries._MAX_FLOOD_TICKS", 2_000)
    text = """
    class Node(Device):
        def run(self):
            while True:
                self.medium.send(Note(self.index, 1 - self.index))
                self.medium.wait_for_message()
    """
    why = explain(config_of(tmp_path, text), Violation("effort", "", "", about=(about.device(0),)))
    assert why.steps[-1].text.startswith("At this point, device 0")


def test_the_crash_of_a_device_that_had_no_part_is_not_mentioned(tmp_path, long_run):
    network = Network(crashes=(Crash(2, "1r"),))
    config = config_of(tmp_path, ASKS_THRICE, devices=3, network=network)
    why = explain(config, wrong(about.device(0)))
    assert line_with(why, "wait_for_message")
    assert "crashes" not in story(why)


def test_losses_are_not_blamed_for_an_exception_that_needs_no_message(tmp_path, long_run):
    text = """
    class Node(Device):
        def run(self):
            self.medium.send(Note(self.index, 1 - self.index))
            self.medium.wait_for_next_round()
            1 / self.index
    """
    why = explain(config_of(tmp_path, text, network=Network(loss=1.0)), FAILURE)
    assert "lost" not in story(why)


def test_a_message_that_serves_as_a_signal_is_not_called_dropped(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.send(Note(self.index, 1 - self.index))
            self.medium.wait_for_message()
            self.medium.wait_for_next_round()
            self.medium.wait_for_message()
    """
    assert "does nothing" not in story(explain(config_of(tmp_path, text), DEADLOCK))


def test_a_return_after_a_deep_recursion_is_explained(tmp_path):
    text = """
    class Node(Device):
        def count(self, left):
            return self.count(left - 1) + 1 if left else 0

        def run(self):
            if self.index == 1:
                self.medium.wait_for_message()
            self.count(400)
    """
    why = explain(config_of(tmp_path, text), DEADLOCK)
    assert "Device 0 starts, and returns from run(). It never sent" in story(why)


def test_a_destination_of_the_students_own_class_is_never_compared(tmp_path):
    text = """
    class Address:
        def __eq__(self, other):
            return self.number == other.number

    class Node(Device):
        def run(self):
            self.medium.send(Note(self.index, Address()))
    """
    why = explain(config_of(tmp_path, text), FAILURE)
    assert line_with(why, "medium.send").values.endswith("to nobody")


def test_a_crash_before_any_message_is_named_if_the_others_wait(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.wait_for_message()
    """
    config = config_of(tmp_path, text, network=Network(crashes=(Crash(1, "1r"),)))
    assert "Device 1 crashes." in story(explain(config, wrong(about.device(0))))


def test_a_message_that_is_built_but_never_sent_is_shown_where_it_is_built(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            note = Note(self.index, 1 - self.index)
    """
    why = explain(config_of(tmp_path, text), wrong(about.missing(0, "Note")))
    _, code = step_with(why, "Device 0 starts, creates a Note, but never sends it")
    assert code == ["def run(self):", "note = Note(self.index, 1 - self.index)"]


def test_an_answer_that_goes_to_its_own_sender_leads_to_its_address(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            if self.index == 1:
                self.medium.send(Note(1, 0))
            question = self.medium.wait_for_message()
            answer = Note(question.source, question.destination)
            self.medium.send(answer)
    """
    why = explain(config_of(tmp_path, text), DEADLOCK)
    assert step_with(why, "sends Note(number=0) to itself")[0].device == 0
    assert line_with(why, "answer = ")


def test_messages_that_are_only_counted_are_not_called_dropped(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.medium.send(Note(self.index, 1 - self.index))
            for _ in range(2):
                self.medium.wait_for_message()
    """
    assert "does nothing" not in story(explain(config_of(tmp_path, text), DEADLOCK))


def test_the_own_copy_of_a_broadcast_is_not_a_wrong_address(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            if self.index == 0:
                for other in range(2):
                    self.medium.send(Note(0, other))
                return
            while True:
                self.number = self.medium.wait_for_message().number
    """
    why = explain(config_of(tmp_path, text), DEADLOCK)
    assert step_with(why, "returns from run()")[1][-1] == "return"


def test_the_condition_that_blocked_a_missing_message_is_shown_for_a_later_subject(tmp_path):
    text = """
    class Node(Device):
        def run(self):
            self.has_answered = True
            self.medium.wait_for_next_round()
            self.answer()
            for self.step in range(3):
                self.medium.wait_for_next_round()
                self.a = self.step
                self.medium.wait_for_next_round()
                self.b = self.a
                self.medium.wait_for_next_round()
                self.result = self.b

        def answer(self):
            if not self.has_answered:
                self.medium.send(Note(self.index, 1 - self.index))
    """
    violation = wrong(about.value(0, "result"), about.missing(1, "Note"))
    why = explain(config_of(tmp_path, text), violation)
    assert line_with(why, "if not self.has_answered").device == 1


@pytest.mark.parametrize(
    ("storage", "names"), [("stable", "vote, leader"), ("none", "term, vote, leader")]
)
def test_a_restart_names_the_attributes_that_it_has_erased(tmp_path, storage, names):
    text = """
    class Node(Device):
        stable = ("term",)

        def __init__(self, index, number_of_devices, medium):
            super().__init__(index, number_of_devices, medium)
            self.term = self.vote = self.unchanged = 0
            self.table = {}
            for key in range(500):
                self.table[key] = 0

        def run(self):
            self.term += 1
            self.vote = 5
            self.leader = 1
            self.medium.wait_for_message()
    """
    network = Network(crashes=(Crash(1, "2r", "1r", storage=storage),))
    why = explain(config_of(tmp_path, text, network=network), wrong(about.device(0)))
    step, _ = step_with(why, "restarts")
    assert step.effect == f"lost in the restart: {names}"

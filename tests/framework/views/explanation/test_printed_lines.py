"""A traced run keeps what its program prints, with the statement and the cause."""

from emulators.views.explanation.replay import make_repetition, trace
from emulators.views.explanation.tracing.executions import MESSAGE, START
from emulators.views.explanation.tracing.printed_lines import MAX_PRINTED_WIDTH
from emulators.views.explanation.tracing.tracer import Tracer
from tests.framework.views.explanation.programs import config_of


def printed_by(folder, *statements):
    """The lines of a run in which device 1 executes some statements for each of two notes."""
    program = f"""
    import logging, pprint, sys

    class Node(Device):
        def run(self):
            if self.index == 0:
                print("sending")
                self.medium.send(Note(0, 1, 7))
                self.medium.send(Note(0, 1, 8))
                return
            self.medium.wait_for_next_round()
            for note in self.medium.receive_all():
                {"; ".join(statements)}
    """
    tracer = Tracer(())
    trace(tracer, make_repetition(config_of(folder, program), None, ()), None)
    return tracer.printed


def test_a_line_belongs_to_the_message_that_was_being_handled(tmp_path, capsys):
    printed = printed_by(tmp_path, 'print("got", note.number)')
    start, first, second = printed
    assert [line.text for line in printed] == ["sending", "got 7", "got 8"]
    assert [line.cause.kind for line in printed] == [START, MESSAGE, MESSAGE]
    assert printed.find_lines([second.cause]) == [second]
    assert first.execution.statement is second.execution.statement is not start.execution.statement
    assert capsys.readouterr().out == ""


def test_pieces_make_one_line_and_blank_lines_are_left_out(tmp_path):
    printed = printed_by(tmp_path, 'print(note.number, end=" ")', 'print("is here\\n\\nand")')
    assert [line.text for line in printed][1:] == ["7 is here", "and", "8 is here", "and"]


def test_libraries_and_the_error_stream_count_too(tmp_path):
    printed = printed_by(tmp_path, "pprint.pprint([note.number])", 'sys.stderr.write("oh\\n")')
    assert [line.text for line in printed][1:3] == ["[7]", "oh"]


def test_a_line_is_short_and_has_no_control_characters(tmp_path):
    printed = printed_by(tmp_path, 'print("\\033[31mred\\033[0m\\033[2J", object(), "x" * 10**6)')
    *_, line = printed
    assert line.text.startswith("red\N{REPLACEMENT CHARACTER}[2J object x")
    assert len(line.text) <= MAX_PRINTED_WIDTH


def test_what_the_framework_says_about_a_failure_is_not_the_programs(tmp_path):
    printed = printed_by(tmp_path, "self.medium.send(Note(1, 9))")
    assert [line.text for line in printed] == ["sending"]

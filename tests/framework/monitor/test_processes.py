"""Monitors in processes of their own, some of which are killed."""

import subprocess
import sys
from ast import literal_eval
from contextlib import ExitStack
from pathlib import Path

import pytest

from docs.examples.monitor.starting import free_addresses


class Worker(subprocess.Popen):
    """A process with a monitor; what it says is read a line at a time."""

    def __init__(self, *arguments):
        program = [sys.executable, str(Path(__file__).with_name("worker.py"))]
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        super().__init__([*program, *map(str, arguments)], **pipes, text=True, encoding="utf-8")

    def until(self, *words):
        """Read until a line begins with one of the words; return the line."""
        line = next((line for line in self.stdout if line.startswith(words)), None)
        assert line, self.stderr.read()
        return line.rstrip()

    def tell(self, text):
        print(text, file=self.stdin, flush=True)

    def counts(self, expected):
        """Let it wait for so many executions; return how many each process has done."""
        self.tell(expected)
        return literal_eval(self.until("counts").removeprefix("counts "))


@pytest.fixture
def group():
    """Start workers: `group((tasks, end), …)`; all are dead after the test."""
    with ExitStack() as stack:

        def start(*what):
            where = free_addresses(len(what))
            workers = [stack.enter_context(Worker(n, *plan, *where)) for n, plan in enumerate(what)]
            for worker in workers:
                stack.callback(worker.kill)
            return workers

        yield start


@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("killed", [0, 1])
def test_one_of_two_goes_on_when_the_other_is_killed_with_the_token(group, killed):
    plan = [(20, "last"), (20, "last")]
    plan[killed] = (10, "pause")
    workers = group(*plan)
    workers[killed].until("inside")
    workers[killed].kill()
    lasting = workers[1 - killed]
    counts = lasting.counts(30)
    assert (counts[killed], counts[1 - killed]) == (10, 20)
    assert lasting.communicate(timeout=60)[1].count("is regenerated") == 1


@pytest.mark.slow
@pytest.mark.parametrize("reported", [50, 124, 198])
def test_a_process_that_is_killed_at_any_moment_leaves_at_most_one_task_in_doubt(group, reported):
    lasting, killed, other = group((400, "last"), (100_000, "leave"), (400, "leave"))
    for _ in range(reported):
        killed.until("done")
    killed.kill()
    reported += killed.stdout.read().count("done\n")
    assert other.stdout.read().count("done\n") == 400  # else its last could be the one in doubt
    counts = lasting.counts(800 + reported)
    assert counts[0] == counts[2] == 400
    assert reported <= counts[1] <= reported + 1

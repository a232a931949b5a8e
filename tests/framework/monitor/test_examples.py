"""The examples of the monitor run with one command each, and nothing gets lost in them."""

import re

import pytest

from tests.framework.command_line import process

EXAMPLES = {
    "producer_consumer": [
        (r"producer.*sum (\d+)", lambda sums: sums == [5050]),
        (r"consumer.*sum (\d+)", lambda sums: sum(sums) == 5050),
    ],
    "bounded_buffer": [
        (r"consumer \d: (\d+) items", lambda items: items == [20, 20]),
        (r"at most (\d+)", lambda items: 0 < max(items) <= 3),
    ],
    "readers_writers": [(r"(?:reader|writer) \d: (\d) turns", lambda turns: turns == [5] * 5)],
    "dining_philosophers": [(r"philosopher \d: (\d) meals", lambda meals: meals == [4] * 5)],
}


@pytest.mark.slow
@pytest.mark.parametrize("name", EXAMPLES)
def test_an_example_loses_nothing_and_everybody_has_its_turns(name):
    done = process(f"docs/examples/monitor/{name}.py")
    assert (done.returncode, done.stderr) == (0, "")
    for pattern, holds in EXAMPLES[name]:
        assert holds([int(found) for found in re.findall(pattern, done.stdout)]), pattern

"""Test cases for lecture 42. They check the properties in lectures/lecture42.py."""

from emulators.api.suites import case


@case("Largest", points=2, task="1", hint="how does a device learn the numbers of distant devices?")
def test_all_learn_the_largest(submission):
    """Every device learns the largest number and terminates."""
    runs = submission.runs(devices=(2, 3, 5, 8), seeds=5)
    runs.satisfy("nothing_invented", "largest_known", "termination")


@case(
    "Largest",
    task="2",
    needs=[test_all_learn_the_largest],
    hint="one message can summarize many numbers",
)
def test_few_messages_are_enough(submission):
    """With n devices, 2n - 2 messages are enough."""
    for run in submission.runs(devices=(3, 5, 8), seeds=3):
        size = len(run.devices)
        sent = run.statistics.sent
        limit = 2 * size - 2
        assert sent <= limit, f"{size} devices send {sent} messages, more than {limit}"

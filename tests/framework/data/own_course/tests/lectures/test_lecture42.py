"""Suite of lecture 42. The names in quotes are properties: see lectures/lecture42.py."""

from emulators.api.suites import case


@case("Largest", points=2, task="1", hint="who tells a device about the numbers far away?")
def test_all_learn_the_largest(submission):
    """Every device learns the largest number, and ends."""
    runs = submission.runs(devices=(2, 3, 5, 8), seeds=5)
    runs.satisfy("nothing_invented", "largest_known", "termination")


def few_messages(run):
    """At most 2n - 2 messages are sent."""
    most = 2 * len(run.devices) - 2
    if run.statistics.sent > most:
        return f"{len(run.devices)} devices send {run.statistics.sent} messages, not {most}"
    return None


@case(
    "Largest",
    task="2",
    needs=[test_all_learn_the_largest],
    hint="one message can stand for many numbers",
)
def test_few_messages_are_enough(submission):
    """With n devices, 2n - 2 messages are enough."""
    submission.runs(devices=(3, 5, 8), seeds=3).satisfy(few_messages)

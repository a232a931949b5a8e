"""A case that searches from the end of a story, and finds the failure of racing_exercise.py."""

from emulators.api.suites import Stage, Submission, case


def notes_are_held(story: Stage) -> None:
    story.hold(lambda message: message.destination == 0, "the notes")
    story.lose(lambda message: message.source == 0, "the answers")
    story.wait(1)


@case("Race")
def test_race(submission: Submission) -> None:
    """The notes may arrive in any order."""
    submission.schedules(devices=3, story=notes_are_held).satisfy()

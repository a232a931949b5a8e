"""Suite of lecture 43."""

from emulators.api.suites import case


def all_have_heard(run):
    """Every device has heard a name."""
    silent = [device.index for device in run.devices if device.heard is None]
    return f"device {silent[0]} has heard nothing" if silent else None


@case("Greeter")
def test_all_are_greeted(submission):
    """Every device hears the name of the one before it."""
    submission.runs(devices=(4,), seeds=2).satisfy("all", all_have_heard)

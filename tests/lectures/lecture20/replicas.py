"""The steps that the stories of lecture 20 share: updating replicas, and expecting their values."""

from emulators.api.lectures import about
from lectures.lecture20_eventual_consistency.given import snapshot

DELIVERY_TIME = 0.2
"""The seconds within which a message arrives, unless the story interferes."""
LONG_OUTAGE = 72
"""The seconds after which a retry interval that doubles without a limit is far too long."""


def take_over_replicas(story):
    """Stop the random updates of all replicas, so that only the story makes any."""
    story.call("replica", story.devices)
    for device in story.devices:
        story.cue(device, "dismiss_user")


def read_value(device):
    """Return the value that a replica or a node shows. A set becomes a sorted list."""
    return snapshot(device.value())


def expect_value_everywhere(story, value, within, hint=""):
    """Fail the case unless all replicas show `value` within some seconds."""

    def all_show_value(replicas):
        values = [read_value(replica) for replica in replicas]
        return values == [value] * len(replicas)

    def locate_mistake(replicas):
        wrong_replicas = [replica for replica in replicas if read_value(replica) != value]
        suspect = wrong_replicas[0] if wrong_replicas else replicas[0]
        return [*locate_wrong_value(story, suspect.index), about.missing(None, "State")]

    story.until(
        all_show_value,
        within=within,
        expected=f"all replicas show {snapshot(value)}",
        otherwise=describe_values,
        hint=hint,
        about=locate_mistake,
    )


def describe_values(replicas):
    """Return what each replica shows, for the report of a failure."""
    return ", ".join(f"replica {replica.index} shows {read_value(replica)}" for replica in replicas)


def locate_wrong_value(story, device):
    """Return what a report should blame for the wrong value of the device with this index.

    That is the last message that was sent to the device, and its method `value`.
    """
    last_message = story.about_last(lambda message: message.destination == device)
    return [*last_message, about.call(device, "value")]

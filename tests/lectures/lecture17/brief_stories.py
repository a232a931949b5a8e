"""Short versions of the stories about primary and backup, which make shorter reports.

They are tried only after one of the `replication_stories` has failed, and never change the points.
Each second of a run costs a dozen pings and their answers. So these stories have a single client,
begin with their faults, and leave all checking to the properties.
"""

from lectures.lecture17_rpc.given import SERVER, ViewIs
from tests.lectures.lecture17.call_steps import is_reply
from tests.lectures.lecture17.replication_steps import (
    ADA,
    BACKUP,
    PRIMARY,
    REPLICAS,
    SPARE,
    get_view_number,
    isolate,
    lose_link,
)
from tests.lectures.lecture17.settings import RETRY_TIME, SILENCE


def only_one_replica_is_heard(replica):
    """Return a story in which the two other replicas are cut off from the start."""

    def the_others_are_silent(story):
        for other_replica in REPLICAS:
            if other_replica != replica:
                isolate(story, other_replica)
        story.wait(SILENCE)

    return the_others_are_silent


def a_new_backup_gets_no_state(story):
    """The primary crashes before the state has reached its new backup."""
    wait_for_first_reply(story)
    story.crash(BACKUP)
    lose_link(story, PRIMARY, SPARE)
    wait_for_announcement(story, view_number=2)
    story.wait(0.6)
    story.crash(PRIMARY)
    story.wait(SILENCE)


def a_replaced_primary_is_asked(*operation):
    """Return a story in which the client Ada calls `operation` on a replaced primary.

    That primary is cut off from the view server, so it does not know that it has been replaced.
    """

    def it_hears_of_no_view(story):
        wait_for_first_reply(story)
        story.crash(SPARE)
        story.cut([PRIMARY], [SERVER])
        wait_for_announcement(story, view_number=2)
        story.wait(0.5)
        story.cue(ADA, "perform", *operation)
        story.wait(1.5)

    return it_hears_of_no_view


def a_lost_reply_outlives(*victims):
    """Return a story in which a reply is lost, and some replicas crash before the retry arrives."""

    def they_crash_in_turn(story):
        story.lose(is_reply, "all replies")
        wait_for_first_reply(story)
        isolate(story, ADA)
        for view_number, victim in enumerate(victims, start=2):
            story.crash(victim)
            wait_for_announcement(story, view_number)
            story.wait(0.8)  # for the state transfer, and the confirmation of the view
        story.heal()
        story.wait(RETRY_TIME)

    return they_crash_in_turn


BRIEF_STORIES = (
    only_one_replica_is_heard(PRIMARY),
    only_one_replica_is_heard(BACKUP),
    a_new_backup_gets_no_state,
    a_replaced_primary_is_asked("get", "x"),
    a_replaced_primary_is_asked("append", "x", "p"),
    a_lost_reply_outlives(PRIMARY),
    a_lost_reply_outlives(BACKUP, PRIMARY),
)


def wait_for_first_reply(story):
    """Name the replicas for the report, and wait up to a second for a reply to be sent."""
    story.call("replica", REPLICAS)  # The report calls these devices "replica 1" and so on.
    story.wait(1, until=lambda devices: story.sent(is_reply))


def wait_for_announcement(story, view_number):
    """Wait until a view with at least this number is announced, but go on if it never is."""

    def is_announcement(message):
        return isinstance(message, ViewIs) and get_view_number(message.view) >= view_number

    story.wait(SILENCE, until=lambda devices: story.sent(is_announcement))

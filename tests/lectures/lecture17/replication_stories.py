"""The stories about primary and backup, for task 4 of lecture 17, in the order of its cases.

Each has a view server, three replicas and two clients. It brings about a situation, and requires
that views change and calls return. The lecture's properties check the results.
"""

from lectures.lecture17_rpc.given import SERVER
from tests.lectures.lecture17.call_steps import wait_for_match
from tests.lectures.lecture17.replication_steps import (
    ADA,
    BACKUP,
    BOB,
    PRIMARY,
    SPARE,
    call_replicas,
    hold_link,
    isolate,
    lose_answers,
    lose_link,
    read_whole_store,
    repeat_old_messages,
    wait_for_first_answers,
    wait_for_view,
)
from tests.lectures.lecture17.settings import SILENCE, TAKEOVER_TIME

# -- crashes


def two_replicas_crash(first_victim, second_victim, write):
    """Return a story in which two replicas crash in turn, each after a reply has been lost.

    The victims are the first primary and the first backup, in either order. `write` is "put" or
    "append", the operation whose reply is lost first.
    """

    def one_after_the_other(story):
        wait_for_first_answers(story)
        call_replicas(story, BOB, "put", "y", "o").wait()
        lost_answers = lose_answers(story)
        adas_call = call_replicas(story, ADA, write, "x", "p")
        wait_for_match(story, lost_answers, TAKEOVER_TIME, "a reply is lost before a crash")
        story.crash(first_victim)
        wait_for_view(story, primary=second_victim, backup=SPARE)

        bobs_call = call_replicas(story, BOB, "append", "x", "q")
        story.reach(
            lambda devices: any(send.envelope.destination == BOB for send in lost_answers.events),
            TAKEOVER_TIME,
            "a reply is lost in the second view",
        )
        story.crash(second_victim)
        story.heal()
        adas_call.wait()
        bobs_call.wait()
        read_whole_store(story)

    return one_after_the_other


def the_primary_is_alone_for_a_while(story):
    """The primary works without a backup, and later has to hand all of that over to the spare."""
    wait_for_first_answers(story)
    lose_link(story, PRIMARY, SPARE)
    story.crash(BACKUP)
    wait_for_view(story, primary=PRIMARY, backup=SPARE, confirmed=False)
    call = call_replicas(story, ADA, "append", "x", "p")
    story.cut([SPARE])
    call.wait()

    call_replicas(story, BOB, "put", "y", "q").wait()
    lost_answers = lose_answers(story)
    call = call_replicas(story, ADA, "append", "x", "r")
    situation = "a reply from a primary without a backup is lost"
    wait_for_match(story, lost_answers, TAKEOVER_TIME, situation)

    # Ada's retry arrives only after the spare has taken over, so it needs the saved result.
    story.heal()
    isolate(story, ADA)
    wait_for_view(story, primary=PRIMARY, backup=SPARE)
    story.crash(PRIMARY)
    story.heal()
    call.wait()
    read_whole_store(story)


def a_replica_is_cut_off_from_the_start(replica):
    """Return a story in which a replica has to be replaced before its first ping has arrived."""

    def it_is_missing_from_the_start(story):
        isolate(story, replica)
        wait_for_first_answers(story)

    return it_is_missing_from_the_start


# -- two primaries


def the_primary_is_cut_off(story):
    """Ada reads from the old primary, after Bob has written to the new one."""
    wait_for_first_answers(story)
    story.cut([PRIMARY, ADA])
    call_replicas(story, BOB, "append", "x", "p").wait()
    call = call_replicas(story, ADA, "get", "x")
    story.wait(3)
    story.heal()
    call.wait()


def the_primary_hears_of_no_view(*operation):
    """Return a story in which the client Ada calls `operation` on a replaced primary.

    The old primary is cut off from the view server, so it does not know that it has been replaced.
    It can still reach its former backup. After the network heals, two crashes make the old primary
    first the backup, and then the primary again.
    """

    def it_comes_back_as_a_spare(story):
        wait_for_first_answers(story)
        story.cut([PRIMARY], [SERVER, BOB])
        call_replicas(story, BOB, "append", "x", "p").wait()
        lose_link(story, SERVER, ADA)
        call = call_replicas(story, ADA, *operation)
        story.wait(1.5)
        story.heal()
        call.wait()

        story.crash(SPARE)
        wait_for_view(story, primary=BACKUP, backup=PRIMARY)
        call_replicas(story, BOB, "append", "x", "r").wait()
        story.crash(BACKUP)
        read_whole_store(story)

    return it_comes_back_as_a_spare


def the_state_does_not_arrive(story):
    """The primary falls silent before its new backup has the state, so nobody may take over."""
    wait_for_first_answers(story)
    lose_link(story, PRIMARY, SPARE)
    backup_isolation = isolate(story, BACKUP)
    wait_for_view(story, primary=PRIMARY, backup=SPARE, confirmed=False)
    backup_isolation.end()
    call = call_replicas(story, BOB, "append", "x", "p")
    story.wait(1.5)
    repeat_old_messages(story, SERVER)  # An old ping must not confirm the new view.

    isolate(story, PRIMARY)
    story.wait(SILENCE)
    isolate(story, SPARE)
    story.wait(SILENCE)
    story.heal()
    call.wait()


def the_view_server_hears_nobody(story):
    """All replicas fall silent, and the spare, which lacks the state, is the first to be back."""
    wait_for_first_answers(story)
    lost_pings_of_spare = lose_link(story, SPARE, SERVER)
    lose_link(story, PRIMARY, SERVER)
    lose_link(story, BACKUP, SERVER)
    story.wait(SILENCE)
    lost_pings_of_spare.end()
    story.wait(1)
    story.heal()
    call_replicas(story, BOB, "append", "x", "p").wait()


# -- late and duplicated messages between the replicas


def the_backup_is_not_heard(story):
    """Acknowledgments and then updates are lost during concurrent calls. Old messages return."""
    wait_for_first_answers(story)
    lose_link(story, BACKUP, PRIMARY)
    adas_call = call_replicas(story, ADA, "append", "x", "p")
    bobs_call = call_replicas(story, BOB, "append", "x", "q")
    repeat_old_messages(story, PRIMARY)
    story.wait(12)  # A primary that gives up on its backup has done so by then.
    story.heal()
    adas_call.wait()
    bobs_call.wait()

    # Bob's request could overtake Ada's on the way to the backup.
    lost_updates = lose_link(story, PRIMARY, BACKUP)
    adas_call = call_replicas(story, ADA, "append", "x", "r")
    wait_for_match(story, lost_updates, TAKEOVER_TIME, "a request to the backup is lost")
    lost_updates.end()
    bobs_call = call_replicas(story, BOB, "append", "x", "s")
    adas_call.wait()
    bobs_call.wait()

    repeat_old_messages(story, BACKUP)
    call_replicas(story, ADA, "append", "x", "t").wait()


def the_backups_take_turns(story):
    """The backup is replaced when it is ahead of the primary, and later becomes the backup again.

    Messages from its first time as the backup then arrive once more, and must not count.
    """
    wait_for_first_answers(story)
    lost_acknowledgments = lose_link(story, BACKUP, PRIMARY)
    adas_call = call_replicas(story, ADA, "append", "x", "p")
    wait_for_match(story, lost_acknowledgments, TAKEOVER_TIME, "an acknowledgment is lost")
    ada_isolation = isolate(story, ADA)
    backup_isolation = isolate(story, BACKUP)
    wait_for_view(story, primary=PRIMARY, backup=SPARE)
    call_replicas(story, BOB, "append", "x", "q").wait()

    # The first backup returns. Old messages arrive before the state does.
    lost_updates = lose_link(story, PRIMARY, BACKUP)
    lost_acknowledgments.end()
    backup_isolation.end()
    story.crash(SPARE)
    wait_for_view(story, primary=PRIMARY, backup=BACKUP, confirmed=False)
    story.wait(0.6)
    repeat_old_messages(story, PRIMARY)
    story.wait(0.5)
    repeat_old_messages(story, BACKUP)
    lost_updates.end()
    wait_for_view(story, primary=PRIMARY, backup=BACKUP)
    ada_isolation.end()
    adas_call.wait()

    survive_old_messages_and_a_crash(story)


def survive_old_messages_and_a_crash(story):
    """Repeat old messages to each server, then crash the primary and read the store."""
    lost_updates = lose_link(story, PRIMARY, BACKUP)
    call = call_replicas(story, BOB, "append", "x", "r")
    story.wait(0.2)
    repeat_old_messages(story, PRIMARY)  # An old acknowledgment must not complete this call.
    lost_updates.end()
    call.wait()

    repeat_old_messages(story, BACKUP)
    call_replicas(story, ADA, "append", "x", "s").wait()
    lose_link(story, PRIMARY, SERVER)
    repeat_old_messages(story, SERVER)  # An old ping must not undo the confirmation of the view.
    story.crash(PRIMARY)
    read_whole_store(story)


def a_replaced_backup_acknowledges_late(story):
    """The old backup's acknowledgment of a call arrives while the primary waits for the new one."""
    wait_for_first_answers(story)
    lost_acknowledgments = lose_link(story, BACKUP, PRIMARY)
    call = call_replicas(story, ADA, "append", "x", "p")
    wait_for_match(story, lost_acknowledgments, TAKEOVER_TIME, "an acknowledgment is lost")
    isolate(story, BACKUP)
    ada_isolation = isolate(story, ADA)

    # The spare gets the state and nothing after it, because a primary may forward the call at once.
    held_acknowledgments = hold_link(story, SPARE, PRIMARY)
    wait_for_view(story, primary=PRIMARY, backup=SPARE, confirmed=False)
    wait_for_match(story, held_acknowledgments, TAKEOVER_TIME, "the state is acknowledged")
    lost_updates = lose_link(story, PRIMARY, SPARE)
    held_acknowledgments.end()
    ada_isolation.end()
    story.wait(0.2)
    for _ in range(2):  # The request has to arrive before the acknowledgment.
        repeat_old_messages(story, PRIMARY)
    lost_updates.end()

    # An answer is not wrong in itself, because the call may have been a part of the state.
    if call.is_answered():
        wait_for_view(story, primary=PRIMARY, backup=SPARE)
        story.crash(PRIMARY)
        read_whole_store(story)
    else:
        call.wait()

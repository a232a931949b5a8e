"""The stories for anti-entropy (task 4): the replicas of a set must catch up after faults."""

from itertools import permutations

from emulators.api.lectures import about
from lectures.lecture20_eventual_consistency.base_properties import CATCH_UP
from lectures.lecture20_eventual_consistency.given import TwoPhaseSet
from tests.lectures.lecture20.replicas import (
    DELIVERY_TIME,
    LONG_OUTAGE,
    expect_value_everywhere,
    locate_wrong_value,
    take_over_replicas,
)


def elements_are_added_and_removed(story):
    """The set shrinks, and later changes in a way that leaves its value the same.

    This exposes a replica that looks at the value to decide whether there is anything to send.
    """
    take_over_replicas(story)
    story.cue(0, "do_update", "add", "A")
    expect_value_everywhere(story, ["A"], within=CATCH_UP)

    story.cut([1])
    story.cue(0, "do_update", "remove", "A")
    story.wait(1)
    story.heal()
    expect_value_everywhere(story, [], within=CATCH_UP)

    story.cut([1])
    story.cue(0, "do_update", "add", "B")
    story.cue(0, "do_update", "remove", "B")
    story.wait(1)
    story.heal()
    story.until(
        lambda _: may_have_merged_removal(story.device(1).data, "B"),
        within=CATCH_UP,
        expected="replica 1 merges a state in which B is removed",
        otherwise="replica 1 has not merged the removal of B",
        hint="rule 5 applies to every data type: states with the same value can hold different "
        "updates",
        about=lambda _: [*locate_wrong_value(story, 1), about.missing(0, "State")],
    )


def may_have_merged_removal(data, element):
    """Return False only if a replica's `data` has certainly missed the removal of `element`.

    Only the provided `TwoPhaseSet` can be inspected, so any other data type passes.
    """
    return not isinstance(data, TwoPhaseSet) or element in data.removed


def a_replica_is_cut_off_for_long(story):
    """During one long partition, each side adds an element."""
    update_during_partitions(story, seconds=LONG_OUTAGE, writer_groups=[(0, -1)])


def a_replica_is_cut_off_repeatedly(story):
    """During each of three short partitions, only one side adds elements."""
    update_during_partitions(story, seconds=3, writer_groups=[(0, 0), (-1,), (1,)])


def update_during_partitions(story, seconds, writer_groups):
    """Cut off the last replica repeatedly, and expect all replicas to catch up each time.

    There is one partition of so many `seconds` for each group in `writer_groups`. During it, each
    writer in the group adds a new element. A writer is a position in `story.devices`, so -1 is the
    replica that is cut off.
    """
    take_over_replicas(story)
    last_replica = story.devices[-1].index
    story.cue(0, "do_update", "add", "A")
    elements = ["A"]
    expect_value_everywhere(story, elements, within=CATCH_UP)

    unused_elements = iter("BCDE")
    for writers in writer_groups:
        story.cut([last_replica])
        for writer in writers:
            element = next(unused_elements)
            story.cue(story.devices[writer], "do_update", "add", element)
            elements.append(element)
        story.wait(seconds)
        story.heal()
        expect_value_everywhere(story, elements, within=CATCH_UP)


def an_update_overtakes_the_answers(story):
    """Replica 0 gets the answers to its first update only after it has made a second update.

    All messages about the second update are lost. This exposes a replica that mistakes an old
    acknowledgment for an acknowledgment of its current state.
    """
    take_over_replicas(story)
    hold_rule = story.hold(lambda message: message.destination == 0, "the messages to replica 0")
    story.cue(0, "do_update", "add", "A")
    story.reach(
        lambda _: hold_rule.events, within=3, situation="a message to replica 0 is held back"
    )
    story.wait(2)

    story.lose(lambda message: message.source == 0, "the messages from replica 0")
    story.cue(0, "do_update", "add", "B")
    story.wait(story.random.choice((DELIVERY_TIME, 2)))
    hold_rule.end()
    story.wait(1)
    story.heal()
    expect_value_everywhere(story, ["A", "B"], within=CATCH_UP)


def updates_cross_faulty_links(story):
    """Random replicas add elements, while a changing set of links loses or delays messages."""
    take_over_replicas(story)
    replicas = range(len(story.devices))
    links = list(permutations(replicas, 2))
    elements = ["A", "B", "C", "D"]
    old_rules = []
    for element in elements:
        new_rules = disrupt_random_links(story, links)
        story.cue(story.random.choice(replicas), "do_update", "add", element)
        # The old rules end only now, so that the messages that they have held arrive late.
        for rule in old_rules:
            rule.end()
        old_rules = new_rules
        story.wait(story.random.choice((DELIVERY_TIME, 1, 2)))
    story.heal()
    expect_value_everywhere(story, elements, within=CATCH_UP)


def disrupt_random_links(story, links):
    """Decide at random for each link whether it loses its messages, holds them back, or works.

    Return the story's rules for the faulty links, so that the caller can end them.
    """
    fault_by_link = {link: story.random.choice((story.lose, story.hold, None)) for link in links}
    rules = []
    for fault in (story.lose, story.hold):
        faulty_links = [link for link in links if fault_by_link[link] == fault]
        if faulty_links:
            rules.append(disrupt_links(fault, faulty_links))
    return rules


def disrupt_links(fault, links):
    """Disrupt some links, which are (source, destination) pairs, and return the story's rule.

    `fault` is the method that creates the rule: `story.lose` or `story.hold`.
    """

    def is_on_link(message):
        return (message.source, message.destination) in links

    link_names = ", ".join(f"{source} -> {destination}" for source, destination in links)
    return fault(is_on_link, f"the messages {link_names}")

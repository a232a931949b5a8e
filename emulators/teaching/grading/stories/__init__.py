"""Stories: scripts with which a test case directs a run step by step.

Start with `stage`, which has everything that a story can do and expect. `story_runner` is the
adversary that plays the story beside the devices. A `message_rule` loses, holds or delays messages,
with the latencies in `network_conditions`. `situations` tracks what the stories of a case have
brought about.
"""

__roles__ = ("takes_suite_calls", "calls_suite")

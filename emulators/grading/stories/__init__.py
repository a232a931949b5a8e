"""Stories: scripts with which a test case directs a run step by step.

Start with `stage`, which has everything that a story can do and expect. `story_runner` is the
adversary that plays the story beside the devices. `network_conditions` has the latencies and the
loss rates that a story can set. `story_ending` hands the end of a story to a search.
"""

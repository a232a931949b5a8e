"""Sets the values that devices propose.

The provided application draws its proposal at random. So the suite sets the first random numbers of
a run, with the option `decisions`: a function of the number of devices and the seed. Most of these
functions return more numbers than there are devices, in case `run` draws a value of its own.
"""

from random import Random

TEN_VALUES = {"NUMBER_OF_VALUES": 10}
"""The setting of the template, whatever the student has changed it to."""


def make_all_propose(value):
    """Return a `decisions` function under which every device proposes `value`."""
    return lambda devices, seed: [value] * (2 * devices)


def propose_same_bit(devices, seed):
    """Return random numbers under which all devices propose 0, or all propose 1.

    These are the two values that liars send, too.
    """
    bit = seed % 2
    return [bit] * (2 * devices)


def propose_same_large_value(devices, seed):
    """Return random numbers under which all devices propose one value from 2 to 9.

    No liar sends such a value. There are enough numbers even if a liar draws many of them.
    """
    value = 2 + seed % 8
    return [value] * (10 * devices)


def propose_alternating_bits(devices, seed):
    """Return random numbers under which the devices propose 0 and 1 in turn."""
    return [0, 1] * devices


def build_unanimous_options(submission):
    """Return options for runs in which all devices propose the same value, which no liar sends."""
    settings = {} if submission.is_original else TEN_VALUES
    return {"decisions": propose_same_large_value, "settings": settings}


def build_few_values_options(submission, value_count):
    """Return options for runs in which the proposals are random, but less than `value_count`."""
    if not submission.is_original:
        return {"settings": {"NUMBER_OF_VALUES": value_count}}

    def draw_proposals(devices, seed):  # The original template has no such constant.
        return Random(seed).choices(range(value_count), k=2 * devices)

    return {"decisions": draw_proposals}

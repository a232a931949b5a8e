"""Sets the values that devices propose.

The provided application draws its proposal at random. So the suite sets the first random numbers of
a run, with the option `decisions`: a function of the number of devices and the seed. Most of these
functions return more numbers than there are devices, in case `run` draws a value of its own.
"""

from random import Random

TEN_VALUES = {"NUMBER_OF_VALUES": 10}
"""The setting of the template, whatever the student has changed it to."""


def build_equal_proposals(value):
    """Return a function for the run option `decisions` that makes every device propose `value`.

    The option fixes a run's first random numbers, from which the devices draw their proposals.
    There are two numbers per device, in case a device also draws a number of its own.
    """
    return lambda devices, seed: [value] * (2 * devices)


def list_equal_bits(devices, seed):
    """Return a run's first random numbers, such that all devices propose 0 or all propose 1.

    These are the two values that liars send, too. There are two numbers per device, in case a
    device also draws a number of its own.
    """
    bit = seed % 2
    return [bit] * (2 * devices)


def list_equal_large_values(devices, seed):
    """Return a run's first random numbers, such that all devices propose one value from 2 to 9.

    No liar sends such a value. There are ten numbers per device, because a liar may draw many.
    """
    value = 2 + seed % 8
    return [value] * (10 * devices)


def list_alternating_bits(devices, seed):
    """Return a run's first random numbers, such that the devices propose 0 and 1 in turn.

    The grader passes a `seed` to every `decisions` function, but it is not needed here.
    """
    return [0, 1] * devices


def build_distinct_proposals(device_with_zero):
    """Return a function for `decisions` that gives every device another value, and one device 0."""
    return lambda devices, seed: [(index - device_with_zero) % devices for index in range(devices)]


def build_tie_options(submission):
    """Return options for runs of up to ten devices, in which every value gets one vote."""
    settings = {} if submission.is_original else TEN_VALUES
    return {"decisions": build_distinct_proposals(device_with_zero=0), "settings": settings}


def build_unanimous_options(submission):
    """Return options for runs in which all devices propose the same value, which no liar sends."""
    settings = {} if submission.is_original else TEN_VALUES
    return {"decisions": list_equal_large_values, "settings": settings}


def build_few_values_options(submission, value_count):
    """Return options for runs in which the proposals are random, but less than `value_count`."""
    if not submission.is_original:
        return {"settings": {"NUMBER_OF_VALUES": value_count}}

    def draw_proposals(devices, seed):  # The original template has no such constant.
        return Random(seed).choices(range(value_count), k=2 * devices)

    return {"decisions": draw_proposals}

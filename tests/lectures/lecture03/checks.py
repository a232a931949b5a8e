"""The checks of the suite of lecture 3, which complement the lecture's properties.

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from itertools import product

from emulators.api.lectures import about
from lectures.lecture03_time.causality import (
    ClockCondition,
    Comparison,
    StrongClockCondition,
    locate_stamp,
)
from lectures.lecture03_time.chat import written
from lectures.lecture03_time.clock_error import FIRST_READING

MAX_ERROR = 0.15
MAX_REQUESTS = 300
MAX_ERROR_OF_FAST_SAMPLE = 0.06
MAX_DELAY_OF_FAST_MESSAGE = 0.1

CAUSES_BY_STAMP = {
    (1, 0, 0): [],
    (0, 0, 1): [],
    (1, 1, 0): [(1, 0, 0)],
    (2, 0, 0): [(1, 0, 0)],
    (1, 2, 0): [(1, 0, 0), (1, 1, 0)],
    (1, 2, 2): [(1, 0, 0), (0, 0, 1), (1, 1, 0), (1, 2, 0)],
}
"""The correct stamps of a run with three devices, each with the stamps of its causes."""


# -- logical clocks


class OnlySends:
    """Mixin for a clock condition that accepts a clock for which a receipt is not an event."""

    def is_compared(self, first, second):
        are_sends = self._events[first].kind == self._events[second].kind == "send"
        return are_sends and super().is_compared(first, second)


class ClockConditionOfSends(OnlySends, ClockCondition):
    """If a send happened before another, it has the smaller stamp."""


class StrongClockConditionOfSends(OnlySends, StrongClockCondition):
    """A send has a smaller vector than another if and only if it happened before it."""


class ComparisonOfTwoEvents(Comparison):
    """happened_before is right about any two different events."""

    def is_compared(self, first, second):
        return first != second and super().is_compared(first, second)


def every_event_is_stamped(run):
    """Every send and every receipt gets a stamp."""
    # A clock condition holds trivially if each device fails at its first receipt.
    for index, device in enumerate(run.devices):
        events = [event for event in run.trace.of("send", "receive") if event.device == index]
        if len(device.stamps) < len(events):
            reason = f"device {index} has stamped only {len(device.stamps)} of {len(events)} events"
            return run.wrong(reason, at_end=True, about=about.call(index, "stamp_receive"))
    return None


def make_determinism_check():
    """Return a check that a device with the same history has the same stamp in all runs.

    The check remembers the stamps from one run to the next, so apply the same one to all runs.
    """
    stamps_by_history = {}

    def stamps_follow_from_own_events(run):
        """A stamp depends only on the device's own events and the stamps it has received."""
        for event, history, stamp in iter_stamped_events(run):
            earlier_stamp = stamps_by_history.setdefault(history, stamp)
            if earlier_stamp != stamp:
                return run.wrong(
                    f"device {event.device} stamps an event with {stamp}; in another run it had "
                    f"sent and received exactly the same, but its stamp was {earlier_stamp}",
                    event,
                    hint="a logical clock must not read the time or a shared variable",
                    about=locate_stamp(event),
                )
        return None

    return stamps_follow_from_own_events


def iter_stamped_events(run):
    """Yield an (event, history, stamp) triple for each send and receipt, with the stamp as text.

    The history is a tuple of everything on which the stamp may depend. It has the number of
    devices, the device's index, and an item for each of the device's events so far: the received
    stamp for a receipt, and None for a send.
    """
    all_events = list(run.trace.of("send", "receive"))
    for index, device in enumerate(run.devices):
        history = [len(run.devices), index]
        events = [event for event in all_events if event.device == index]
        for event, stamp in zip(events, device.stamps, strict=False):
            received_stamp = written(event.message.stamp) if event.kind == "receive" else None
            history.append(received_stamp)
            yield event, tuple(history), written(stamp)


def compares_right_stamps(run):
    """happened_before returns True if and only if the first stamp is that of a cause."""
    if run.config.devices != 3:
        return run.nothing_to_judge("the stamps to compare are those of three devices")

    # The stamps come from the suite, so that mistakes in the student's own stamps do not matter.
    for first, second in product(CAUSES_BY_STAMP, repeat=2):
        answer = bool(run.devices[0].happened_before(list(first), list(second)))
        is_cause = first in CAUSES_BY_STAMP[second]
        if answer != is_cause:
            reason = f"happened_before({list(first)}, {list(second)}) is {answer}"
            return run.wrong(reason, about=about.call(0, "happened_before"))
    return None


# -- physical clocks


def list_clock_errors(run):
    """Return each reading of a corrected clock after the first seconds, with its error.

    A reading is a `respond` event, whose subject is the time that the clock shows.
    """
    readings = [event for event in run.trace.of("respond") if event.seconds >= FIRST_READING]
    return [(reading, reading.subject - reading.seconds) for reading in readings]


def close_to_the_true_time(run):
    """In the lecture's default network, no corrected clock is off by more than 0.15 s."""
    for reading, error in list_clock_errors(run):
        if abs(error) > MAX_ERROR:
            reason = (
                f"the clock of device {reading.device} is {abs(error):.3f} s off, "
                f"but at most {MAX_ERROR:g} s are allowed"
            )
            return run.wrong(reason, reading, about=about.value(reading.device, "correction"))
    return None


def no_slow_sample_is_trusted(run):
    """A client takes several samples, so that one slow message does not make its clock wrong."""
    # `bounded_error` cannot tell, because it allows any sample until a client has four of them.
    send_times = {send.envelope.original: send.seconds for send in run.trace.of("send")}
    slow_receipts = [
        receipt
        for receipt in run.trace.of("receive")
        if receipt.seconds - send_times[receipt.envelope.original] > MAX_DELAY_OF_FAST_MESSAGE
    ]
    for reading, error in list_clock_errors(run):
        slow_count = sum(
            reading.device in (receipt.message.source, receipt.device)
            for receipt in slow_receipts
            if receipt.time <= reading.time
        )
        # With more slow messages, even the best of several samples may be slow.
        if slow_count == 1 and abs(error) > MAX_ERROR_OF_FAST_SAMPLE:
            return run.wrong(
                f"the clock of device {reading.device} is {abs(error):.3f} s off, "
                "though only one message to or from it was slow",
                reading,
                hint="take several samples, and use the best one (rule 11)",
                about=about.value(reading.device, "correction"),
            )
    return None


def few_requests(run):
    """A client sends at most 300 requests during the one-minute run."""
    for client in range(1, run.config.devices):  # Device 0 is the server.
        sends = [event for event, _ in run.messages(of="Request") if event.device == client]
        if len(sends) > MAX_REQUESTS:
            reason = f"device {client} sends {len(sends)} requests; {MAX_REQUESTS} are allowed"
            return run.wrong(reason, about=about.message(sends[-1]))
    return None


def lasts_the_minute(run):
    """The clients do not flood the network, so that the run can last its whole minute."""
    if run.stopped_by != "messages":
        return None
    reason = f"the run is stopped early, after {run.statistics.sent:,} messages"
    return run.wrong(
        reason,
        hint="a client pauses for INTERVAL after it has set its clock (rules 8 and 12)",
        about=about.device(1),
    )


def the_server_is_busy(run):
    """The server of Ntp needs time to answer."""
    answers = [answer for _, answer in run.messages(of="Answer")]
    if not answers or any(answer.sent > answer.received for answer in answers):
        return None
    hint = "keep BusyTimeServer in Ntp.roles"
    return run.wrong("the server answers every request at once", hint=hint, about=about.device(0))

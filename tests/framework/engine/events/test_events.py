"""The trace in memory, and who is told of what."""

import pytest

from emulators.engine.events.model import EVENT_KINDS, Event, Observer, Trace
from tests.framework.device_runs import Note, both, device, run


@device
def kind(self):
    self.medium.log("hello")
    self.medium.send(Note(self.index, 1 - self.index))
    self.medium.wait_for_message()


@both
def test_a_trace_is_a_sequence_of_events_in_the_order_of_time(emulator):
    trace = run(emulator, kind).trace
    events = list(trace)
    assert len(trace) == len(events) > 0
    assert [trace[place] for place in range(len(trace))] == events
    assert trace[-1] == events[-1]
    assert all(isinstance(event, Event) and event.kind in EVENT_KINDS for event in events)
    assert events == sorted(events, key=lambda event: event.time)
    assert list(trace.of("log", "end")) == [e for e in events if e.kind in ("log", "end")]
    with pytest.raises(IndexError):
        trace[len(trace)]
    send = next(trace.of("send"))
    log = next(trace.of("log"))
    assert send.message is not send.message  # a fresh copy each time
    assert (send.message.source, send.message.destination) == (0, 1)
    assert (log.message, log.envelope) == (None, None)


@both
def test_an_observer_is_told_of_the_kinds_it_has_methods_for(emulator):
    class Sends(Observer):
        def __init__(self):
            self.seen = []

        def on_send(self, event):
            self.seen.append(event.kind)

    sends = Sends()
    late = Trace()
    simulation = emulator(2, kind, seed=1, quiet=True, observers=[sends])
    simulation.observe(late)
    simulation.run()
    assert sends.seen == ["send", "send"]
    assert [event[:3] for event in late] == [event[:3] for event in run(emulator, kind).trace]

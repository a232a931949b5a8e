"""The base of all properties: the first violation counts, forks are independent, states compare."""

from emulators.execution.properties.guarded_calls import takes_raw_events
from emulators.execution.properties.property import Property
from tests.framework.execution.properties.histories import event, told


class Greeted(Property):
    """Everybody sends at most once."""

    name = "greeted"
    sentence = "Nobody speaks twice."

    def __init__(self):
        super().__init__()
        self.spoken: dict[int, list[int]] = {}
        self.silent = {0, 1, 2}
        self._first: dict[int, object] = {}

    def on_send(self, event):
        _, _, device, envelope = event
        if device in self.spoken:
            self.violated(f"device {device} speaks twice", event)
        _, _, _, destination, *_ = envelope
        self.spoken.setdefault(device, []).append(destination)
        self.silent -= {device}
        self._first.setdefault(device, event)


def sent(sender, to, serial):
    return ("send", sender, to, serial)


def test_the_first_violation_is_kept_and_a_fork_shares_nothing_that_changes():
    greeted = told(Greeted(), [sent(0, 1, 1)])
    other = greeted.fork()
    assert isinstance(greeted, Greeted)
    assert isinstance(other, Greeted)
    for serial in (2, 3):
        other.on_send(event(0, *sent(0, 2, serial)))
    other.on_send(event(0, *sent(1, 2, 4)))
    assert (greeted.spoken, greeted.silent, greeted.violation) == ({0: [1]}, {1, 2}, None)
    assert other.violation is not None
    assert (other.violation.property, other.violation.sentence) == (other.name, other.sentence)
    assert other.violation.events[0][3][1] == 2


def test_states_are_equal_where_the_future_is_judged_alike():
    greeted = told(Greeted(), [sent(0, 1, 1), sent(1, 0, 2)])
    other = told(Greeted(), [("log", 0, "later"), sent(1, 0, 5), sent(0, 1, 9)])
    third = told(Greeted(), [sent(0, 1, 1)])
    assert greeted.state() == other.state()
    assert hash(greeted.state()) == hash(other.state())
    assert greeted.state() != third.state()


def test_events_only_is_inherited_only_in_the_same_file():
    base = type("Base", (Property,), {"events_only": True, "__module__": "here"})
    heirs = (type("Heir", (base,), {"__module__": module}) for module in ("here", "elsewhere"))
    assert [takes_raw_events(heir()) for heir in heirs] == [True, False]

"""The library between threads and sockets of one process; more processes: test_processes.py."""

import logging
import sys
import threading
from contextlib import ExitStack, contextmanager
from queue import Queue

import pytest
import zmq

from docs.examples.monitor.starting import free_addresses
from emulators.monitor import DistributedMonitor, MonitorClosed, MonitorError
from emulators.monitor import distributed_monitor as library
from tests.framework.monitor.simulated_network import Numbers, packed

PATIENCE = 30.0  # seconds until a test gives up; nothing here takes so long
REQUEST = bytes.fromhex("00000000 00000002 00000001")  # the first one of process 2


@contextmanager
def monitors(count, **options):
    """Monitors of one group, which live in this process."""
    where = free_addresses(count)
    with ExitStack() as stack:
        yield [
            stack.enter_context(DistributedMonitor(Numbers, index, where, **options))
            for index in range(count)
        ]


@pytest.fixture
def alone():
    with monitors(1) as (monitor,):
        yield monitor


def appending(number):
    return lambda state: state.values.append(number)


def values(state):
    return list(state.values)


@pytest.mark.parametrize("count", [1, 3])
def test_what_one_process_has_done_the_next_one_sees(count):
    with monitors(count) as group:
        for index, monitor in enumerate(group):
            monitor.execute(None, appending(index))
        assert group[0].execute(None, values) == list(range(count))
        with group[0].when() as state:
            state.values.append(5)
        with group[-1].when(lambda state: state.values[-1] == 5) as state:
            assert state.values == [*range(count), 5]


def test_an_exception_is_raised_and_what_the_task_has_changed_is_undone():
    def failing(state):
        state.values.append(13)
        raise KeyError("in the task")

    with monitors(2) as (first, second):
        first.execute(None, appending(1))
        with pytest.raises(KeyError, match="in the task"):
            first.execute(None, failing)
        with pytest.raises(ZeroDivisionError):
            first.execute(lambda state: 1 / 0, values)
        assert first.execute(None, values) == second.execute(None, values) == [1]


def test_a_task_may_neither_execute_another_one_nor_make_the_state_too_large(monkeypatch, alone):
    with pytest.raises(MonitorError, match="must not wait for the monitor"):
        alone.execute(None, lambda state: alone.execute(None, values))
    monkeypatch.setattr("emulators.monitor.distributed_monitor.MAX_FRAME_BYTES", 100)
    with pytest.raises(MonitorError, match="a state of 80 bytes; the limit is 50"):
        alone.execute(None, lambda state: state.values.extend(range(20)))
    assert alone.execute(None, values) == []


# -- beginning and end


def test_after_the_end_nobody_may_execute_and_who_waits_is_told(alone):
    asked = threading.Event()
    outcome = Queue()

    def wait():
        try:
            alone.execute(lambda state: asked.set(), values)
        except MonitorClosed as error:
            outcome.put(error)

    threading.Thread(target=wait).start()
    assert asked.wait(PATIENCE)
    alone.die()
    alone.die()
    assert "closed" in str(outcome.get(timeout=PATIENCE))
    with pytest.raises(MonitorClosed):
        alone.execute(None, values)


def test_sockets_and_the_thread_are_closed_and_one_that_starts_late_takes_part():
    where = free_addresses(2)
    before = set(threading.enumerate())
    for _ in range(3):  # the addresses are free again each time
        with DistributedMonitor(Numbers, 0, where, 0.0, 0.0):
            pass
    assert set(threading.enumerate()) <= before
    with DistributedMonitor(Numbers, 0, where, start_delay=0.0) as first:
        first.execute(None, appending(1))
        with DistributedMonitor(Numbers, 1, where) as late:
            assert late.execute(None, values) == [1]


# -- what is refused

PUBLIC, SECRET = zmq.curve_keypair()
TWO = ["localhost:1", "localhost:2"]


@pytest.mark.parametrize(
    ("index", "where", "keys", "reason"),
    [
        (2, TWO, {}, "index 2 of 2 addresses"),
        (-1, TWO[:1], {}, "index -1 of 1 addresses"),
        *((0, [wrong], {}, "is not an address") for wrong in ("localhost", "a:http", "a:99999")),
        (0, ["localhost:1", "localhost:1"], {}, "the same address"),
        (0, ["localhost:1", "127.0.0.1:1"], {}, "the same address"),
        (0, TWO[:1], {"secret_key": SECRET}, "give both or neither"),
        (0, TWO, {"secret_key": SECRET, "public_keys": [PUBLIC]}, "1 public keys for 2 addresses"),
    ],
)
def test_wrong_addresses_and_keys_are_refused_in_one_line(index, where, keys, reason):
    with pytest.raises(MonitorError, match=reason) as refused:
        DistributedMonitor(Numbers, index, where, **keys)
    assert "\n" not in str(refused.value)


def unknown(*_, **__):
    raise OSError


AROUND = {
    "localhost:1 is not on this computer": (f"{library.__name__}.is_loopback", lambda host: False),
    "the host 'localhost' is not known": ("socket.getaddrinfo", unknown),
    "has to return bytes, not str": (f"{Numbers.__module__}.Numbers.serialize", lambda self: ""),
}


def test_what_is_missing_or_wrong_around_it_is_refused_in_one_line(monkeypatch, alone):
    for reason, (place, instead) in AROUND.items():
        with monkeypatch.context() as patch:
            patch.setattr(place, instead)
            with pytest.raises(MonitorError, match=reason):
                DistributedMonitor(Numbers, 0, ["localhost:1"])
    with pytest.raises(MonitorError, match="cannot be used"):
        DistributedMonitor(Numbers, 0, [alone.addresses[0]])
    monkeypatch.setitem(sys.modules, "zmq", None)
    with pytest.raises(MonitorError, match="pip install pyzmq"):
        DistributedMonitor(Numbers, 0, ["localhost:1"])


# -- on the wire


class OtherMake:
    """Process 2 of 2, written from the documented format alone: requests and tokens, no more.

    `keys`: its own pair and the public key of process 1.
    """

    def __init__(self, where, keys=None):
        self.context = zmq.Context()
        self.publisher = self.context.socket(zmq.PUB)
        self.heard = self.context.socket(zmq.SUB)
        self.heard.setsockopt(zmq.RCVTIMEO, int(PATIENCE * 1000))
        if keys:
            for endpoint in (self.publisher, self.heard):
                endpoint.setsockopt(zmq.CURVE_PUBLICKEY, keys[0])
                endpoint.setsockopt(zmq.CURVE_SECRETKEY, keys[1])
            self.publisher.setsockopt(zmq.CURVE_SERVER, 1)
            self.heard.setsockopt(zmq.CURVE_SERVERKEY, keys[2])
        for topic in (0, 2):
            self.heard.setsockopt(zmq.SUBSCRIBE, packed([topic]))
        self.publisher.bind(f"tcp://{where[1]}")
        self.heard.connect(f"tcp://{where[0]}")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.context.destroy(linger=0)

    def first_answer(self, answered=lambda: False):
        """Publish the first request again and again until it is answered; return what has come."""
        for _ in range(int(PATIENCE * 10)):
            self.publisher.send(REQUEST)
            if self.heard.poll(100):
                return self.heard.recv()
            if answered():
                return None
        raise AssertionError("nothing has come")


@pytest.mark.parametrize("known", [True, False])
def test_with_keys_frames_are_the_same_and_an_unknown_key_is_refused_and_logged(known, caplog):
    where = free_addresses(2)
    other = zmq.curve_keypair()
    public = [PUBLIC, other[0] if known else zmq.curve_keypair()[0]]
    with (
        caplog.at_level(logging.WARNING, "emulators.monitor"),
        OtherMake(where, (*other, PUBLIC)) as made,
        DistributedMonitor(
            Numbers, 0, where, 0.0, 0.0, secret_key=SECRET, public_keys=public
        ) as monitor,
    ):
        token = made.first_answer(lambda: "its key is not known" in caplog.text)
        if known:
            assert token.hex(" ", 4) == "00000002 00000000 00000000 00000000"
        else:
            assert token is None
            assert "refused a process at 127.0.0.1" in caplog.text
            assert not made.heard.poll(200)
            monitor.execute(None, appending(1))


def test_a_process_that_waits_for_others_says_for_whom(caplog, monkeypatch):
    monkeypatch.setattr(library, "_ABSENCE_WARNING_DELAY", 0.0)
    where = free_addresses(2)
    said = threading.Event()
    caplog.handler.addFilter(lambda record: said.set() or True)
    with caplog.at_level(logging.WARNING), DistributedMonitor(Numbers, 0, where, finish_timeout=0):
        assert said.wait(PATIENCE)
    assert caplog.messages[0] == f"waiting for process 1 at {where[1]}"


def test_a_monitor_closes_even_if_its_thread_ends_before_it_is_woken():
    monitor = DistributedMonitor(Numbers, 0, free_addresses(1), 0.0, 0.0)
    wake = monitor._sockets.wake

    def wake_late():
        wake()
        if monitor._stopping:
            monitor._thread.join()
            wake()

    monitor._sockets.wake = wake_late
    monitor.die()
    assert not monitor._thread.is_alive()

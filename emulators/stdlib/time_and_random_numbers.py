"""Stand-ins for ``time``, ``datetime``, ``random``, ``secrets`` and ``uuid``.

The clock is virtual: ``sleep(10)`` takes no real time. Reading it takes a little virtual time and
lets other tasks run, because some programs wait in a loop until the clock shows a certain time.
Where a scenario gives a device a clock of its own, it reads that one and sleeps by it.

All random numbers follow from the seed of the run. After ``random.seed(42)`` that module uses a
generator of its own with this seed, and ``random.Random(42)`` gives the same numbers as always.
"""

from __future__ import annotations

import datetime as dt
import random as real_random
import time as real_time
from collections.abc import Sequence
from typing import Any, TypeVar

from emulators.kernel.decisions import DecisionSource
from emulators.kernel.scheduler import active_scheduler
from emulators.kernel.time_units import TICKS_PER_SECOND, seconds, ticks

EPOCH = 1_704_067_200
"""Date on which every run begins, in seconds since 1970: 2024-01-01 00:00:00 UTC."""


def _now() -> int | None:
    """Return the virtual time in ticks, after other tasks had a chance to run; None outside a
    run.
    """
    scheduler = active_scheduler()
    if scheduler is None:
        return None
    scheduler.inputs += 1
    if scheduler.task() is not None:
        scheduler.pause(scheduler.actual_duration(scheduler.clock_read_duration))
    return scheduler.local_time()


def time() -> float:
    """Return the virtual time in seconds since 1970."""
    now = _now()
    return real_time.time() if now is None else EPOCH + seconds(now)


def time_ns() -> int:
    """Return the virtual time in nanoseconds since 1970."""
    now = _now()
    return real_time.time_ns() if now is None else _nanoseconds(EPOCH * TICKS_PER_SECOND + now)


def monotonic() -> float:
    """Return the virtual time in seconds since the run began."""
    now = _now()
    return real_time.monotonic() if now is None else seconds(now)


def monotonic_ns() -> int:
    """Return the virtual time in nanoseconds since the run began."""
    now = _now()
    return real_time.monotonic_ns() if now is None else _nanoseconds(now)


def _nanoseconds(time: int) -> int:
    return time * (1_000_000_000 // TICKS_PER_SECOND)


def sleep(duration: float) -> None:
    """Suspend the calling task for virtual seconds; do nothing while devices are constructed.

    ``sleep(0)`` takes a little time, too, so that other tasks can run.
    """
    scheduler = active_scheduler()
    if scheduler is None:
        real_time.sleep(duration)
        return
    if duration < 0:
        raise ValueError("sleep length must be non-negative")
    if scheduler.task() is not None:
        lasts = scheduler.true_duration(ticks(duration)) or scheduler.clock_read_duration
        scheduler.pause(scheduler.actual_duration(lasts))


def gmtime(moment: float | None = None) -> real_time.struct_time:
    """Return the date and time of `moment`, or of now, in UTC. The time zone of a run is UTC."""
    return real_time.gmtime(time() if moment is None else moment)


def ctime(moment: float | None = None) -> str:
    """Return the date and time of `moment`, or of now, as text."""
    return real_time.asctime(gmtime(moment))


def asctime(date: Any = None) -> str:
    """Return a date and time as text."""
    return real_time.asctime(gmtime() if date is None else date)


def strftime(form: str, date: Any = None) -> str:
    """Return a date and time as text in a given format."""
    return real_time.strftime(form, gmtime() if date is None else date)


def mktime(date: Any) -> float:
    """Convert a date and time to seconds since 1970."""
    import calendar

    return float(calendar.timegm(date))


class _DateType(type):
    """Metaclass that makes real dates instances of the replaced classes, too."""

    def __instancecheck__(cls, value: object) -> bool:
        real = {date: dt.date, datetime: dt.datetime}.get(cls)
        return super().__instancecheck__(value) if real is None else isinstance(value, real)


class datetime(dt.datetime, metaclass=_DateType):  # noqa: N801
    """Stand-in for ``datetime.datetime``: `now` reads the virtual clock; the time zone is UTC."""

    @classmethod
    def fromtimestamp(cls, moment: float, tz: dt.tzinfo | None = None) -> datetime:
        """Return the date and time for seconds since 1970."""
        return super().fromtimestamp(moment, tz or dt.timezone.utc).replace(tzinfo=tz)

    def timestamp(self) -> float:
        """Return this date and time in seconds since 1970."""
        known = self if self.tzinfo is not None else self.replace(tzinfo=dt.timezone.utc)
        return dt.datetime.timestamp(known)

    def astimezone(self, tz: dt.tzinfo | None = None) -> datetime:
        """Return the same time in another time zone."""
        known = self if self.tzinfo is not None else self.replace(tzinfo=dt.timezone.utc)
        return dt.datetime.astimezone(known, tz or dt.timezone.utc)

    @classmethod
    def now(cls, tz: dt.tzinfo | None = None) -> datetime:
        """Return the present virtual date and time."""
        return cls.fromtimestamp(time(), tz)

    @classmethod
    def utcnow(cls) -> datetime:
        """Return the present virtual date and time in UTC."""
        return cls.now()

    @classmethod
    def today(cls) -> datetime:
        """Return the present virtual date and time."""
        return cls.now()


class date(dt.date, metaclass=_DateType):  # noqa: N801
    """Stand-in for ``datetime.date``: `today` reads the virtual clock."""

    @classmethod
    def fromtimestamp(cls, moment: float) -> date:
        """Return the date for seconds since 1970."""
        then = datetime.fromtimestamp(moment)
        return cls(then.year, then.month, then.day)

    @classmethod
    def today(cls) -> date:
        """Return the present virtual date."""
        now = datetime.now()
        return cls(now.year, now.month, now.day)


def time_names() -> dict[str, Any]:
    """Return the functions and values that replace those of ``time``."""
    names: dict[str, Any] = {
        "time": time,
        "time_ns": time_ns,
        "sleep": sleep,
        "gmtime": gmtime,
        "localtime": gmtime,
        "ctime": ctime,
        "asctime": asctime,
        "strftime": strftime,
        "mktime": mktime,
        "tzname": ("UTC", "UTC"),
        "timezone": 0,
        "altzone": 0,
        "daylight": 0,
    }
    for clock in ("monotonic", "perf_counter", "process_time", "thread_time"):
        names[clock] = monotonic
        names[f"{clock}_ns"] = monotonic_ns
    return names


def datetime_names() -> dict[str, Any]:
    """Return the classes that replace those of ``datetime``."""
    return {"datetime": datetime, "date": date}


_Item = TypeVar("_Item")
_MOST_ALTERNATIVES = 1 << 50
"""A number below more than this is made of random bits."""


class RunRandom(real_random.Random):
    """Random generator whose numbers are decisions of the run, so that they are recorded."""

    def __init__(self, seed: Any = None) -> None:
        self._own: real_random.Random | None = None
        super().__init__()
        self._own = None if seed is None else real_random.Random(seed)

    def seed(self, a: Any = None, version: int = 2) -> None:
        """Use a generator with this seed from now on; for None, use the decisions of the run."""
        self.gauss_next = None
        self._own = None if a is None else real_random.Random(a)

    def _source(self) -> DecisionSource | real_random.Random:
        if self._own is not None:
            return self._own
        scheduler = active_scheduler()
        if scheduler is None:
            return _real
        scheduler.inputs += 1
        return scheduler.choices

    def random(self) -> float:
        """Return a random number from 0.0 up to, not including, 1.0."""
        return self._source().random()

    def getrandbits(self, k: int) -> int:
        """Return an integer made of `k` random bits."""
        source = self._source()
        return source.getrandbits(k) if isinstance(source, real_random.Random) else source.bits(k)

    def _randbelow(self, n: int) -> int:
        if n <= 1:
            return 0
        source = self._source()
        if isinstance(source, real_random.Random):
            return source.randrange(n)
        if n < _MOST_ALTERNATIVES:
            return source.below(n)
        while (value := self.getrandbits(n.bit_length())) >= n:
            pass
        return value

    def getstate(self) -> Any:
        """Return the state of the generator that `seed` has made, or an empty tuple."""
        return self._own.getstate() if self._own else ()

    def setstate(self, state: Any) -> None:
        """Restore a state of the generator that `seed` has made."""
        if self._own and state:
            self._own.setstate(state)


_real = real_random.Random()


class Random(real_random.Random):
    """Stand-in for ``random.Random``: without a seed it gets one from the run."""

    def __init__(self, x: Any = None) -> None:
        super().__init__(RunRandom().getrandbits(64) if x is None else x)


def random_names() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``random``."""
    generator = RunRandom()
    names: dict[str, Any] = {
        name: getattr(generator, name) for name in real_random.__all__ if hasattr(generator, name)
    }
    return {**names, "Random": Random, "SystemRandom": RunRandom, "_inst": generator}


def secrets_names() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``secrets``."""
    generator = RunRandom()

    def token_bytes(nbytes: int | None = None) -> bytes:
        return generator.randbytes(32 if nbytes is None else nbytes)

    def token_hex(nbytes: int | None = None) -> str:
        return token_bytes(nbytes).hex()

    def choice(sequence: Sequence[_Item]) -> _Item:
        return generator.choice(sequence)

    return {
        "SystemRandom": RunRandom,
        "choice": choice,
        "randbelow": generator.randrange,
        "randbits": generator.getrandbits,
        "token_bytes": token_bytes,
        "token_hex": token_hex,
        "token_urlsafe": token_hex,
    }


def uuid_names() -> dict[str, Any]:
    """Return the functions that replace those of ``uuid``."""
    import uuid as real_uuid

    generator = RunRandom()

    def uuid4() -> real_uuid.UUID:
        return real_uuid.UUID(int=generator.getrandbits(128), version=4)

    def uuid1(node: int | None = None, clock_seq: int | None = None) -> real_uuid.UUID:
        return real_uuid.UUID(int=generator.getrandbits(128), version=1)

    return {"uuid4": uuid4, "uuid1": uuid1}

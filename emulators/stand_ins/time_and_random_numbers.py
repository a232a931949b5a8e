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
from typing import Any

from emulators.kernel.decisions import DecisionSource
from emulators.kernel.scheduler import active_scheduler
from emulators.kernel.time_units import TICKS_PER_SECOND, seconds

EPOCH = 1_704_067_200
"""Date on which every run begins, in seconds since 1970: 2024-01-01 00:00:00 UTC."""
_STEPS_BEFORE_1970 = 0x01B21DD213814000
"""The clock of a UUID counts steps of 100 nanoseconds since October 1582."""


class _Time:
    """The functions of ``time``.

    They are class methods, because those of Python are built in: kept in a class, as in
    ``clock = time.monotonic``, they get no `self`.
    """

    @classmethod
    def _now(cls) -> int | None:
        """Return the virtual time in ticks, after other tasks have had a chance to run.

        Outside a run it is None.
        """
        scheduler = active_scheduler()
        if scheduler is None:
            return None
        scheduler.input_count += 1
        if scheduler.current_task() is not None:
            scheduler.pause(scheduler.actual_duration(scheduler.clock_read_duration))
        return scheduler.local_time()

    @classmethod
    def time(cls) -> float:
        """Return the virtual time in seconds since 1970."""
        now = cls._now()
        return real_time.time() if now is None else EPOCH + seconds(now)

    @classmethod
    def time_ns(cls) -> int:
        """Return the virtual time in nanoseconds since 1970."""
        now = cls._now()
        return real_time.time_ns() if now is None else _nanoseconds(EPOCH * TICKS_PER_SECOND + now)

    @classmethod
    def monotonic(cls) -> float:
        """Return the virtual time in seconds since the run began."""
        now = cls._now()
        return real_time.monotonic() if now is None else seconds(now)

    @classmethod
    def monotonic_ns(cls) -> int:
        """Return the virtual time in nanoseconds since the run began."""
        now = cls._now()
        return real_time.monotonic_ns() if now is None else _nanoseconds(now)

    @classmethod
    def clock_gettime(cls, clock: int, /) -> float:
        """Return the virtual time in seconds, as one of the system's clocks counts it."""
        return cls.time() if _counts_from_1970(clock) else cls.monotonic()

    @classmethod
    def clock_gettime_ns(cls, clock: int, /) -> int:
        """Return the virtual time in nanoseconds, as one of the system's clocks counts it."""
        return cls.time_ns() if _counts_from_1970(clock) else cls.monotonic_ns()

    @classmethod
    def sleep(cls, duration: float) -> None:
        """Suspend the calling task for virtual seconds; do nothing while devices are constructed.

        ``sleep(0)`` takes a little time, too, so that other tasks can run.
        """
        scheduler = active_scheduler()
        if scheduler is None:
            real_time.sleep(duration)
            return
        if duration < 0:
            raise ValueError("sleep length must be non-negative")
        if scheduler.current_task() is not None:
            lasts = round(duration * TICKS_PER_SECOND)  # a loop that polls sleeps very often
            if scheduler.clocks:
                lasts = scheduler.true_duration(lasts)
            scheduler.pause(scheduler.actual_duration(lasts or scheduler.clock_read_duration))

    @classmethod
    def gmtime(cls, moment: float | None = None) -> real_time.struct_time:
        """Return the date and time of `moment`, or of now, in UTC."""
        return real_time.gmtime(cls.time() if moment is None else moment)

    @classmethod
    def localtime(cls, moment: float | None = None) -> real_time.struct_time:
        """Return the date and time of `moment`, or of now, in the time zone of a run: UTC."""
        return real_time.struct_time((*cls.gmtime(moment), "UTC", 0))

    @classmethod
    def ctime(cls, moment: float | None = None) -> str:
        """Return the date and time of `moment`, or of now, as text."""
        return real_time.asctime(cls.localtime(moment))

    @classmethod
    def asctime(cls, date: Any = None) -> str:
        """Return a date and time as text."""
        return real_time.asctime(cls.localtime() if date is None else date)

    @classmethod
    def strftime(cls, form: str, date: Any = None) -> str:
        """Return a date and time as text in a given format."""
        return real_time.strftime(form, cls.localtime() if date is None else date)

    @classmethod
    def mktime(cls, date: Any) -> float:
        """Convert a date and time to seconds since 1970; the 13th month is the next January."""
        import calendar

        year, month, *rest = real_time.struct_time(date)
        years, months = divmod(month - 1, 12)
        return float(calendar.timegm((year + years, months + 1, *rest)))


class _TimeStamps(_Time):
    """The functions of ``time`` for logging: to read the clock takes no time."""

    @classmethod
    def _now(cls) -> int | None:
        scheduler = active_scheduler()
        return None if scheduler is None else scheduler.time_stamp()


def _nanoseconds(time: int) -> int:
    return time * (1_000_000_000 // TICKS_PER_SECOND)


def _counts_from_1970(clock: int) -> bool:
    """Return whether a clock of the system shows the date; raise its error if it is none."""
    vars(real_time)["clock_gettime"](clock)
    return clock in (getattr(real_time, name, None) for name in ("CLOCK_REALTIME", "CLOCK_TAI"))


class _DateType(type):
    """Metaclass that makes real dates instances of the replaced classes, too."""

    def __instancecheck__(cls, value: object) -> bool:
        real = {date: dt.date, datetime: dt.datetime}.get(cls)
        return super().__instancecheck__(value) if real is None else isinstance(value, real)

    def __subclasscheck__(cls, kind: type) -> bool:
        real = {date: dt.date, datetime: dt.datetime}.get(cls)
        return super().__subclasscheck__(kind) if real is None else issubclass(kind, real)


class datetime(dt.datetime, metaclass=_DateType):  # noqa: N801
    """Stand-in for ``datetime.datetime``: `now` reads the virtual clock; the time zone is UTC."""

    @classmethod
    def fromtimestamp(cls, timestamp: float, tz: dt.tzinfo | None = None) -> datetime:
        """Return the date and time for seconds since 1970."""
        return super().fromtimestamp(timestamp, tz or dt.timezone.utc).replace(tzinfo=tz)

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
        return cls.fromtimestamp(_Time.time(), tz)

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


def time_replacements(functions: type[_Time] = _Time) -> dict[str, Any]:
    """Return the functions and values that replace those of ``time``."""
    own = [name for name in vars(_Time) if name[0] != "_" and hasattr(real_time, name)]
    names: dict[str, Any] = {name: getattr(functions, name) for name in own}
    for clock in ("perf_counter", "process_time", "thread_time"):
        names[clock] = names["monotonic"]
        names[f"{clock}_ns"] = names["monotonic_ns"]
    return {**names, "tzname": ("UTC", "UTC"), "timezone": 0, "altzone": 0, "daylight": 0}


def logging_time_replacements() -> dict[str, Any]:
    """Return the same as `time_replacements`, with clocks that take no time to read."""
    return time_replacements(_TimeStamps)


def datetime_replacements() -> dict[str, Any]:
    """Return the classes that replace those of ``datetime``."""
    return {"datetime": datetime, "date": date}


_MOST_ALTERNATIVES = 1 << 50
"""A number below more than this is made of random bits."""


class Random(real_random.Random):
    """Stand-in for ``random.Random``: without a seed it gets one from the run."""

    def __init__(self, x: Any = None) -> None:
        super().__init__(_drawn_seed() if x is None else x)

    def seed(self, a: Any = None, version: int = 2) -> None:
        """Begin anew with a seed; for None, with one from the run."""
        super().seed(_drawn_seed() if a is None else a, version)


def _drawn_seed() -> int:
    return RunRandom().getrandbits(64)


class RunRandom(Random):
    """Random generator whose numbers are decisions of the run, so that they are recorded."""

    def __init__(self, x: Any = None) -> None:
        self._own: real_random.Random | None = None
        real_random.Random.__init__(self, x)

    def seed(self, a: Any = None, version: int = 2) -> None:
        """Use a generator with this seed from now on; for None, use the decisions of the run."""
        self.gauss_next = None
        self._own = None if a is None else real_random.Random(0)
        if self._own is not None:
            self._own.seed(a, version)

    def _source(self) -> DecisionSource | real_random.Random:
        if self._own is not None:
            return self._own
        scheduler = active_scheduler()
        if scheduler is None:
            return _real
        scheduler.input_count += 1
        return scheduler.choices

    def random(self) -> float:
        """Return a random number from 0.0 up to, not including, 1.0."""
        return self._source().random()

    def getrandbits(self, k: int) -> int:
        """Return an integer made of `k` random bits."""
        if k < 0:
            raise ValueError("number of bits must be non-negative")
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
        if state != ():
            generator = real_random.Random(0)
            generator.setstate(state)
            self._own = generator


_real = real_random.Random()


def random_replacements() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``random``."""
    generator = RunRandom()
    names: dict[str, Any] = {
        name: getattr(generator, name) for name in real_random.__all__ if hasattr(generator, name)
    }
    return {**names, "Random": Random, "SystemRandom": RunRandom, "_inst": generator}


def secrets_replacements() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``secrets``."""
    generator = RunRandom()

    def token_bytes(nbytes: int | None = None) -> bytes:
        return generator.randbytes(32 if nbytes is None else nbytes)

    def token_hex(nbytes: int | None = None) -> str:
        return token_bytes(nbytes).hex()

    def randbelow(exclusive_upper_bound: int) -> int:
        return generator.randrange(exclusive_upper_bound)

    return {
        "SystemRandom": RunRandom,
        "choice": generator.choice,
        "randbelow": randbelow,
        "randbits": generator.getrandbits,
        "token_bytes": token_bytes,
        "token_hex": token_hex,
        "token_urlsafe": token_hex,
    }


def uuid_replacements() -> dict[str, Any]:
    """Return the functions that replace those of ``uuid``."""
    import uuid as real_uuid

    generator = RunRandom()

    def uuid4() -> real_uuid.UUID:
        return real_uuid.UUID(int=generator.getrandbits(128), version=4)

    def of_host(version: int, node: int | None, clock_seq: int | None) -> real_uuid.UUID:
        bits = generator.getrandbits(128)
        if node is not None:
            bits = bits >> 48 << 48 | real_uuid.UUID(fields=(0, 0, 0, 0, 0, node)).int
        if clock_seq is not None:
            bits = bits & ~(0x3FFF << 48) | (clock_seq & 0x3FFF) << 48
        return real_uuid.UUID(int=bits, version=version)

    def uuid1(node: int | None = None, clock_seq: int | None = None) -> real_uuid.UUID:
        return of_host(1, node, clock_seq)

    def uuid6(node: int | None = None, clock_seq: int | None = None) -> real_uuid.UUID:
        steps = _Time.time_ns() // 100 + _STEPS_BEFORE_1970
        high = steps >> 12 << 16 | steps & 0xFFF
        return real_uuid.UUID(int=high << 64 | of_host(6, node, clock_seq).int % 2**64, version=6)

    def uuid7() -> real_uuid.UUID:
        milliseconds = _Time.time_ns() // 1_000_000
        return real_uuid.UUID(int=milliseconds << 80 | generator.getrandbits(80), version=7)

    def uuid8(a: int | None = None, b: int | None = None, c: int | None = None) -> Any:
        parts = (generator.getrandbits(62) if part is None else part for part in (a, b, c))
        return vars(real_uuid)["uuid8"](*parts)

    functions: list[Any] = [uuid1, uuid4, uuid6, uuid7, uuid8]
    return {one.__name__: one for one in functions if hasattr(real_uuid, one.__name__)}

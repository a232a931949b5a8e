"""Stand-ins for ``time`` and ``datetime``.

The clock is virtual: ``sleep(10)`` takes no real time. Reading it takes a little virtual time and
lets other tasks run, because some programs wait in a loop until the clock shows a certain time.
If a scenario gives a device its own clock, the device reads that clock and sleeps by it.
"""

from __future__ import annotations

import datetime as dt
import time as real_time
from typing import Any

from emulators.engine.kernel.scheduler import active_scheduler
from emulators.support.base.time_units import TICKS_PER_SECOND, seconds

EPOCH = 1_704_067_200
"""Date on which every run begins, in seconds since 1970: 2024-01-01 00:00:00 UTC."""


class _Time:
    """The stand-ins for the functions of ``time``.

    They are class methods so that, like Python's built-in functions, they receive no `self` when a
    program stores one as a class attribute, as in ``clock = time.monotonic``.
    """

    @classmethod
    def _now(cls) -> int | None:
        """Let other tasks run, and then return the virtual time in ticks, or None outside a run.

        Reading the clock takes a little virtual time, so that a loop that polls the clock ends.
        """
        scheduler = active_scheduler()
        if scheduler is None:
            return None
        scheduler.input_count += 1  # a device that reads the clock may not be repeating itself
        task = scheduler.current_task()
        if task is not None:
            scheduler.pause_for_clock(task)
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
        if now is None:
            return real_time.time_ns()
        return _nanoseconds(EPOCH * TICKS_PER_SECOND + now)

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

        ``sleep(0)`` takes as long as reading the clock, so that other tasks can run.
        """
        scheduler = active_scheduler()
        if scheduler is None:
            real_time.sleep(duration)
            return
        if duration < 0:
            raise ValueError("sleep length must be non-negative")
        task = scheduler.current_task()
        if task is not None:
            # A polling loop makes this a hot path, so the conversion to ticks is inlined.
            sleep_ticks = round(duration * TICKS_PER_SECOND)
            if scheduler.clocks:  # the device's own clock may run fast or slow
                sleep_ticks = scheduler.true_duration(sleep_ticks)
            if sleep_ticks:
                scheduler.pause(scheduler.actual_duration(sleep_ticks))
            else:
                scheduler.pause_for_clock(task)
            scheduler.after_wait()

    @classmethod
    def gmtime(cls, moment: float | None = None) -> real_time.struct_time:
        """Return the date and time of `moment`, or of now, in UTC."""
        return real_time.gmtime(cls.time() if moment is None else moment)

    @classmethod
    def localtime(cls, moment: float | None = None) -> real_time.struct_time:
        """Return the date and time of `moment`, or of now, in the time zone of a run: UTC."""
        zone_and_offset = ("UTC", 0)
        return real_time.struct_time((*cls.gmtime(moment), *zone_and_offset))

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
        extra_years, month_index = divmod(month - 1, 12)
        return float(calendar.timegm((year + extra_years, month_index + 1, *rest)))


class _TimeStamps(_Time):
    """The functions of ``time`` for logging, where reading the clock takes no virtual time."""

    @classmethod
    def _now(cls) -> int | None:
        """Return the virtual time in ticks without letting time pass, or None outside a run."""
        scheduler = active_scheduler()
        return None if scheduler is None else scheduler.time_stamp()


def _nanoseconds(ticks: int) -> int:
    return ticks * (1_000_000_000 // TICKS_PER_SECOND)


def _counts_from_1970(clock: int) -> bool:
    """Return whether a clock id stands for a wall clock. Raise Python's error for an invalid id."""
    # These names do not exist on every platform, so they are looked up dynamically.
    vars(real_time)["clock_gettime"](clock)  # only to validate the id
    wall_clocks = [getattr(real_time, name, None) for name in ("CLOCK_REALTIME", "CLOCK_TAI")]
    return clock in wall_clocks


class _DateType(type):
    """Metaclass that makes real dates count as instances of the stand-in classes."""

    def __instancecheck__(cls, value: object) -> bool:
        real_class = _REAL_DATE_CLASSES.get(cls)
        if real_class is None:  # a program's own subclass
            return super().__instancecheck__(value)
        return isinstance(value, real_class)

    def __subclasscheck__(cls, subclass: type) -> bool:
        real_class = _REAL_DATE_CLASSES.get(cls)
        if real_class is None:  # a program's own subclass
            return super().__subclasscheck__(subclass)
        return issubclass(subclass, real_class)


class datetime(dt.datetime, metaclass=_DateType):  # noqa: N801
    """Stand-in for ``datetime.datetime``: `now` reads the virtual clock; the time zone is UTC."""

    @classmethod
    def fromtimestamp(cls, timestamp: float, tz: dt.tzinfo | None = None) -> datetime:
        """Return the date and time for seconds since 1970."""
        aware = super().fromtimestamp(timestamp, tz or dt.UTC)
        return aware.replace(tzinfo=tz)  # without `tz` the result is naive, as Python's is

    def timestamp(self) -> float:
        """Return this date and time in seconds since 1970."""
        aware = self if self.tzinfo is not None else self.replace(tzinfo=dt.UTC)
        return dt.datetime.timestamp(aware)

    def astimezone(self, tz: dt.tzinfo | None = None) -> datetime:
        """Return the same time in another time zone."""
        aware = self if self.tzinfo is not None else self.replace(tzinfo=dt.UTC)
        return dt.datetime.astimezone(aware, tz or dt.UTC)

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
        date_and_time = datetime.fromtimestamp(moment)
        return cls(date_and_time.year, date_and_time.month, date_and_time.day)

    @classmethod
    def today(cls) -> date:
        """Return the present virtual date."""
        now = datetime.now()
        return cls(now.year, now.month, now.day)


_REAL_DATE_CLASSES: dict[type, type] = {date: dt.date, datetime: dt.datetime}


def time_replacements(functions: type[_Time] = _Time) -> dict[str, Any]:
    """Return the stand-ins for the contents of the module ``time``, by name.

    `functions` is the class whose methods replace the functions of that module.
    """
    replacements: dict[str, Any] = {}
    for name in vars(_Time):
        if not name.startswith("_") and hasattr(real_time, name):
            replacements[name] = getattr(functions, name)
    for clock in ("perf_counter", "process_time", "thread_time"):
        replacements[clock] = replacements["monotonic"]
        replacements[f"{clock}_ns"] = replacements["monotonic_ns"]
    replacements.update(tzname=("UTC", "UTC"), timezone=0, altzone=0, daylight=0)
    return replacements


def logging_time_replacements() -> dict[str, Any]:
    """Return the same as `time_replacements`, with clocks that take no time to read."""
    return time_replacements(_TimeStamps)


def datetime_replacements() -> dict[str, Any]:
    """Return the classes that replace those of ``datetime``."""
    return {"datetime": datetime, "date": date}

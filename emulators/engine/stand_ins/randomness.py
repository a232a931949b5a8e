"""Stand-ins for ``random``, ``secrets``, ``uuid`` and ``numpy.random``.

All random numbers follow from the seed of the run: they are decisions of the scheduler, so they are
recorded and replayed. A program can still choose a seed. After ``random.seed(42)`` the module uses
a private generator with that seed, and ``random.Random(42)`` gives the same numbers as always.
"""

from __future__ import annotations

import random as real_random
from functools import partial, update_wrapper
from importlib import import_module
from typing import Any

from emulators.engine.kernel.decisions import DecisionSource
from emulators.engine.kernel.scheduler import active_scheduler
from emulators.engine.stand_ins.clocks import time_replacements

_UUID_STEPS_BEFORE_1970 = 0x01B21DD213814000
"""The clock of a UUID counts steps of 100 nanoseconds since October 1582."""
_UUID_NODE_BITS = 48
_UUID_NODE_MASK = (1 << _UUID_NODE_BITS) - 1
_UUID_CLOCK_SEQ_MASK = 0x3FFF
_DEFAULT_TOKEN_BYTES = 32
_MAX_ALTERNATIVES = 1 << 50
"""From this many alternatives on, a number is drawn as random bits instead of as one choice."""


class Random(real_random.Random):
    """Stand-in for ``random.Random``: without a seed it gets one from the run."""

    def __init__(self, x: Any = None) -> None:
        super().__init__(_draw_seed() if x is None else x)

    def seed(self, a: Any = None, version: int = 2) -> None:
        """Restart the generator with the seed `a`, or with a seed from the run if `a` is None."""
        super().seed(_draw_seed() if a is None else a, version)


def _draw_seed() -> int:
    """Return a 64-bit seed that is a recorded decision of the run."""
    return RunRandom().getrandbits(64)


class RunRandom(Random):
    """Random generator whose numbers are decisions of the run, so that they are recorded."""

    def __init__(self, x: Any = None) -> None:
        self._seeded: real_random.Random | None = None
        """The generator that replaces the run's decisions once the program has chosen a seed."""
        real_random.Random.__init__(self, x)  # skips our `Random`, which would draw a seed

    def seed(self, a: Any = None, version: int = 2) -> None:
        """Use a generator with this seed from now on; for None, use the decisions of the run."""
        self.gauss_next = None  # discard the number that ``gauss`` has computed in advance
        if a is None:
            self._seeded = None
        else:
            self._seeded = real_random.Random(0)
            self._seeded.seed(a, version)

    def _source(self) -> DecisionSource | real_random.Random:
        """Return the source of the next random number.

        If the program has chosen a seed, the source is the seeded generator. Otherwise it is the
        scheduler's recorded decisions during a run, and an ordinary generator outside a run.
        """
        if self._seeded is not None:
            return self._seeded
        scheduler = active_scheduler()
        if scheduler is None:
            return _generator_outside_runs
        scheduler.input_count += 1  # tells the deadlock detector that something may change
        return scheduler.choices

    def random(self) -> float:
        """Return a random number from 0.0 up to, not including, 1.0."""
        return self._source().random()

    def getrandbits(self, k: int) -> int:
        """Return an integer made of `k` random bits."""
        if k < 0:
            raise ValueError("number of bits must be non-negative")
        source = self._source()
        if isinstance(source, real_random.Random):
            return source.getrandbits(k)
        return source.bits(k)

    def _randbelow(self, n: int) -> int:
        """Return a random integer in ``range(n)``. Python's ``choice`` and its like call this."""
        if n <= 1:
            return 0
        source = self._source()
        if isinstance(source, real_random.Random):
            return source.randrange(n)
        if n < _MAX_ALTERNATIVES:
            return source.below(n)
        while True:  # rejection sampling keeps the distribution uniform
            value = self.getrandbits(n.bit_length())
            if value < n:
                return value

    def getstate(self) -> Any:
        """Return the state of the seeded generator, or () while the run's decisions are used."""
        return () if self._seeded is None else self._seeded.getstate()

    def setstate(self, state: Any) -> None:
        """Restore a state from `getstate`. The empty state of an unseeded generator is ignored."""
        if state != ():
            generator = real_random.Random(0)
            generator.setstate(state)
            self._seeded = generator


_generator_outside_runs = real_random.Random()


def random_replacements() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``random``."""
    generator = RunRandom()
    functions: dict[str, Any] = {
        name: getattr(generator, name) for name in real_random.__all__ if hasattr(generator, name)
    }
    return {**functions, "Random": Random, "SystemRandom": RunRandom, "_inst": generator}


def numpy_random_replacements() -> dict[str, Any]:
    """Return the functions that replace those of ``numpy.random``."""
    real = import_module("numpy.random")
    is_seeded = False

    def follows_run() -> bool:
        scheduler = active_scheduler()
        return scheduler is not None and scheduler.seeds_numpy

    def seed(seed: Any = None) -> None:
        nonlocal is_seeded
        is_seeded = seed is not None
        real.seed(seed)  # Libraries such as SciPy draw from this generator too.

    def get_state(legacy: bool = True) -> Any:
        if not is_seeded and follows_run():
            seed(divmod(_draw_seed(), 2**32))  # The next draws must follow from this state.
        return real.get_state(legacy)

    def set_state(state: Any) -> None:
        nonlocal is_seeded
        is_seeded = True
        real.set_state(state)

    def draw(name: str, /, *arguments: Any, **keywords: Any) -> Any:
        # Each call has a generator of its own, whose state a search need not save and restore.
        is_ordinary = is_seeded or not follows_run()
        generator = real if is_ordinary else real.RandomState(real.PCG64(_draw_seed()))
        return getattr(generator, name)(*arguments, **keywords)

    def default_rng(seed: Any = None) -> Any:
        return real.default_rng(_draw_seed() if seed is None and follows_run() else seed)

    names = [name for name in real.__all__ if hasattr(real.RandomState, name)]
    functions = {name: partial(draw, name) for name in names}
    functions |= {name: partial(draw, "random_sample") for name in ("ranf", "sample")}
    # Like NumPy's functions, a `partial` gets no `self` if it is an attribute of a class.
    for function in (seed, get_state, set_state, default_rng):
        functions[function.__name__] = partial(function)
    return {name: update_wrapper(own, getattr(real, name)) for name, own in functions.items()}


def secrets_replacements() -> dict[str, Any]:
    """Return the functions and classes that replace those of ``secrets``."""
    generator = RunRandom()

    def token_bytes(nbytes: int | None = None) -> bytes:
        return generator.randbytes(_DEFAULT_TOKEN_BYTES if nbytes is None else nbytes)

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
        "token_urlsafe": token_hex,  # hexadecimal digits are safe in a URL
    }


def uuid_replacements() -> dict[str, Any]:
    """Return the functions that replace those of ``uuid``."""
    import uuid as real_uuid

    generator = RunRandom()
    time_ns = time_replacements()["time_ns"]

    def uuid4() -> real_uuid.UUID:
        return real_uuid.UUID(int=generator.getrandbits(128), version=4)

    def random_host_uuid(version: int, node: int | None, clock_seq: int | None) -> real_uuid.UUID:
        """Return a UUID whose bits are random, except for a given node and clock sequence."""
        bits = generator.getrandbits(128)
        if node is not None:
            # Going through `UUID` raises Python's own error for a node that is out of range.
            node_bits = real_uuid.UUID(fields=(0, 0, 0, 0, 0, node)).int
            bits = (bits & ~_UUID_NODE_MASK) | node_bits
        if clock_seq is not None:
            bits &= ~(_UUID_CLOCK_SEQ_MASK << _UUID_NODE_BITS)
            bits |= (clock_seq & _UUID_CLOCK_SEQ_MASK) << _UUID_NODE_BITS
        return real_uuid.UUID(int=bits, version=version)

    def uuid1(node: int | None = None, clock_seq: int | None = None) -> real_uuid.UUID:
        return random_host_uuid(1, node, clock_seq)

    def uuid6(node: int | None = None, clock_seq: int | None = None) -> real_uuid.UUID:
        """Return a version 6 UUID, which begins with the virtual time."""
        steps = time_ns() // 100 + _UUID_STEPS_BEFORE_1970
        # Four bits for the version are left free above the lowest 12 bits of the time.
        upper_half = ((steps >> 12) << 16) | (steps & 0xFFF)
        lower_half = random_host_uuid(6, node, clock_seq).int % 2**64
        return real_uuid.UUID(int=(upper_half << 64) | lower_half, version=6)

    def uuid7() -> real_uuid.UUID:
        """Return a version 7 UUID: the virtual time in milliseconds, then 80 random bits."""
        milliseconds = time_ns() // 1_000_000
        return real_uuid.UUID(int=(milliseconds << 80) | generator.getrandbits(80), version=7)

    def uuid8(a: int | None = None, b: int | None = None, c: int | None = None) -> real_uuid.UUID:
        """Return a version 8 UUID from three blocks of bits, drawing those that are omitted."""
        blocks = [generator.getrandbits(62) if block is None else block for block in (a, b, c)]
        return real_uuid.uuid8(*blocks)

    return {"uuid1": uuid1, "uuid4": uuid4, "uuid6": uuid6, "uuid7": uuid7, "uuid8": uuid8}

"""Properties of consensus as this lecture has them: a traitor need not keep them."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from emulators.check import consensus
from emulators.check.factories import Constants, Declared, PropertyFactory
from emulators.check.property import Property


def _traitors(constants: Constants) -> set[int]:
    """Return the device that a constant such as ``TRAITOR = 2`` names, in a set."""
    traitor = constants.get("TRAITOR")
    return {traitor} if isinstance(traitor, int) and traitor >= 0 else set()


def _of_the_loyal(kind: type[Property], *liars: int, **options: Any) -> PropertyFactory:
    make: Callable[..., Property] = kind
    return PropertyFactory(
        kind, lambda constants: make(faulty={*liars, *_traitors(constants)}, **options)
    )


_KINDS = (consensus.Agreement, consensus.Validity, consensus.Decision, consensus.ByzantineIntegrity)
OF_ALL: tuple[Declared, ...] = (
    *map(_of_the_loyal, _KINDS),
    consensus.OneChosen,
    consensus.OwnNumbers,
)
OF_GENERALS = (_of_the_loyal(consensus.ByzantineIntegrity, proposers=(0,)),)
OF_KINGS = (_of_the_loyal(consensus.Validity, of_correct=True),)
OF_A_FAULTY_FIRST_KING = (
    *(_of_the_loyal(kind, 0) for kind in _KINDS if kind is not consensus.Validity),
    _of_the_loyal(consensus.Validity, 0, of_correct=True),
)

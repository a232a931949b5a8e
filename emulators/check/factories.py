"""Factories of properties: what a name of ``--check`` means, and how a run gets the property."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Callable, Iterable, Mapping
from types import ModuleType
from typing import Any, NamedTuple

from emulators.check.deadlock_and_termination import Deadlock, MessageBudget, Termination
from emulators.check.linearizable import Linearizable
from emulators.check.mutex import EntryOrder, EveryoneEnters, Fairness, MutualExclusion
from emulators.check.order import Causal, Fifo, TotalOrder
from emulators.check.property import Property
from emulators.usage_error import UsageError

Constants = Mapping[str, Any]
"""The names of the exercise modules of a run."""


class PropertyFactory(NamedTuple):
    """Creates a property for a run, from constants of the exercise.

    `make` makes it from the constants of the exercise, and from a number where one was given:
    `numbered` says whether it takes one, `needed` whether there must be one.
    """

    kind: type[Property]
    make: Callable[..., Property]
    numbered: bool = False
    needed: bool = False


def plain(
    kind: type[Property], *given: Any, numbered: bool = False, needed: bool = False
) -> PropertyFactory:
    """Return a factory for a property that needs no constant of the exercise."""
    return PropertyFactory(kind, lambda constants, *number: kind(*given, *number), numbered, needed)


Declared = PropertyFactory | type[Property] | Callable[[list[Any]], object]
"""A property as a lecture declares it: a factory, a class, or a function of the list of devices."""


def by_name(*declared: Declared) -> dict[str, PropertyFactory]:
    """Return the factories of some properties by their names."""
    return {factory.kind.name: factory for factory in map(factory_of, declared)}


def factory_of(declared: Declared) -> PropertyFactory:
    """Return the factory of a declared property."""
    if isinstance(declared, PropertyFactory):
        return declared
    assert isinstance(declared, type)
    return plain(declared)


GENERAL_PROPERTIES: dict[str, PropertyFactory] = by_name(
    plain(MutualExclusion),
    plain(Deadlock),
    plain(EveryoneEnters, numbered=True),
    plain(Fairness, numbered=True),
    plain(EntryOrder),
    plain(Fifo),
    plain(Causal),
    plain(TotalOrder),
    plain(Termination),
    plain(MessageBudget, numbered=True, needed=True),
    plain(Linearizable),
)
"""Properties that need to know no algorithm: they can be asked of any program."""

ChosenProperty = tuple[PropertyFactory, tuple[int, ...]]
"""What was chosen, and the number that was given with it, if any."""


def choose(
    text: str, known: Mapping[str, PropertyFactory], unknown: Callable[[str], str]
) -> ChosenProperty:
    """Return the property that one name of ``--check`` means. Raises `UsageError`.

    `unknown` returns the words for a name that is not `known`.
    """
    name, equals, number = text.partition("=")
    if name not in known:
        raise UsageError(unknown(name))
    offer = known[name]
    if equals and not offer.numbered:
        raise UsageError(f"--check {text}: {name} takes no number")
    if equals and not number.isdecimal():
        raise UsageError(f"--check {text}: a whole number follows the =, as in {name}=10")
    if offer.needed and not equals:
        raise UsageError(f"--check {name}: how many? as in --check {name}=18")
    return offer, (int(number),) if equals else ()


def make_properties(
    chosen: Iterable[ChosenProperty], modules: Iterable[ModuleType] = ()
) -> list[Property]:
    """Create the chosen properties for one run."""
    constants = ChainMap(*(vars(module) for module in modules))
    return [offer.make(constants, *number) for offer, number in chosen]


def exempt_byzantine(properties: Iterable[Property], faulty: Iterable[int]) -> None:
    """Exclude byzantine devices from properties that check decisions."""
    for one in properties:
        pardoned = getattr(one, "faulty", None)
        if isinstance(pardoned, set):
            pardoned |= {*faulty}

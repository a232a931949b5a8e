"""Factories of properties: what a name of ``--check`` means, and how a run gets the property."""

from __future__ import annotations

import re
from collections import ChainMap
from collections.abc import Callable, Iterable, Mapping
from inspect import cleandoc
from types import ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.base.usage_error import UsageError, closest_match
from emulators.events.model import CALL, CHANGE, EVENT_KINDS, QUIET
from emulators.properties.guarded_calls import interrupt_endless_loop
from emulators.properties.linearizability.linearizable import Linearizable
from emulators.properties.linearizability.sequential_objects import SPECIFICATIONS, is_specification
from emulators.properties.mistakes import (
    PropertyMistake,
    errors_as_mistakes,
    is_user_defined,
    mistake_at_definition,
)
from emulators.properties.property import Property
from emulators.properties.textbook.deadlock_and_termination import (
    Deadlock,
    MessageBudget,
    Termination,
)
from emulators.properties.textbook.mutex import (
    EntryOrder,
    EveryoneEnters,
    Fairness,
    MutualExclusion,
)
from emulators.properties.textbook.order import Causal, Fifo, TotalOrder

if TYPE_CHECKING:  # what most runs do not need is imported where it is used
    from emulators.properties.property_files import PropertyReference

Constants = Mapping[str, Any]
"""The names of the exercise modules of a run."""


class PropertyFactory(NamedTuple):
    """An entry of `properties` that creates its property from constants of the exercise.

    If the arguments do not depend on the exercise, `configured` is simpler.
    """

    kind: type[Property]
    """The class of the property."""
    make: Callable[..., Property]
    """A function that returns the property for one run. It receives a mapping of the constants, and
    the number from `--check name=N` if there is one.
    """
    numbered: bool = False
    """Whether `--check` accepts a number after the name of the property."""
    needed: bool = False
    """Whether `--check` requires a number after the name of the property."""


def configured(
    kind: type[Property], *given: Any, numbered: bool = False, needed: bool = False
) -> PropertyFactory:
    """Return an entry of `properties` for a class that takes arguments.

    An example is `configured(textbook.MessageBudget, 12)`. Each run gets a new instance. With
    `numbered`, `--check name=N` passes N as an additional argument, and with `needed` that number
    is required.
    """
    _complete(kind)
    return PropertyFactory(kind, lambda constants, *number: kind(*given, *number), numbered, needed)


Declared = PropertyFactory | type[Property] | Callable[[list[Any]], object]
"""The type of an entry of `properties`: a function, a subclass of `Property`, or a
`PropertyFactory`.

A function takes the list of devices, and returns whether the property holds. The function's name is
the name of the property, and its docstring states what must hold. The function is called whenever a
device has changed and after each crash, unless it is decorated with `when_quiet`. A violation is
reported with the values that the function has read.
"""


def factories_by_name(*declared: Declared) -> dict[str, PropertyFactory]:
    """Return the factories of some properties by their names."""
    return {factory.kind.name: factory for factory in map(factory_of, declared)}


def factory_of(declared: Declared) -> PropertyFactory:
    """Return the factory of a declared property. Raises `PropertyMistake` for anything else.

    One without a name or a sentence gets them from its name in Python and from its docstring.
    """
    if isinstance(declared, PropertyFactory):
        return declared
    if not _can_be_property(declared):
        raise mistake_at_definition(f"{declared!r:.60} is {_NO_PROPERTY}", declared)
    if isinstance(declared, type):
        return configured(declared)
    from emulators.properties.textbook.invariant import make_invariant

    return configured(make_invariant(declared))


_NO_PROPERTY = "neither a class that extends Property nor a function of the list of devices"


def _can_be_property(value: object) -> bool:
    return issubclass(value, Property) if isinstance(value, type) else callable(value)


def _complete(kind: type[Property]) -> type[Property]:
    """Give a class the name and the sentence that it lacks."""
    name = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", kind.__name__).lower()
    paragraph = " ".join(cleandoc(kind.__doc__ or "").partition("\n\n")[0].split())
    sentence = paragraph or f"{name.replace('_', ' ').strip().capitalize()}."
    derived = dict(getattr(kind, "_derived", {}))  # a class does not pass on what it does not state
    for attribute, text in (("name", name), ("sentence", sentence)):
        present = getattr(kind, attribute)
        if not present or (present == derived.get(attribute) and attribute not in vars(kind)):
            setattr(kind, attribute, text)
            derived[attribute] = text
            kind._derived = derived  # type: ignore[attr-defined]
    return kind


GENERAL_PROPERTIES: dict[str, PropertyFactory] = factories_by_name(
    configured(MutualExclusion),
    configured(Deadlock),
    configured(EveryoneEnters, numbered=True),
    configured(Fairness, numbered=True),
    configured(EntryOrder),
    configured(Fifo),
    configured(Causal),
    configured(TotalOrder),
    configured(Termination),
    configured(MessageBudget, numbered=True, needed=True),
    configured(Linearizable),
)
"""Properties that need to know no algorithm: they can be asked of any program."""

ChosenProperty = tuple[PropertyFactory, tuple[int, ...]]
"""What was chosen, and the number that was given with it, if any."""


def choose_property(
    text: str, known: Mapping[str, PropertyFactory], unknown: Callable[[str], str]
) -> ChosenProperty:
    """Return the property that one name of ``--check`` means. Raises `UsageError`.

    `unknown` returns the words for a name that is not `known`. A file is executed only when the
    property is made, and its property is called as it was typed: ``safety.py:one_leader``.
    """
    name, equals, number = text.partition("=")
    if name not in known:
        from emulators.properties.property_files import parse_reference

        if (reference := parse_reference(text)) is None:
            raise UsageError(unknown(name))
        return _from_file(reference, text), ()
    offer = known[name]
    if equals and offer.kind is Linearizable:
        return _linearizable(number), ()
    if equals and not offer.numbered:
        raise UsageError(f"--check {text}: {name} takes no number")
    if equals and not number.isdecimal():
        raise UsageError(
            f"--check {text}: the = must be followed by a whole number, as in {name}=10"
        )
    if offer.needed and not equals:
        raise UsageError(f"--check {name} needs a number, as in --check {name}=18")
    return offer, (int(number),) if equals else ()


def _linearizable(text: str) -> PropertyFactory:
    """Return the factory for ``linearizable=queue`` or ``linearizable=spec.py:Name``."""
    from emulators.properties.property_files import parse_reference

    if text in SPECIFICATIONS:
        return configured(Linearizable, text)
    reference = parse_reference(text)
    if reference is None:
        names = ", ".join(SPECIFICATIONS)
        raise UsageError(f"--check linearizable={text}: choose from {names}, or FILE.py:NAME")

    def make(constants: ChainMap[str, Any]) -> Property:
        specification = reference.load(constants.maps)
        if not is_specification(specification):
            problem = f"{reference.name} does not extend SequentialSpecification"
            raise PropertyMistake(str(reference.path), 0, problem)
        return Linearizable(specification)

    return PropertyFactory(Linearizable, make)


def _from_file(reference: PropertyReference, text: str) -> PropertyFactory:
    """Return the factory for a property in a file; its `kind` only has the name."""

    def make(constants: ChainMap[str, Any]) -> Property:
        found = reference.load(constants.maps)
        if not isinstance(found, Property) and not _can_be_property(found):
            raise PropertyMistake(str(reference.path), 0, f"{reference.name} is {_NO_PROPERTY}")
        if isinstance(found, Property):
            made = found
            made.sentence = made.sentence or _complete(type(made)).sentence
        else:
            with interrupt_endless_loop():
                made = _made(factory_of(found), constants)
        _require_handlers(made, reference)
        made.name, made.sealed = text, is_user_defined(made)
        return made

    return PropertyFactory(type(reference.name, (Property,), {"name": text}), make)


_HANDLERS = [f"on_{kind}" for kind in ("event", *EVENT_KINDS, CALL, CHANGE, QUIET)]


def _require_handlers(judge: Property, reference: PropertyReference) -> None:
    """Raise `PropertyMistake` for a property that would hold because nobody ever asks it."""
    kind = type(judge)
    own = [name for name in dir(judge) if name.startswith("on_") and name not in _HANDLERS]
    for name in own:
        if meant := closest_match(name, _HANDLERS, 0.8):
            raise mistake_at_definition(
                f"{name} is never called: did you mean {meant}?", getattr(judge, name)
            )
    asked = (name for name in (*_HANDLERS, "end") if hasattr(judge, name))
    if all(getattr(kind, name, 0) is getattr(Property, name, 1) for name in asked):
        problem = f"{reference.name} checks nothing: give it on_change, on_quiet, on_send or end"
        raise PropertyMistake(str(reference.path), 0, problem)


def _made(offer: PropertyFactory, constants: Constants, *number: int) -> Property:
    with errors_as_mistakes(offer.kind.__init__, offer.make, offer.kind):
        return offer.make(constants, *number)


def make_properties(
    chosen: Iterable[ChosenProperty], modules: Iterable[ModuleType] = ()
) -> list[Property]:
    """Create the chosen properties for one run. Raises `PropertyMistake`."""
    constants = ChainMap(*(vars(module) for module in modules))
    return [_made(offer, constants, *number) for offer, number in chosen]


def exempt_byzantine(properties: Iterable[Property], faulty: Iterable[int]) -> None:
    """Exclude byzantine devices from properties that check decisions."""
    for judge in properties:
        pardoned = getattr(judge, "faulty", None)
        if isinstance(pardoned, set):
            pardoned |= {*faulty}

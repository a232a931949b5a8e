"""Turns the arguments of ``--check`` into properties.

A property keeps state, so each run needs a new one. An argument is therefore resolved to a
`PropertyFactory` first (`choose_property`), which then creates the property for each run
(`make_properties`).
"""

from __future__ import annotations

import re
from collections import ChainMap
from collections.abc import Callable, Iterable, Mapping
from functools import lru_cache
from inspect import cleandoc
from types import ModuleType
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.engine.events.model import CALL, CHANGE, EVENT_KINDS, QUIET
from emulators.execution.properties.guarded_calls import interrupt_endless_loop
from emulators.execution.properties.linearizability.linearizable import Linearizable
from emulators.execution.properties.linearizability.sequential_objects import (
    SPECIFICATIONS,
    is_specification,
)
from emulators.execution.properties.mistakes import (
    UNKNOWN_LINE,
    PropertyMistake,
    errors_as_mistakes,
    is_user_defined,
    mistake_at_definition,
)
from emulators.execution.properties.property import Property
from emulators.execution.properties.sharing import SharingProperty
from emulators.execution.properties.textbook.deadlock_and_termination import (
    Deadlock,
    MessageBudget,
    Termination,
)
from emulators.execution.properties.textbook.mutex import (
    EntryOrder,
    EveryoneEnters,
    Fairness,
    MutualExclusion,
)
from emulators.execution.properties.textbook.order import Causal, Fifo, TotalOrder
from emulators.support.base.usage_error import UsageError, closest_match

if TYPE_CHECKING:  # Most runs load no file of properties, so this is imported where it is used.
    from emulators.execution.properties.property_files import PropertyReference

Constants = Mapping[str, Any]
"""The global variables of a run's exercise modules, by name."""
_NOT_A_PROPERTY = "neither a class that extends Property nor a function of the list of devices"
_HANDLER_NAMES = [f"on_{kind}" for kind in ("event", *EVENT_KINDS, CALL, CHANGE, QUIET)]
_MIN_TYPO_SIMILARITY = 0.8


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

    An example is `configured(textbook.MessageBudget, 12)`. Each run gets a new instance.

    - `kind` is the class, and `given` are the arguments for its constructor.
    - With `numbered`, the user may write `--check name=N`, which passes N as one more argument.
    - With `needed` as well, the user has to give that number.
    """
    _fill_in_name_and_sentence(kind)

    def make_property(constants: Constants, *command_line_arguments: int) -> Property:
        return kind(*given, *command_line_arguments)

    return PropertyFactory(kind, make_property, numbered=numbered, needed=needed)


Declared = PropertyFactory | type[Property] | Callable[[list[Any]], object]
"""The type of an entry of `properties`: a function, a subclass of `Property`, or a
`PropertyFactory`.

A function takes the list of devices, and checks them with `assert`. It may instead return whether
the property holds. The function's name is the name of the property, and its docstring states what
must hold. The function is called whenever a device has changed and after each crash, unless it is
decorated with `when_quiet`. A violation is reported with the values that the function has read.
"""


def factories_by_name(*declared: Declared) -> dict[str, PropertyFactory]:
    """Return a factory for each declared property, keyed by the name of the property."""
    return {factory.kind.name: factory for factory in map(factory_of, declared)}


def factory_of(declared: Declared) -> PropertyFactory:
    """Return the factory of a declared property. Raises `PropertyMistake` for anything else.

    A missing name is derived from the Python name, and a missing sentence from the docstring.
    """
    if isinstance(declared, PropertyFactory):
        return declared
    if not _can_be_property(declared):
        raise mistake_at_definition(f"{declared!r:.60} is {_NOT_A_PROPERTY}", declared)
    if isinstance(declared, type):
        return configured(declared)
    from emulators.execution.properties.textbook.invariant import make_invariant

    return configured(make_invariant(declared))


def _can_be_property(value: object) -> bool:
    """Return whether a value is a subclass of `Property`, or a function that could be one."""
    if isinstance(value, type):
        return issubclass(value, Property)
    return callable(value)


def _fill_in_name_and_sentence(cls: type[Property]) -> None:
    """Give a class a default `name` and `sentence`, from its Python name and its docstring.

    A subclass inherits a value that its base class has stated, but not one that was filled in here.
    `_derived` remembers the values that were filled in, to tell the two apart.
    """
    snake_case_name = re.sub(r"(?<=[a-z0-9])(?=[A-Z])", "_", cls.__name__).lower()
    first_paragraph, _, _ = cleandoc(cls.__doc__ or "").partition("\n\n")
    sentence = " ".join(first_paragraph.split())
    if not sentence:
        sentence = snake_case_name.replace("_", " ").strip().capitalize() + "."
    derived = dict(getattr(cls, "_derived", {}))
    for attribute, default in (("name", snake_case_name), ("sentence", sentence)):
        current = getattr(cls, attribute)
        is_inherited_default = current == derived.get(attribute) and attribute not in vars(cls)
        if not current or is_inherited_default:
            setattr(cls, attribute, default)
            derived[attribute] = default
            cls._derived = derived  # type: ignore[attr-defined]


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
"""The properties that depend on no particular algorithm, and so can be checked for any program."""

ChosenProperty = tuple[PropertyFactory, tuple[int, ...]]
"""A factory and its arguments: `(N,)` for ``--check name=N``, and otherwise `()`."""


def choose_property(
    text: str, known: Mapping[str, PropertyFactory], unknown: Callable[[str], str]
) -> ChosenProperty:
    """Resolve one argument of ``--check``, such as ``fairness=3``. Raises `UsageError`.

    `unknown` returns the error message for a name that is not in `known`. A file, as in
    ``safety.py:one_leader``, is not executed until the property is created.

    Return the factory, and the arguments for it: the number after the ``=``, if there is one.
    """
    name, equals_sign, argument = text.partition("=")
    if name not in known:
        from emulators.execution.properties.property_files import parse_reference

        reference = parse_reference(text)
        if reference is None:
            raise UsageError(unknown(name))
        return _factory_from_file(reference, text), ()
    factory = known[name]
    if not equals_sign:
        if factory.needed:
            raise UsageError(f"--check {name} needs a number, as in --check {name}=18")
        return factory, ()
    if factory.kind is Linearizable:
        return _linearizable_factory(argument), ()
    if not factory.numbered:
        raise UsageError(f"--check {text}: {name} takes no number")
    if not argument.isdecimal():
        raise UsageError(
            f"--check {text}: the = must be followed by a whole number, as in {name}=10"
        )
    return factory, (int(argument),)


def _linearizable_factory(argument: str) -> PropertyFactory:
    """Return the factory for ``linearizable=ARGUMENT``, such as ``queue`` or ``spec.py:Name``."""
    from emulators.execution.properties.property_files import parse_reference

    if argument in SPECIFICATIONS:
        return configured(Linearizable, argument)
    reference = parse_reference(argument)
    if reference is None:
        names = ", ".join(SPECIFICATIONS)
        raise UsageError(f"--check linearizable={argument}: choose from {names}, or FILE.py:NAME")

    def load_property(constants: ChainMap[str, Any]) -> Property:
        specification = reference.load(constants.maps)
        if not is_specification(specification):
            problem = f"{reference.name} does not extend SequentialSpecification"
            raise PropertyMistake(str(reference.path), UNKNOWN_LINE, problem)
        return Linearizable(specification)

    return PropertyFactory(Linearizable, load_property)


def _factory_from_file(reference: PropertyReference, name: str) -> PropertyFactory:
    """Return a factory that loads a property from a file, and names it as the user typed it."""

    def load_property(constants: ChainMap[str, Any]) -> Property:
        checker = _load_from_file(reference, constants)
        _require_handlers(checker, reference)
        checker.name = name
        checker.sealed = is_user_defined(checker)
        return checker

    # The real class is unknown until the file is executed, so a placeholder carries the name.
    placeholder = type(reference.name, (Property,), {"name": name})
    return PropertyFactory(placeholder, load_property)


def _load_from_file(reference: PropertyReference, constants: ChainMap[str, Any]) -> Property:
    """Execute a file, and return the property that it defines as an object, class or function."""
    definition = reference.load(constants.maps)
    if isinstance(definition, Property):
        if not definition.sentence:
            _fill_in_name_and_sentence(type(definition))
            definition.sentence = type(definition).sentence
        return definition
    if not _can_be_property(definition):
        problem = f"{reference.name} is {_NOT_A_PROPERTY}"
        raise PropertyMistake(str(reference.path), UNKNOWN_LINE, problem)
    with interrupt_endless_loop():
        return _instantiate(factory_of(definition), constants)


def _require_handlers(checker: Property, reference: PropertyReference) -> None:
    """Raise `PropertyMistake` for a property that would always hold, since it is never called."""
    reject_misspelled_handlers(checker)
    if not any(_defines_method(checker, name) for name in (*_HANDLER_NAMES, "end")):
        problem = f"{reference.name} checks nothing: give it on_change, on_quiet, on_send or end"
        raise PropertyMistake(str(reference.path), UNKNOWN_LINE, problem)


def reject_misspelled_handlers(checker: Property) -> None:
    """Raise `PropertyMistake` for an unused method that is named almost like a handler."""
    # A `SharingProperty` names its handlers itself.
    if is_user_defined(checker) and not isinstance(checker, SharingProperty):
        cls: type = type(checker)
        _check_handler_names(cls)


@lru_cache(maxsize=256)  # Each run has new properties.
def _check_handler_names(cls: type) -> None:
    for name in dir(cls):
        if not name.startswith("on_") or name in _HANDLER_NAMES:
            continue
        from emulators.engine.inspection.check_code import find_reachable_names

        suggestion = closest_match(name, _HANDLER_NAMES, _MIN_TYPO_SIMILARITY)
        if suggestion and find_reachable_names(cls).isdisjoint({name, "getattr"}):
            problem = f"{name} is never called: did you mean {suggestion}?"
            raise mistake_at_definition(problem, getattr(cls, name))


def _defines_method(checker: Property, name: str) -> bool:
    """Return whether a property has a method of that name, other than the one of `Property`."""
    if hasattr(Property, name):
        return getattr(type(checker), name) is not getattr(Property, name)
    return hasattr(checker, name)


def _instantiate(factory: PropertyFactory, constants: Constants, *arguments: int) -> Property:
    """Call a factory. An exception in user-defined code is raised as a `PropertyMistake`."""
    with errors_as_mistakes(factory.kind.__init__, factory.make, factory.kind):
        checker = factory.make(constants, *arguments)
    reject_misspelled_handlers(checker)
    return checker


def make_properties(
    chosen: Iterable[ChosenProperty], modules: Iterable[ModuleType] = ()
) -> list[Property]:
    """Create the chosen properties for one run. Raises `PropertyMistake`."""
    constants = ChainMap(*(vars(module) for module in modules))
    return [_instantiate(factory, constants, *arguments) for factory, arguments in chosen]


def exempt_byzantine(properties: Iterable[Property], faulty: Iterable[int]) -> None:
    """Add the Byzantine devices `faulty` to the `faulty` set of each property that has one."""
    for checker in properties:
        exempt_devices = getattr(checker, "faulty", None)
        if isinstance(exempt_devices, set):
            exempt_devices |= set(faulty)  # This changes the property's own set.

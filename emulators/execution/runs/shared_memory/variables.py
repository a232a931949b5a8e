"""The variables of a program that outlive a function call and belong to no device.

These are globals, class variables, attributes of functions, default arguments and closures, as well
as attributes that the program puts on a class or module that it has imported. Each has a name that
is the same in every run, such as ``Largest.numbers``.
"""

from __future__ import annotations

import dis
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from functools import lru_cache
from types import CellType, CodeType, FunctionType, ModuleType
from typing import Any

from emulators.engine.inspection.frames import walk_code
from emulators.engine.stand_ins.loader import LateImport, Loader
from emulators.support.base.source_locations import file_of_globals, is_per_run_file

MISSING = object()
"""The value of a variable that does not exist yet."""


@dataclass(eq=False)
class ProgramVariable:
    """A variable that can be read and replaced. `file` is the program file that uses it."""

    name: str
    file: str

    @property
    def short_name(self) -> str:
        """The name without its class, function or module."""
        return self.name.rpartition(".")[2]

    def get(self) -> Any:
        """Return the value, or `MISSING`."""
        raise NotImplementedError

    def set(self, value: Any) -> None:
        """Replace the value; `MISSING` deletes the variable."""
        raise NotImplementedError


@dataclass(eq=False)
class AttributeVariable(ProgramVariable):
    """An attribute of a module, a class or a function."""

    holder: Any
    attribute: str

    def get(self) -> Any:
        """Return the holder's own value, and not an inherited one."""
        return vars(self.holder).get(self.attribute, MISSING)

    def set(self, value: Any) -> None:
        """Set or delete the attribute."""
        if value is not MISSING:
            setattr(self.holder, self.attribute, value)
        elif self.attribute in vars(self.holder):
            delattr(self.holder, self.attribute)


@dataclass(eq=False)
class DefaultArgument(ProgramVariable):
    """The default of a parameter. `key` is its position, or its name if it is keyword-only."""

    function: Any
    key: int | str

    def get(self) -> Any:
        """Return the default."""
        if isinstance(self.key, str):
            return self.function.__kwdefaults__[self.key]
        return self.function.__defaults__[self.key]

    def set(self, value: Any) -> None:
        """Replace the default."""
        if isinstance(self.key, str):
            self.function.__kwdefaults__[self.key] = value
            return
        defaults = list(self.function.__defaults__)
        defaults[self.key] = value
        self.function.__defaults__ = tuple(defaults)


@dataclass(eq=False)
class ClosureVariable(ProgramVariable):
    """A variable of an enclosing function that has already returned."""

    cell: CellType

    def get(self) -> Any:
        """Return the contents of the cell."""
        try:
            return self.cell.cell_contents
        except ValueError:
            return MISSING

    def set(self, value: Any) -> None:
        """Fill or empty the cell."""
        if value is not MISSING:
            self.cell.cell_contents = value
            return
        with suppress(ValueError):
            del self.cell.cell_contents


@dataclass
class _Holder:
    """A module, class or function, with the names of the attributes that it had at first."""

    prefix: str
    """What precedes an attribute in the name of its variable, such as ``"Largest."``."""
    file: str
    value: Any
    is_imported: bool
    first_attributes: frozenset[str]

    def variable(self, attribute: str) -> AttributeVariable:
        """Return the variable for an attribute of this holder, which need not exist yet."""
        return AttributeVariable(self.prefix + attribute, self.file, self.value, attribute)


class ProgramVariables:
    """All variables of a program that has been loaded, in all of its files.

    `existing` are those that its files had once they were executed. `assigned_names` are the names
    to which its code assigns as globals or attributes.
    """

    def __init__(self, loader: Loader) -> None:
        self.existing: list[ProgramVariable] = []
        self.assigned_names: set[str] = set()
        self.module_names: set[str] = set()
        self._loader = loader
        self._files: set[str | None] = set()
        self._per_run_files: dict[str, str] = {}
        self._holders: list[_Holder] = []
        self._seen: set[int] = set()
        # The prefix, file and value of each imported class or module, as `_add_holder` finds them.
        self._imported: list[tuple[str, str, Any]] = []
        # The exercise file comes first, and its variables need no prefix.
        exercise, *others = loader.modules()
        prefixes = {module: f"{module.__name__.rpartition('.')[2]}." for module in others}
        self._add_modules({exercise: "", **prefixes})

    def add_late_import(self, late_import: LateImport) -> None:
        """Add the variables that a function's import has brought into reach.

        Their names begin with the module's full name, by which it can be found before it is loaded.
        """

        def name_of(module: ModuleType) -> str:
            return module.__name__.removeprefix("exercises.")

        new_modules = [module for module in self._loader.modules() if id(module) not in self._seen]
        self._add_modules({module: f"{name_of(module)}." for module in new_modules})

        module = self._loader.late_modules[late_import]
        self._add_variables_of(name_of(module), late_import.importer, module)
        for name in late_import.names:
            value = vars(module).get(name)
            self._add_variables_of(f"{name_of(module)}.{name}", late_import.importer, value)
        self._add_imported_holders()

    def created(self) -> Iterator[ProgramVariable]:
        """Yield the variables that the program has created since it was loaded."""
        for holder in self._holders:
            attributes = vars(holder.value)
            if len(attributes) == len(holder.first_attributes):  # a quick test for "nothing new"
                continue
            for name in sorted(attributes.keys() - holder.first_attributes):
                # An imported module or class may also have gained attributes by itself.
                is_created_by_program = not holder.is_imported or name in self.assigned_names
                if is_created_by_program and _is_variable(name, attributes[name]):
                    yield holder.variable(name)

    def find(self, name: str) -> list[ProgramVariable]:
        """Return the variables with this name, even if the program has yet to create them.

        There are several if modules in different packages have the same name, and none if the name
        refers to a class, function or module that the program does not have.
        """
        if variables := [variable for variable in self.existing if variable.name == name]:
            return variables
        attribute = name.rpartition(".")[2]
        holders = [holder for holder in self._holders if holder.prefix + attribute == name]
        return [holder.variable(attribute) for holder in holders]

    def _add_modules(self, prefixes: dict[ModuleType, str]) -> None:
        """Add files of the program, each with the prefix for the names of its variables."""
        for module in prefixes:
            self._seen.add(id(module))
            self.module_names.add(module.__name__)
            self._files.add(file_of_globals(vars(module)))
            if module.__file__ and is_per_run_file(module.__file__):
                self._per_run_files[module.__name__] = module.__file__
            self.assigned_names |= _names_assigned_in_file(self._loader.code_of(module))
        for module, prefix in prefixes.items():
            self._add_holder(prefix, file_of_globals(vars(module)), module)
        self._add_imported_holders()

    def _add_holder(self, prefix: str, file: str, value: Any) -> None:
        """Add the variables of a module, class or function of the program, and of its members."""
        attributes = frozenset(vars(value))
        holder = _Holder(prefix, file, value, is_imported=False, first_attributes=attributes)
        self._holders.append(holder)
        for name, member in list(vars(value).items()):
            if _is_variable(name, member):
                self.existing.append(holder.variable(name))
            self._add_variables_of(prefix + name, file, member)

    def _add_imported_holders(self) -> None:
        """Add the classes and modules in `_imported`, once the `assigned_names` are complete.

        Only attributes that the program assigns to count.
        """
        for prefix, file, value in self._imported:
            attributes = frozenset(vars(value))
            holder = _Holder(prefix, file, value, is_imported=True, first_attributes=attributes)
            self._holders.append(holder)
            for name in sorted(self.assigned_names & holder.first_attributes):
                if _is_variable(name, vars(value)[name]):
                    self.existing.append(holder.variable(name))
        self._imported.clear()

    def _add_variables_of(self, name: str, file: str, value: Any) -> None:
        """Add the variables of a value that is a class, a module or a function.

        Each value is visited once, and enums are skipped. An imported class or module is only
        queued in `_imported`, to be added after all files of the program.
        """
        if isinstance(value, (staticmethod, classmethod)):
            value = value.__func__
        elif isinstance(value, property):
            value = value.fget
        if not isinstance(value, (type, ModuleType, FunctionType)) or id(value) in self._seen:
            return
        self._seen.add(id(value))
        if isinstance(value, FunctionType):
            self._add_function(name, file, value)
        elif isinstance(value, ModuleType) or value.__module__ not in self.module_names:
            self._imported.append((f"{name}.", file, value))
        elif not issubclass(value, Enum):
            # A provided class belongs to its lecture's module, no matter which file imports it.
            defining_file = self._per_run_files.get(value.__module__, file)
            self._add_holder(f"{name}.", defining_file, value)

    def _add_function(self, name: str, file: str, function: FunctionType) -> None:
        """Add the attributes, default arguments and closure variables of a program's function."""
        file_of_code = function.__code__.co_filename
        if file_of_code not in self._files:
            # A library's decorator may hide a function of the program.
            self._add_variables_of(name, file, vars(function).get("__wrapped__"))
            return
        self._add_holder(f"{name}.", file_of_code, function)
        for variable in _defaults_and_closure(name, function):
            if _is_variable(variable.short_name, variable.get()):
                self.existing.append(variable)
            self._add_variables_of(variable.name, file_of_code, variable.get())


def _defaults_and_closure(name: str, function: FunctionType) -> list[ProgramVariable]:
    """Return a variable for each default argument and each closure cell of the function `name`."""
    code = function.__code__
    file = code.co_filename
    variables: list[ProgramVariable] = []
    # Positional defaults belong to the last positional parameters.
    first_with_default = code.co_argcount - len(function.__defaults__ or ())
    for position, parameter in enumerate(code.co_varnames[first_with_default : code.co_argcount]):
        variables.append(DefaultArgument(f"{name}.{parameter}", file, function, position))
    keywords = function.__kwdefaults__ or {}
    variables += [DefaultArgument(f"{name}.{key}", file, function, key) for key in keywords]
    for free_name, cell in zip(code.co_freevars, function.__closure__ or (), strict=True):
        variables.append(ClosureVariable(f"{name}.{free_name}", file, cell))
    return variables


_CODE_TYPES = (type, ModuleType, FunctionType, staticmethod, classmethod, property)


def _is_variable(name: str, value: object) -> bool:
    """Return whether an attribute holds data, rather than code or something of Python's own."""
    is_dunder = name.startswith("__") and name.endswith("__")
    return not is_dunder and not isinstance(value, _CODE_TYPES)


@lru_cache(maxsize=16)
def _names_assigned_in_file(code: CodeType) -> set[str]:
    """Like `_names_assigned_in`, but cached, because every run of a program has the same code."""
    return _names_assigned_in(code)


def _names_assigned_in(code: CodeType) -> set[str]:
    """Return the non-local names to which some code, or a function in it, assigns."""
    return {
        instruction.argval
        for nested_code in walk_code(code)
        for instruction in dis.get_instructions(nested_code)
        if instruction.opname in ("STORE_GLOBAL", "STORE_ATTR", "STORE_DEREF")
    }

"""Prints the modules of a release and the names that it offers, as JSON.

A release offers what its manual documents, and what its manual, templates, lectures, suites and
scaffold import. `record_release` runs this file in the folder of the release, with that folder on
the import path, so it must not import anything from today's tests.
"""

from __future__ import annotations

import ast
import inspect
import json
import re
from collections import defaultdict
from collections.abc import Iterator
from importlib import import_module
from operator import attrgetter
from pathlib import Path

from docs.tools.api_contents import RELATED
from docs.tools.api_pages import render_pages

PACKAGES = ("emulators", "lectures")
MODELS = (
    "README.md",
    "docs/**/*.md",
    "docs/examples/**/*.py",
    "exercises/*.py",
    "emulators/course/example/*.in",
)
"""The files that users start from. They may call any public method of a class that these import."""
OTHER_PROGRAMS = ("*.py", "lectures/**/*.py", "tests/lectures/**/*.py")
LIBRARY = "emulators.monitor"
"""The manual calls this module public as a whole, although it is not in the API reference."""

# Pages and the scaffold are not valid Python as a whole, so imports are found in the text.
_IMPORT = re.compile(r"from ((?:emulators|lectures)[\w.]*) import (\([^)]*\)|[\w, ]+)")
_IMPORTED_NAME = re.compile(r"(\w+)(?: as (\w+))?")
_HEADING = re.compile(r"^###? `([\w.]+)`$", re.MULTILINE)
_SIGNATURE = re.compile(r"```python signature\n(?:class .*\n)?[\w.]+(\([^`]*?\))(?: -> .*)?\n```")
_MEMBER = re.compile(r"^- \*\*`(\w+)(\([^`]*\))?`\*\*", re.MULTILINE)
_KEYWORDS_LEAD_IN = re.compile(r"^The keywords.*?\),? are", re.MULTILINE)
_KEYWORD = re.compile(r"`(\w+)`")
_LISTED_KEYWORD = re.compile(r"^- `(\w+)`: ", re.MULTILINE)

Names = dict[str, dict[str, str]]
"""The parameters of each name, by module. They are empty for a name that is not called."""


def modules_of(release: Path) -> list[str]:
    """Return the names of all modules of the framework and of the lectures."""
    files = (file for package in PACKAGES for file in (release / package).rglob("*.py"))
    paths = (file.relative_to(release).with_suffix("") for file in files)
    return sorted(".".join(path.parts).removesuffix(".__init__") for path in paths)


def offered_by(release: Path) -> Names:
    """Return the names that a release offers. A member is listed as ``Class.member``."""
    offered: Names = defaultdict(dict)
    for module, name, parameters in _documented():
        offered[module][name] = parameters
    # The reference decides what is public in these, whichever module they are imported from.
    in_reference = {
        definition: parameters
        for module, names in offered.items()
        for name, parameters in names.items()
        if (definition := _definition(module, name))
    }
    for module, name, is_in_model in _imported(release):
        definition = _definition(module, name)
        if definition in in_reference:
            offered[module][name] = in_reference[definition]
            continue
        offered[module].setdefault(name, _parameters_of(definition))
        if is_in_model and inspect.isclass(definition):
            for method, function in _public_methods(definition):
                offered[module][f"{name}.{method}"] = _parameters_of(function)
    return offered


def _imported(release: Path) -> Iterator[tuple[str, str, bool]]:
    """Yield each module and name that a release imports, and whether one of `MODELS` does."""
    for pattern in (*MODELS, *OTHER_PROGRAMS):
        for file in sorted(release.glob(pattern)):
            lecture = file.relative_to(release).parts[:2]
            for module, name in imports_in(file.read_text("utf-8")):
                # The files of one lecture import each other, which offers nothing to anybody else.
                if tuple(module.split(".")[:2]) != lecture:
                    yield module, name, pattern in MODELS
    for name, value in vars(import_module(LIBRARY)).items():
        if callable(value) and not name.startswith("_"):
            yield LIBRARY, name, True


def imports_in(text: str) -> Iterator[tuple[str, str]]:
    """Yield each module and name that a text imports, or uses from a module that it imports."""
    for module, names in _IMPORT.findall(text):
        for name, alias in _IMPORTED_NAME.findall(re.sub(r"#.*", "", names)):
            yield module, name
            value = _find(module, name)
            if inspect.ismodule(value) and not module.startswith("emulators.api"):
                for used in re.findall(rf"(?<![\w.]){alias or name}\.(\w+)", text):
                    if hasattr(value, used):
                        yield value.__name__, used


def entries_in(page: str) -> Iterator[tuple[str, str]]:
    """Yield each name and member on a page of the API reference, with its parameters."""
    _, *parts = _HEADING.split(page)
    for name, section in zip(parts[::2], parts[1::2], strict=True):
        signature = _SIGNATURE.search(section)
        parameters = _simplify(signature[1]) if signature else ""
        if lead_in := _KEYWORDS_LEAD_IN.search(section):
            with_flags, _, others = section[lead_in.end() :].partition("\n\n")
            keywords = _KEYWORD.findall(with_flags) + _LISTED_KEYWORD.findall(others)
            parameters = _with_keywords(parameters, keywords)
        yield name, parameters
        for member, member_parameters in _MEMBER.findall(section):
            yield f"{name}.{member}", _simplify(member_parameters) if member_parameters else ""


def _with_keywords(parameters: str, keywords: list[str]) -> str:
    """Spell out the ``**options`` of a command function, which the reference lists in its text."""
    named = re.findall(r"\w+", parameters)
    spelled_out = [f"{keyword}=..." for keyword in keywords if keyword not in named]
    if "*," not in parameters:
        spelled_out.insert(0, "*")
    return re.sub(r"\*\*\w+", ", ".join(spelled_out), parameters)


def _documented() -> Iterator[tuple[str, str, str]]:
    """Yield the module, the name and the parameters of everything in the API reference.

    The committed pages leave out most members, so this reads the full pages of the HTML manual.
    """
    for file, text in sorted(render_pages(full=True).items()):
        page = Path(file)
        # A related type is documented on a page whose entry module does not export it.
        paths = (path.rpartition(".") for path in RELATED[page.stem].split())
        homes = {name: f"emulators.{module}" for module, _, name in paths}
        for name, parameters in entries_in(text):
            owner = name.partition(".")[0]
            yield homes.get(owner, f"emulators.api.{page.stem}"), name, parameters


def _find(module: str, name: str) -> object:
    """Return what ``from module import name`` gives, or a member of it."""
    return attrgetter(name)(__import__(module, fromlist=[name.partition(".")[0]]))


def _definition(module: str, name: str) -> object:
    """Return the class or function with a name, or None if the name stands for something else."""
    try:
        value = _find(module, name)
    except AttributeError:  # a field that only instances have
        return None
    return value if inspect.isclass(value) or inspect.isfunction(value) else None


def _public_methods(cls: type) -> Iterator[tuple[str, object]]:
    for name, value in vars(cls).items():
        if not name.startswith("_") and (inspect.isfunction(value) or isinstance(value, property)):
            yield name, value


def _parameters_of(value: object) -> str:
    """Return the parameters of a function or a class, in the form of `_simplify`."""
    if not (inspect.isfunction(value) or inspect.isclass(value)):
        return ""
    try:
        signature = inspect.signature(value)
    except ValueError:  # the constructor is built in, like that of an exception
        return ""
    parameters = [
        parameter.replace(
            annotation=parameter.empty,
            default=parameter.empty if parameter.default is parameter.empty else None,
        )
        for parameter in signature.parameters.values()
    ]
    return _simplify(str(inspect.Signature(parameters)))


def _simplify(parameters: str) -> str:
    """Return a list of parameters without their types, and with ``...`` for each default."""
    arguments = ast.parse(f"def function{parameters}: pass").body[0].args
    for argument in ast.walk(arguments):
        if isinstance(argument, ast.arg):
            argument.annotation = None
    arguments.defaults = [ast.Constant(...) for _ in arguments.defaults]
    arguments.kw_defaults = [default and ast.Constant(...) for default in arguments.kw_defaults]
    return f"({ast.unparse(arguments)})"


if __name__ == "__main__":
    import_module("emulators.course.importing")  # it finds the modules of lectures
    print(json.dumps({"modules": modules_of(Path.cwd()), "offered": offered_by(Path.cwd())}))

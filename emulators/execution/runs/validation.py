"""Finds mistakes in a configuration before its exercise file is executed."""

from __future__ import annotations

import ast
from pathlib import Path

from emulators.engine.inspection.device_classes import find_algorithms
from emulators.engine.inspection.source import cached_syntax_tree, read_source
from emulators.engine.options.declaration import Option, options_of
from emulators.engine.options.run_options import REAL_PROCESSES, ConfigOptions
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig, exercise_file
from emulators.execution.runs.load_errors import (
    empty_file_error,
    unknown_algorithm_error,
    unparsable_file_error,
)
from emulators.execution.runs.schedule import SIMULATED_TYPES
from emulators.support.base import input_limits
from emulators.support.base.usage_error import UsageError, format_suggestion

_BLANK_BYTES = b"\0\r\n\t \xef\xbb\xbf"
"""Null bytes, white space, and the bytes of a UTF-8 byte order mark."""

_last_valid_file: tuple[Path, bytes, str] | None = None
"""The path, content and algorithm that passed last. A series of runs need not check them again."""


def validate_config(config: RunConfig) -> None:
    """Raise `UsageError` for a mistake in the options, the exercise file or the chosen checks."""
    global _last_valid_file
    path = exercise_file(config)
    validate_options(config)
    source = input_limits.read_bytes(path, "exercise file")
    # A series of runs uses the same file each time, and need not check it again.
    current_file = (path, source, config.algorithm)
    if current_file != _last_valid_file:
        if not source.strip(_BLANK_BYTES):
            raise empty_file_error(path)
        try:
            algorithms = find_algorithms(path)
        except SyntaxError as error:
            raise unparsable_file_error(path, error) from None
        if config.algorithm not in algorithms and not _may_define(path, config.algorithm):
            raise unknown_algorithm_error(config, algorithms)
        _last_valid_file = current_file
    config.chosen_properties(config.checks)  # raises for an unknown property


def _may_define(path: Path, name: str) -> bool:
    """Return whether a file might define a name. Only executing it can tell for certain."""
    for node in ast.walk(cached_syntax_tree(read_source(path))):
        if isinstance(node, (ast.ClassDef, ast.FunctionDef)) and node.name == name:
            return True
        if isinstance(node, ast.Name) and node.id == name:
            return True
        if isinstance(node, ast.ImportFrom):
            imported = {alias.name for alias in node.names}
            if name in imported or "*" in imported:
                return True
    return False


def validate_options(config: RunConfig) -> None:
    """Raise `UsageError` for a mistake in a configuration that does not depend on the exercise."""
    known_types = SIMULATED_TYPES + REAL_PROCESS_TYPES
    if config.type not in known_types:
        message = f"there is no network type {config.type!r}; choose from {', '.join(known_types)}"
        raise UsageError(message + format_suggestion(config.type, known_types))

    if config.devices < 2:
        raise UsageError(f"a network needs at least 2 devices, not {config.devices}")
    if config.devices > input_limits.MAX_DEVICES:
        raise UsageError(
            f"a network has at most {input_limits.MAX_DEVICES:,} devices, not {config.devices}"
        )
    input_limits.check_memory(config.devices)
    for option in options_of(ConfigOptions).values():
        _validate_option(config, option)
    if config.network is not None:
        config.network.validate(config.devices)


def _validate_option(config: RunConfig, option: Option) -> None:
    """Raise `UsageError` if an option does not suit the type of network, or fails its own check."""
    value = getattr(config, option.name)
    if option.is_default(value):
        return

    # `not_for` lists the unsuitable types. It has one entry for all that use real processes.
    network_type = REAL_PROCESSES if config.type in REAL_PROCESS_TYPES else config.type
    if network_type in option.not_for:
        if network_type == REAL_PROCESSES:
            required_network = "a simulated network"
        else:
            required_network = "another type of network"
        suitable_types = [name for name in ("sync", "async") if name not in option.not_for]
        arguments = " ".join(option.to_arguments(value))
        raise UsageError(
            f"{arguments} needs {required_network}: choose --type {' or '.join(suitable_types)}"
        )

    if option.check is not None:
        problem = option.check(value, config)
        if problem:
            raise UsageError(f"{option.flag}: {problem}")

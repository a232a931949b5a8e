"""The options of `run`.

The help text needs this module before any package is installed, so it must stay light on imports.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar

from emulators.commands.request import ProgramRequest
from emulators.engine.options import values
from emulators.engine.options.declaration import PathOption, option
from emulators.engine.options.values import BadValue
from emulators.support.base.usage_error import UsageError

if TYPE_CHECKING:
    from emulators.engine.simulation.faults.adversary import Adversary

# The titles of two sections of the help text.
OUTPUT_GROUP = "output"
MACHINES_GROUP = "several machines, with --type zeromq"

RECORD_FLAGS = "--record --save --out"
"""The spellings of the option that says where recordings are written."""


def declare_record_option(what: str = "the counterexample") -> Any:
    """Declare the dataclass field for ``--record``. `what` names the run in the help text."""
    help_text = f"save {what} as a recording for --replay"
    return option(
        None, help_text, values.output_path, "FILE", flags=RECORD_FLAGS, group=OUTPUT_GROUP
    )


def _require_instance(value: object) -> object:
    if isinstance(value, type):
        raise BadValue(f"{value.__name__} is a class: pass an instance, as in {value.__name__}()")
    return value


def _to_property(value: Any) -> object:
    """Convert a `Property`, a subclass of it, or a function of the devices to a `Property`."""
    from emulators.execution.properties.factories import factory_of
    from emulators.execution.properties.property import Property

    if isinstance(value, str):
        raise BadValue(f"pass a name as checks=[{value!r}]")
    if isinstance(value, Property):
        factory_of(type(value))  # called for its side effect, which gives the class a name
        return value
    return factory_of(value).make({})


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class RunRequest(ProgramRequest):
    """A request for one run. Its fields are the options of `run`.

    A subclass with different defaults acts as the `run` command under another name.
    """

    command = "run"
    is_quiet: ClassVar[bool] = False
    """Whether the terminal leaves out the messages by default, as with `--quiet`."""

    record: PathOption = declare_record_option("the run")
    replay: PathOption = option(None, "replay a recording", values.path, "FILE", group=OUTPUT_GROUP)
    log: PathOption = option(
        None,
        "write each device's log to a file in this folder",
        values.output_path,
        "DIR",
        group=OUTPUT_GROUP,
    )
    hosts: PathOption = option(
        None,
        "a TOML file with the address of each device",
        values.path,
        "FILE",
        group=MACHINES_GROUP,
    )
    index: int | None = option(
        None,
        "the index of the device that runs on this machine",
        values.whole_number,
        "I",
        group=MACHINES_GROUP,
    )
    observers: Sequence[object] = option(
        (), "objects that are notified of every event", _require_instance, flags=""
    )
    properties: Sequence[Any] = option(
        (),
        "property objects that check the run, instead of the properties that the algorithm "
        "promises",
        _to_property,
        flags="",
    )
    adversary: Adversary | None = option(
        None, "an object that reacts to events by injecting faults", _require_instance, flags=""
    )

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.replay or (self.hosts is None and self.index is None):
            return
        if self.hosts is None or self.index is None or self.type != "zeromq":
            raise UsageError(
                "--hosts FILE and --index I must be given together, with --type zeromq"
            )

"""The attributes of a device, as `Stepper.state` returns them."""

from __future__ import annotations

from typing import Any

from emulators.engine.inspection.attributes import variables_of
from emulators.execution.runs.recorded_values import recorded_text

_FRAMEWORK_ATTRIBUTES = ("_medium", "_id", "_number_of_devices", "_finished")


def device_fields(device: object) -> dict[str, Any]:
    """Return the attributes of a device by name, without those of the framework."""
    variables = variables_of(device)
    return {name: value for name, value in variables.items() if name not in _FRAMEWORK_ATTRIBUTES}


def format_attributes(device: object) -> dict[str, str]:
    """Return the attributes of a device as text, by name, without those of the framework.

    Scripts compare these texts, so they use the stable format of recordings.
    """
    fields = device_fields(device)
    return {name: recorded_text(value) for name, value in fields.items()}

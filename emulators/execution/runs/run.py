"""Collects the names that scripts and higher layers need to configure, run, step and replay."""

from emulators.execution.runs.config import EXERCISES, RunConfig, program_digest
from emulators.execution.runs.prepared_run import Result, Run, prepared
from emulators.execution.runs.program import load
from emulators.execution.runs.recording_header import build_header, config_of
from emulators.execution.runs.run_in_steps import in_steps, open_recording, save_recording
from emulators.execution.runs.schedule import SIMULATED_TYPES, emulator_class
from emulators.execution.runs.validation import validate_config

__all__ = [
    "EMULATORS",
    "EXERCISES",
    "Result",
    "Run",
    "RunConfig",
    "build_header",
    "config_of",
    "in_steps",
    "load",
    "open_recording",
    "prepared",
    "program_digest",
    "save_recording",
    "validate_config",
]

EMULATORS = {network_type: emulator_class(network_type) for network_type in SIMULATED_TYPES}
"""The emulator class for each simulated type of network."""

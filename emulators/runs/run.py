"""Collects the names that scripts and higher layers need to configure, run, step and replay."""

from emulators.runs.config import EXERCISES, RunConfig, program_digest
from emulators.runs.prepared_run import Result, Run, prepared
from emulators.runs.program import load
from emulators.runs.recording_header import build_header, config_of
from emulators.runs.run_in_steps import in_steps, open_recording, save_recording
from emulators.runs.schedule import SIMULATED_TYPES, emulator_class
from emulators.runs.validation import validate_config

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

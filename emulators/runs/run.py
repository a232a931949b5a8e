"""The entrance to runs, for scripts and the layers above: configure, run, step, replay."""

from emulators.runs.config import EXERCISES, RunConfig, program_digest
from emulators.runs.prepared_run import Result, Run, prepared
from emulators.runs.program import load
from emulators.runs.recording_header import build_header, config_of
from emulators.runs.schedule import SIMULATED_TYPES, emulator_class
from emulators.runs.stepping.run_in_steps import in_steps, open_recording, save_recording
from emulators.runs.validation import validate_config

__all__ = [
    "EMULATORS",
    "EXERCISES",
    "Result",
    "Run",
    "RunConfig",
    "validate_config",
    "config_of",
    "program_digest",
    "build_header",
    "in_steps",
    "load",
    "open_recording",
    "prepared",
    "save_recording",
]

EMULATORS = {kind: emulator_class(kind) for kind in SIMULATED_TYPES}

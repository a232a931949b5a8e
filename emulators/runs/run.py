"""The entrance to runs, for scripts and the layers above: configure, run, step, replay."""

from emulators.runs.config import EXERCISES, RunConfig, digest
from emulators.runs.prepared_run import Result, Run, prepared
from emulators.runs.program import check, load
from emulators.runs.recording_header import config_of, header_of
from emulators.runs.schedule import SIMULATED, emulator_of
from emulators.runs.stepping.run_in_steps import in_steps, open_recording, save_recording

__all__ = [
    "EMULATORS",
    "EXERCISES",
    "Result",
    "Run",
    "RunConfig",
    "check",
    "config_of",
    "digest",
    "header_of",
    "in_steps",
    "load",
    "open_recording",
    "prepared",
    "save_recording",
]

EMULATORS = {kind: emulator_of(kind) for kind in SIMULATED}

"""`SteppingEmulator`, for scripts: runs devices one step at a time."""

from emulators.engine.simulation.stepping_emulator import SteppingEmulator

__all__ = ["SteppingEmulator"]

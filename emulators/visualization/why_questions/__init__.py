"""Asking why: from what a person types or clicks to the answer of `emulators.explanation`."""

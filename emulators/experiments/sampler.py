"""Sample: what one run of an experiment has shown, as data that can be sent and stored."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import msgspec

from emulators.base.blame import raise_if_framework_fault
from emulators.course.used_files import FileUse
from emulators.experiments.measures import MeasureReader
from emulators.properties.guard import raise_first_mistake
from emulators.properties.property_verdict import VIOLATED
from emulators.properties.tally import TallyEntry
from emulators.runs.config import NO_CHECKS, RunConfig, exercise_file
from emulators.runs.prepared_run import Result, prepared
from emulators.runs.verdict import verdict_of
from emulators.stand_ins.loader import ProgramCode
from emulators.stand_ins.output_capture import capture_output


class Sample(msgspec.Struct, omit_defaults=True):
    """The measures of one run, and how it has ended.

    `failure` says why it has failed, and `limit` what has stopped it: rounds, time or messages.
    `has_load` tells that ``--load`` matters to it. If it does not know some of the measures, it
    `offers` the names that it knows. `flaws` says by measure which values could not be counted.
    `uses` are the files that its worker process has used, until the journal has them.
    """

    values: dict[str, float] = {}
    failure: str = ""
    limit: str = ""
    votes: list[TallyEntry] = []
    todos: list[str] = []
    has_load: bool = False
    unknown: list[str] = []
    offers: list[str] = []
    flaws: dict[str, str] = {}
    uses: list[FileUse] = []

    @property
    def problem(self) -> str:
        """Why the run has failed, or which property it violates first; empty if all is well."""
        violations = (vote for vote in self.votes if vote.outcome == VIOLATED)
        first = next((f"{vote.name} is violated: {vote.detail}" for vote in violations), "")
        return (self.failure or first).partition("\n")[0]


class Sampler:
    """Does runs in this process, and keeps the code of their files between them."""

    def __init__(self) -> None:
        self._programs: dict[tuple[Path, str], ProgramCode] = {}

    def sample(self, config: RunConfig, measures: Sequence[str]) -> Sample:
        """Do a run. Raises `UsageError`, and `KeyboardInterrupt` if it is interrupted."""
        gauge = MeasureReader(measures, config.declared_lecture.measures)
        asked = [name for name in config.checks if name != NO_CHECKS]
        wanted = len(config.chosen_properties(asked))
        judged = replace(config, checks=(*asked, *gauge.checks))
        program = self._programs.setdefault(
            (exercise_file(config), config.algorithm), ProgramCode()
        )
        with (
            capture_output(),
            prepared(judged, observers=gauge.observers, quiet=True, program=program) as run,
        ):
            result = run.go_in_series()
            raise_if_framework_fault(result.failures)
            raise_first_mistake(result.emulator.properties)
            return _sample_of(result, gauge, wanted)


def _sample_of(result: Result, gauge: MeasureReader, wanted: int) -> Sample:
    """Return the sample of a finished run, with the votes of its first `wanted` properties."""
    emulator, has_failed = result.emulator, result.ended == "failed"
    sample = Sample(gauge.read(result), todos=[*result.todos], unknown=gauge.unknown_measures)
    sample.flaws = gauge.warnings
    sample.offers = gauge.available_measures() if gauge.unknown_measures else []
    sample.limit = emulator.stopped_by if result.ended.startswith("limit") else ""
    sample.has_load = emulator.critical_section.has_drawn_work
    if has_failed or wanted:
        verdict = verdict_of(result)
        sample.failure = verdict.headline if has_failed else ""
        guarded = zip(verdict.judgements, emulator.properties[:wanted], strict=False)
        sample.votes = [
            TallyEntry.from_verdict(said, guard.error is not None) for said, guard in guarded
        ]
    return sample

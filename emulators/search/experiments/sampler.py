"""Performs one run of an experiment, and reduces it to a sample that can be sent and stored."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path

import msgspec

from emulators.engine.stand_ins.loader import ProgramCode
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.used_files import FileUse
from emulators.execution.properties.guard import raise_first_mistake
from emulators.execution.properties.tally import TallyEntry
from emulators.execution.runs.config import DEFAULT_CHECKS, NO_CHECKS, RunConfig, exercise_file
from emulators.execution.runs.prepared_run import Result, prepared
from emulators.execution.runs.verdict import judgements_of, unfinished_parts, verdict_of
from emulators.search.experiments.measures import MeasureReader
from emulators.support.base.blame import raise_if_framework_fault
from emulators.support.base.outcomes import BAD, UNDECIDED, VIOLATED, describe_violated


class Sample(msgspec.Struct, omit_defaults=True):
    """The measures of one run, and how it ended. The field names are keys in the journal.

    - `values`: The value of each measure that the run has.
    - `failure`: Why the run failed, if it did, unless that is only a violation in `votes`.
    - `violated`: The names of the promises that the run has violated, other than those in `votes`.
    - `undecided`: For each such promise whose outcome is *cannot tell*, and likewise for
      ``deadlock``, the reason.
    - `missed_faults`: The requested faults that never happened.
    - `limit`: The limit that stopped the run, if any: "rounds", "time" or "messages".
    - `votes`: The verdict of each property that the user asked to check.
    - `todos`: The parts of the exercise that are not implemented yet.
    - `has_load`: Whether ``--load`` matters to the run.
    - `unknown`: The requested measures that mean nothing for this run.
    - `offers`: The measures that the run does have. It is filled only if some are `unknown`.
    - `flaws`: Warnings about values that could not be counted, by measure.
    - `uses`: The files that the worker process has used. It is cleared once they are journaled.
    """

    values: dict[str, float] = {}
    failure: str = ""
    violated: list[str] = []
    undecided: dict[str, str] = {}
    missed_faults: list[str] = []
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
        """One line about the failure or the first violation, or an empty string if all is well."""
        if self.failure:
            return self.failure.partition("\n")[0]
        for vote in self.votes:
            if vote.outcome == VIOLATED:
                return f"{describe_violated(vote.name)}: {vote.detail}".partition("\n")[0]
        return ""


class Sampler:
    """Performs runs in this process, and caches the code of their programs between runs."""

    def __init__(self) -> None:
        self._programs: dict[tuple[Path, str], ProgramCode] = {}

    def sample(self, config: RunConfig, measures: Sequence[str]) -> Sample:
        """Perform a run and measure it. Raises `UsageError`, or `KeyboardInterrupt` on Ctrl-C."""
        reader = MeasureReader(measures, config.declared_lecture.measures)
        user_checks = [name for name in config.checks if name != NO_CHECKS]
        user_property_count = len(config.chosen_properties(user_checks))
        # The properties that only a measure needs come later, so their verdicts can be left out.
        full_config = replace(config, checks=(*user_checks, *reader.checks))
        program_key = (exercise_file(config), config.algorithm)
        program = self._programs.setdefault(program_key, ProgramCode())
        with (
            capture_output(),
            prepared(full_config, observers=reader.observers, quiet=True, program=program) as run,
        ):
            result = run.go_in_series()
            raise_if_framework_fault(result.failures)
            raise_first_mistake(result.emulator.properties)
            return _build_sample(result, reader, config.checks, user_property_count)


def _build_sample(
    result: Result, reader: MeasureReader, checks: Sequence[str], property_count: int
) -> Sample:
    """Build the sample of a finished run, whose point has these `checks`.

    It has `votes` only for the first `property_count` properties, which the user asked to check.
    """
    emulator = result.emulator
    values = reader.read(result)
    sample = Sample(
        values,
        todos=list(unfinished_parts(result)),
        unknown=reader.unknown_measures,
        flaws=reader.warnings,
        # Only the error message for an unknown measure needs the list of alternatives.
        offers=reader.available_measures() if reader.unknown_measures else [],
        limit=emulator.stopped_by if result.outcome == "limit" else "",
        has_load=emulator.critical_section.has_drawn_work,
    )
    judgements = judgements_of(result, sample.todos)
    # `zip` stops after these guards, which leaves out the promises and what only a measure needs.
    sample.votes = [
        TallyEntry.from_verdict(judgement, guard.error is not None)
        for judgement, guard in zip(judgements, emulator.properties[:property_count], strict=False)
    ]

    # Apart from its columns, the run is judged as a single run would be.
    promises = []
    if DEFAULT_CHECKS in checks:
        result = replace(result, config=replace(result.config, checks=(DEFAULT_CHECKS,)))
        columns = {vote.name for vote in sample.votes}
        promises = [
            judgement
            for judgement, guard in zip(
                judgements_of(result, sample.todos), emulator.properties, strict=True
            )
            if guard.budget is not None and judgement.name not in columns
        ]
    elif NO_CHECKS in checks:
        result = replace(result, config=replace(result.config, checks=(NO_CHECKS,)))
    verdict = verdict_of(result, promises)
    if verdict.tone == BAD:
        sample.failure = verdict.headline
        sample.violated = [judgement.name for judgement in promises if judgement.violation]
    sample.undecided = {
        judgement.name: judgement.detail for judgement in promises if judgement.outcome == UNDECIDED
    }
    if emulator.deadlock_doubt and all(vote.name != "deadlock" for vote in sample.votes):
        sample.undecided["deadlock"] = emulator.deadlock_doubt
    sample.missed_faults = [fault.text for fault in verdict.missed_faults]
    return sample

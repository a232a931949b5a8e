"""Collects the data of a run, from which all exports are rendered.

The data are a dictionary of JSON values, with the run's story for the player and its events as a
table for the other formats.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.inspection.read_only import beside_run
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import ProgramCode, ProgramRewriter
from emulators.engine.stand_ins.output_capture import listening_to_output
from emulators.execution.course.declaration import NO_LECTURE, Picture
from emulators.execution.properties.property_verdict import (
    PropertyVerdict,
    drop_unrelated_exemptions,
)
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import OWN_CLOCKS_LABEL, RunConfig
from emulators.execution.runs.run import Result
from emulators.execution.runs.verdict import RunVerdict, verdict_of
from emulators.support.base.device_names import capitalize_first
from emulators.support.base.outcomes import BAD, GOOD, VIOLATED
from emulators.support.base.source_locations import is_per_run_file
from emulators.views.export.event_table import build_event_table
from emulators.views.export.frozen_text import FrozenTexts
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.failure.findings import collect_findings
from emulators.views.visualization.narration.narrator import Narrator
from emulators.views.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.views.visualization.packing import pack_description
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.story import Story, build_narrated_story, illustrate_story

MAX_EVENTS = 200_000
"""Later events are left out."""
MAX_DETAILED_STEPS = 3_000
"""How many steps of a page show marks and states. Later ones have only sentences and messages."""
MAX_DETAILED_GAME_STEPS = 1_000
"""How many steps of a game show states, which take the most time to collect."""
MAX_GAME_STEPS_WITH_MARKS = 10_000
"""How many steps of a game show marks, which explain its score."""


class RunRecorder(Observer, ProgramRewriter):
    """An observer that collects what the page of a run shows.

    Add it to the observers of a run, call `watch` before the run begins, and call `build_story` or
    `build_data` with the result.

    The page leaves out the first `skipped` events, and has at most `most` events after those. With
    `explains`, its sentences also say why a device answers or does not. That needs `traces`.
    Without it, the program runs as it is, with no hooks.
    """

    def __init__(
        self, skipped: int = 0, most: int = MAX_EVENTS, explains: bool = False, traces: bool = True
    ) -> None:
        narrator = Narrator(explains=explains, traces=traces, skipped=skipped, most=most)
        narrator.shows_state = lambda number: len(narrator.steps) <= MAX_DETAILED_STEPS
        self._narrator = narrator
        self._has_beginning = skipped == 0
        self._is_playable = True
        self._traces = traces
        self._frozen_texts: FrozenTexts | None = None
        self._emulator: Simulation | None = None
        self._result: Result | None = None
        self.violation: Violation | None = None
        """The violation at which the most recently built story opens."""

    @property
    def rows(self) -> Sequence[EventRow]:
        """The events so far."""
        return self._narrator.rows

    # -- choosing what to collect

    def inspect_steps(self, steps: Collection[int]) -> None:
        """Record the devices' marks and states at these steps, even beyond the usual step limit."""
        if not steps:
            return
        # To show what a step has changed, its whole batch and the step before that are needed too.
        extra_steps: set[int] = set()
        for step in steps:
            extra_steps.update(range(step - MAX_BATCH_STEPS - 1, step + 1))
        is_usually_inspected = self._narrator.shows_state

        def is_inspected(number: int) -> bool:
            return number in extra_steps or is_usually_inspected(number)

        self._narrator.shows_state = is_inspected

    def leave_out_devices(self) -> None:
        """Collect only what a diagram or a table of events needs, which is much faster."""
        self._narrator.shows_state = lambda number: number == 0
        self._is_playable = False

    def keep_frozen_texts(self) -> None:
        """Give the table of events the wording of the text formats. No events may be skipped."""
        self._frozen_texts = FrozenTexts()

    def show_only(self, *paths: Path) -> None:
        """Leave out the code and the local variables of all but some files or folders.

        A lecture's per-run modules are shown too, since every student has them.
        """
        shown_paths = {path.resolve() for path in paths}

        @cache
        def is_shown(file: str) -> bool:
            path = Path(file)
            is_listed = path.resolve() in shown_paths or path.parent.resolve() in shown_paths
            return is_listed or is_per_run_file(file)

        self._narrator.inspector.is_shown = is_shown

    def hide_conditions(self) -> None:
        """Never quote a condition of the program as a reason. Only the lecture's words are used."""
        self._narrator.may_quote_code = False

    def hide_attribute_names(self) -> None:
        """Keep the names of the program's attributes out of the sentences."""
        self._narrator.names_attributes = False

    # -- observing the run

    def rewrite(self, original: ProgramCode | None) -> ProgramCode | None:
        """Return the program with the hooks of the tracer, unless nothing needs them."""
        if not self._is_playable or not self._traces:
            return original
        return self._narrator.rewrite(original)

    def watch(self, emulator: Simulation, picture: Picture | None = None) -> None:
        """Begin to observe a run before it starts. `picture` is how its lecture shows it."""
        if picture is None:
            picture = Picture()
        self._emulator = emulator
        narrator = self._narrator
        narrator.inspector.state_reader.hidden_attributes = picture.bookkeeping
        if picture.score and self._is_playable:
            narrator.shows_state = lambda number: len(narrator.steps) <= MAX_DETAILED_GAME_STEPS
            narrator.shows_marks = lambda number: len(narrator.steps) <= MAX_GAME_STEPS_WITH_MARKS
        narrator.watch(emulator, picture)
        emulator.before_close.append(narrator.scene.take_final_snapshots)

    def begin_with(self, actions: Callable[[], object]) -> None:
        """Perform the user's actions from before the first step, and show them at step 0."""
        if self._has_beginning:
            self._narrator.apply_initial_actions(actions)
        else:
            actions()

    def listen_to_output(self) -> AbstractContextManager[None]:
        """Return a context in which the recorder sees what the devices print.

        Enter it before the context that captures or suppresses the output.
        """
        return listening_to_output(self._narrator.on_output)

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the story."""
        self._narrator.on_event(event)
        if self._frozen_texts is None or self._narrator.omitted_event_count:
            return
        if self._emulator is None:
            self._frozen_texts.add(event)
        else:
            # Formatting calls code of the program, which must not affect the run.
            with beside_run(self._emulator.scheduler):
                self._frozen_texts.add(event)

    def end(self, result: Result) -> None:
        """Record the result of the run. The first call also inspects the devices one last time."""
        if self._result is None:
            self._narrator.end()
        self._result = result

    # -- results

    def build_story(
        self, result: Result, verdict: RunVerdict | None = None, about: str = ""
    ) -> Story:
        """Return the story of the finished run.

        `verdict` replaces the run's own verdict, and `about` the usual description of its setup.
        """
        narrator = self._narrator
        if verdict is None:
            verdict = verdict_of(result)
        self.end(result)
        if narrator.omitted_event_count:
            note = f"{narrator.omitted_event_count} later events are omitted"
            verdict = replace(verdict, notes=[*verdict.notes, note])
        findings = collect_findings(result, narrator, verdict)
        self.violation = findings.violation
        if not about:
            about = describe_run_setup(result.config, result.seed)
        return build_narrated_story(result.config.algorithm, about, narrator, findings)

    def build_partial_story(self, result: Result, is_idle: bool, about: str) -> Story:
        """Return the story of a live run so far, and stop tracing the run.

        Unless the run is idle, the latest steps are left out, because they would look different
        once the run has gone on.
        """
        narrator = self._narrator
        last_step = narrator.step_count if is_idle else narrator.last_settled_step
        narrator.describe_pending_steps()
        narrator.stop_tracing()
        findings = collect_findings(result, narrator)
        self.violation = findings.violation
        narrator.discard_steps_after(last_step)
        return build_narrated_story(result.config.algorithm, about, narrator, findings)

    def build_story_with_violation(self, wrong: Violation | None) -> Story:
        """Return the story of a run whose `end` has been recorded, with a different verdict.

        `wrong` is a violation that was found after the run. If it is None, the verdict stays.
        """
        assert self._result is not None
        if wrong is None:
            return self.build_story(self._result)
        verdict = _build_verdict_for_violation(wrong, verdict_of(self._result))
        return self.build_story(self._result, verdict)

    def build_data(
        self,
        result: Result,
        verdict: RunVerdict | None = None,
        about: str = "",
        *,
        with_code: bool = True,
    ) -> dict[str, Any]:
        """Return the data of the finished run. `with_code` includes lines of the program."""
        story = self.build_story(result, verdict, about)
        if not with_code:
            story = structs.replace(story, sources=())
        data = story_to_data(story, self._is_playable)
        if self._frozen_texts is not None:
            rows = self._frozen_texts.reword(story.rows)
            data |= build_event_table(rows, data["devices"])
        return data

    def build_data_with_violation(self, wrong: Violation | None) -> dict[str, Any]:
        """Return the data of the story that `build_story_with_violation` returns for `wrong`."""
        return story_to_data(self.build_story_with_violation(wrong), self._is_playable)


def _build_verdict_for_violation(violation: Violation, run_verdict: RunVerdict) -> RunVerdict:
    """Return a verdict that leads with a violation, and keeps the run's other properties."""
    if not violation.property:
        sentence = violation.sentence or "The run does what the test case expects."
        violation = replace(violation, property="expected", sentence=sentence)
    violated_property = PropertyVerdict(
        name=violation.property,
        sentence=violation.sentence,
        outcome=VIOLATED,
        detail=violation.reason,
        violation=violation,
    )
    other_properties = [
        judgement for judgement in run_verdict.judgements if judgement.name != violation.property
    ]
    first_line, _, _ = violation.reason.partition("\n")
    return RunVerdict(
        tone=BAD,
        headline=capitalize_first(first_line),
        notes=[violation.hint] if violation.hint else [],
        judgements=drop_unrelated_exemptions([violated_property, *other_properties]),
        outcome_text=run_verdict.outcome_text or "The run is over",
        is_from_report=True,
        completion=run_verdict.completion,
    )


def story_to_data(story: Story, is_playable: bool = True) -> dict[str, Any]:
    """Return the data of a run: its packed story, its table of events, and its verdict.

    The drawings that only the player needs are left out unless the story `is_playable`.
    """
    end = story.steps[-1]
    stored_story = illustrate_story(story) if is_playable else story
    properties = [
        {"name": light.name, "holds": light.holds, "text": light.text} for light in end.lights
    ]
    verdict = {
        "good": end.tone == GOOD,
        "tone": end.tone,
        "text": end.verdict or to_plain_text(end.sentence),
        "detail": end.detail,
    }
    return {
        "title": story.title,
        "about": story.about,
        "story": pack_description(stored_story),
        **build_event_table(story.rows, len(end.devices)),
        "properties": properties,
        "end": verdict,
    }


def describe_run_setup(config: RunConfig, seed: int) -> str:
    """Return the subtitle of a run's page: its lecture, number of devices, network and seed."""
    network = OWN_CLOCKS_LABEL if config.has_own_clocks else f"{config.type} network"
    setup = f"{config.devices} devices, {network}, seed {seed}"
    is_script = config.lecture == NO_LECTURE and not config.exercises.is_file()
    # The title of the page is the name of the algorithm, which must not be repeated.
    if is_script or config.declared_lecture.title == config.algorithm:
        return setup
    return f"{config.declared_lecture.title}, {setup}"

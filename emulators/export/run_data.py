"""Data of a run for its page and for the other formats: its story, and its events as a table."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from msgspec import structs

from emulators.base.outcomes import BAD, GOOD, VIOLATED
from emulators.base.source_locations import is_per_run_file
from emulators.course.declaration import NO_LECTURE, Picture
from emulators.events.model import Observer, RawEvent
from emulators.export.event_table import event_table
from emulators.export.frozen_text import FrozenTexts
from emulators.properties.property_verdict import PropertyVerdict
from emulators.properties.violation import Violation
from emulators.runs.config import OWN_CLOCKS_LABEL, RunConfig
from emulators.runs.run import Result
from emulators.runs.verdict import RunVerdict, verdict_of
from emulators.simulation.read_only import beside_run
from emulators.simulation.simulation import Simulation
from emulators.stand_ins.loader import ProgramCode, ProgramRewriter
from emulators.stand_ins.output_capture import listening_to_output
from emulators.visualization.description import EventRow
from emulators.visualization.failure.findings import findings_of
from emulators.visualization.narration.narrator import Narrator
from emulators.visualization.narration.receive_batch import MAX_BATCH_STEPS
from emulators.visualization.packing import pack_description
from emulators.visualization.story import Story, illustrated, story_of

MOST_EVENTS = 200_000
"""Later events are left out."""
MOST_SEEN = 3_000
"""Steps of a page that show marks and states; later ones have only sentences and messages."""
MOST_SEEN_OF_A_GAME, MOST_OF_A_GAME = 1_000, 10_000
"""Steps of a game that show states, which take most time; and marks, which explain its score."""


class RunRecorder(Observer, ProgramRewriter):
    """Observer that collects what the page of a run shows.

    It is one of the observers of a run; `watch` gets the emulator before the run begins, and `data`
    the result afterwards. The page begins after `skipped` events of the run, and has the next
    `most` of them. Only one that `explains` says why a device answers or does not.
    """

    def __init__(self, skipped: int = 0, most: int = MOST_EVENTS, explains: bool = False) -> None:
        narrator = self._narrator = Narrator(explains=explains, skipped=skipped, most=most)
        narrator.shows_state = lambda number: len(narrator.steps) <= MOST_SEEN
        self._result: Result | None = None
        self._has_beginning = skipped == 0
        self._is_playable = True
        self._frozen_texts: FrozenTexts | None = None
        self._emulator: Simulation | None = None
        self.violation: Violation | None = None
        """The failure at which the last story opens."""

    @property
    def rows(self) -> Sequence[EventRow]:
        """The events so far."""
        return self._narrator.rows

    def rewrite(self, original: ProgramCode | None) -> ProgramCode | None:
        """Return the program with the hooks of the tracer, unless the devices are left out."""
        return self._narrator.rewrite(original) if self._is_playable else original

    def watch(self, emulator: Simulation, picture: Picture | None = None) -> None:
        """Take note of the devices before they begin; `picture` is that of their lecture."""
        self._emulator = emulator
        narrator, picture = self._narrator, picture or Picture()
        narrator.inspector.state_reader.hidden_attributes = picture.bookkeeping
        if picture.score and self._is_playable:
            narrator.shows_state = lambda number: len(narrator.steps) <= MOST_SEEN_OF_A_GAME
            narrator.shows_marks = lambda number: len(narrator.steps) <= MOST_OF_A_GAME
        narrator.watch(emulator, picture)
        emulator.before_close.append(self._narrator.scene.keep_looks)

    def begin_with(self, actions: Callable[[], object]) -> None:
        """Carry out what a person has done before the first step, and show it at step 0."""
        if self._has_beginning:
            self._narrator.apply_initial_actions(actions)
        else:
            actions()

    def look_at(self, steps: Collection[int]) -> None:
        """Show marks and states at some steps and just before them, however long the run is."""
        usual = self._narrator.shows_state
        near = {step - before for step in steps for before in range(MAX_BATCH_STEPS + 2)}
        self._narrator.shows_state = lambda number: number in near or usual(number)

    def leave_out_devices(self) -> None:
        """Keep only what a diagram or a table of the events needs, which takes much less time."""
        self._narrator.shows_state, self._is_playable = (lambda number: number == 0), False

    def keep_frozen_texts(self) -> None:
        """Word the table in `data` for the text formats. No events may be `skipped`."""
        self._frozen_texts = FrozenTexts()

    def show_only(self, *paths: Path) -> None:
        """Leave out the code and the local variables of all but some files or folders.

        A lecture's per-run modules are shown too, since every student has them.
        """
        shown = {path.resolve() for path in paths}

        def is_shown(file: str) -> bool:
            is_listed = Path(file).resolve() in shown or Path(file).parent.resolve() in shown
            return is_listed or is_per_run_file(file)

        self._narrator.inspector.is_shown = cache(is_shown)

    def quote_no_conditions(self) -> None:
        """Give only the reasons for which the lecture has words."""
        self._narrator.may_quote_code = False

    def name_no_attributes(self) -> None:
        """Keep the names of the program's attributes out of the sentences."""
        self._narrator.names_attributes = False

    def on_event(self, event: RawEvent) -> None:
        """Add an event to the story."""
        self._narrator.on_event(event)
        if self._frozen_texts is None or self._narrator.omitted_event_count:
            return
        if self._emulator is None:
            self._frozen_texts.add(event)
            return
        with beside_run(self._emulator.scheduler):
            self._frozen_texts.add(event)

    def listening(self) -> AbstractContextManager[None]:
        """Context manager: note what the devices print to a capture that begins within it."""
        return listening_to_output(self._narrator.on_output)

    def end(self, result: Result) -> None:
        """Take a last look at the devices of the run, which is over."""
        if self._result is None:
            self._narrator.end()
        self._result = result

    def story(self, result: Result, verdict: RunVerdict | None = None, about: str = "") -> Story:
        """Return the story of the run, which is over; by default with its own verdict."""
        narrator, verdict = self._narrator, verdict or verdict_of(result)
        self.end(result)
        if narrator.omitted_event_count:
            note = f"{narrator.omitted_event_count} later events are omitted"
            verdict = replace(verdict, notes=[*verdict.notes, note])
        findings = findings_of(result, narrator, verdict)
        self.violation = findings.violation
        about = about or about_run(result.config, result.seed)
        return story_of(result.config.algorithm, about, narrator, findings)

    def story_so_far(self, result: Result, is_idle: bool, about: str) -> Story:
        """Return the story of a live run, without the last steps unless it `is_idle`.

        Those would be shown otherwise when the run has gone on. This ends the tracing of the run.
        """
        narrator = self._narrator
        last = narrator.step_count if is_idle else narrator.settled
        narrator.describe_pending_steps()
        narrator.stop_tracing()
        findings = findings_of(result, narrator)
        self.violation = findings.violation
        narrator.discard_steps_after(last)
        return story_of(result.config.algorithm, about, narrator, findings)

    def data(
        self,
        result: Result,
        verdict: RunVerdict | None = None,
        about: str = "",
        *,
        with_code: bool = True,
    ) -> dict[str, Any]:
        """Return the run as JSON values. They have lines of the program only `with_code`."""
        story = self.story(result, verdict, about)
        if not with_code:
            story = structs.replace(story, sources=())
        data = data_of(story, self._is_playable)
        if self._frozen_texts is not None:
            rows = self._frozen_texts.reword(story.rows)
            data |= event_table(rows, data["devices"])
        return data

    def data_with(self, wrong: Violation | None) -> dict[str, Any]:
        """Return the `story_with` a violation as JSON values."""
        return data_of(self.story_with(wrong), self._is_playable)

    def story_with(self, wrong: Violation | None) -> Story:
        """Return the story after the `end`, with a violation found afterwards as the verdict."""
        assert self._result is not None
        if wrong is None:
            return self.story(self._result)
        wrong = replace(wrong, property=wrong.property or "expected")
        judgement = PropertyVerdict(
            wrong.property, wrong.sentence, VIOLATED, wrong.reason, "", wrong
        )
        reason = wrong.reason.partition("\n")[0]
        notes = [wrong.hint] if wrong.hint else []
        own = verdict_of(self._result)
        others = [other for other in own.judgements if other.name != wrong.property]
        headline, ending = reason[:1].upper() + reason[1:], own.outcome_text or "The run is over"
        return self.story(
            self._result, RunVerdict(BAD, headline, notes, [judgement, *others], ending)
        )


def data_of(story: Story, is_playable: bool = True) -> dict[str, Any]:
    """Return a story as JSON values: packed for the player, and as a table with its verdict."""
    end = story.steps[-1]
    text = end.verdict or "".join(part.text for part in end.sentence)
    return {
        "title": story.title,
        "about": story.about,
        "story": pack_description(illustrated(story) if is_playable else story),
        **event_table(story.rows, len(end.devices)),
        "properties": [
            {"name": light.name, "holds": light.holds, "text": light.text} for light in end.lights
        ],
        "end": {"good": end.tone == GOOD, "tone": end.tone, "text": text, "detail": end.detail},
    }


def about_run(config: RunConfig, seed: int) -> str:
    """Return in a few words which run a page shows."""
    is_script = config.lecture == NO_LECTURE and not config.exercises.is_file()
    kind = OWN_CLOCKS_LABEL if config.has_own_clocks else f"{config.type} network"
    about = f"{config.devices} devices, {kind}, seed {seed}"
    # The name of the algorithm stands before these words, and must not be repeated.
    if is_script or config.declared_lecture.title == config.algorithm:
        return about
    return f"{config.declared_lecture.title}, {about}"

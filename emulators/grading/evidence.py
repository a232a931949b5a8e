"""Evidence for a failed case: the events that lead to it, and a recording to repeat it."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from pathlib import Path
from typing import Any

from emulators.check.describe_violations import SourceLocations, describe_event
from emulators.errors import UsageError, shown_path
from emulators.grading.coverage import in_words
from emulators.grading.graded_run import GradedRun, graded_run, identity
from emulators.grading.verdict import Evidence
from emulators.page.run_data import RunRecorder, shown
from emulators.runs.config import options_for
from emulators.runs.run import RunConfig
from emulators.start.file_locations import command
from emulators.trace.events import MESSAGE_KINDS, Event
from emulators.trace.recording import Recorded

LINES = 12
"""Events that are shown before the one that completes a failure, at most."""
MOST_PLAYED = 500
"""Events that the page of a failed case plays at most: those before it fails."""
_HIDDEN = frozenset({"todo", "round"})
_OF_CODE = frozenset({"send", "receive"})


def evidence(run: GradedRun, context: str, recording: Path | None) -> Evidence:
    """Return the evidence for a failed run: its last events, and a recording to replay.

    `context` says how many runs failed.
    """
    witness, wanted = SourceLocations(), recording is not None
    played = None
    if run.hangs:
        recording = None
    else:
        recording, played = _recorded(run, recording, witness)
    replay = replay_of(recording, run.config) if recording is not None else ""
    if run.hangs or (wanted and not replay):
        replay = _same_run(run.config)
    return Evidence(
        run=f"{described(run.config)}; {context}",
        lines=tuple(excerpt(run, witness)),
        recording=recording,
        replay=replay,
        window=f"{replay} --gui" if replay else "",
        played=played,
        exempt=in_words(run.exempted.items()),
    )


def _recorded(
    run: GradedRun, file: Path | None, witness: SourceLocations
) -> tuple[Path | None, dict[str, Any] | None]:
    """Repeat a run; return its recording, if that is complete, and the data of its page."""
    recorder = RunRecorder(max(0, run.length - MOST_PLAYED), min(run.length, MOST_PLAYED))
    try:
        if file is not None:
            file.parent.mkdir(parents=True, exist_ok=True)
        again = graded_run(run.config, record=file, observers=[witness], recorder=recorder)
        if file is not None:
            with contextlib.closing(Recorded(file)) as recorded:
                file = None if recorded.is_cut else file
    except (OSError, UsageError):  # the disk is full, or may not be written
        if file is None:
            raise
        return _recorded(run, None, witness)
    return file, _with_verdict(again.played, run, recorder)


def _with_verdict(
    played: dict[str, Any] | None, run: GradedRun, recorder: RunRecorder
) -> dict[str, Any] | None:
    """Let the page begin where the case fails, and end with the reason."""
    if played is not None and run.violations:
        wrong = run.violations[0]
        reason = shown(f"{wrong.reason[:1].upper()}{wrong.reason[1:]}")
        played["end"] = {"good": False, "text": reason, "detail": shown(wrong.hint)}
        name = wrong.property.replace("_", " ") or "expected"
        place = recorder.place(wrong.events)
        played["start"] = place if wrong.events else len(played["events"])
        played["properties"] = [{"name": name, "holds": False, "text": reason, "event": place}]
    return played


def described(config: RunConfig) -> str:
    """Return in words which run it is: type, devices and seed."""
    seed = f", seed {config.seed}" if config.attack is None else ""
    return f"{config.algorithm}, {config.type}, {config.devices} devices{seed}"


def replay_of(recording: Path, config: RunConfig) -> str:
    """Return the command line that replays a recording."""
    return command(
        "--replay", shown_path(str(recording)), *options_for(config.exercises), *_checks(config)
    )


def _same_run(config: RunConfig) -> str:
    """Return the command line that repeats a run, or an empty text if there is none."""
    plain = RunConfig(config.lecture, config.algorithm, config.type, config.devices, config.seed)
    if replace(config, exercises=plain.exercises, checks=(), stands_for="", template="") != plain:
        return ""
    what = ("lecture", "algorithm", "type", "devices", "seed")
    parts = [part for name in what for part in (f"--{name}", str(getattr(config, name)))]
    return command(*parts, *options_for(config.exercises), *_checks(config))


def _checks(config: RunConfig) -> list[str]:
    return ["--check", ",".join(config.checks)] if config.checks else []


# -- the trace in words


def excerpt(run: GradedRun, witness: SourceLocations) -> list[str]:
    """Return the events that lead to the failure as lines; ``>`` marks the ones that violate.

    A witness of the same run knows the lines of code behind them.
    """
    guilty = set(map(identity, run.violations[0].events)) if run.violations else set()
    events = [event for event in list(run.trace)[: run.length] if _matters(event, run)]
    shown = events[-LINES:]
    before = [event for event in events[:-LINES] if identity(event) in guilty][-LINES:]
    lines = [_line(event, guilty, witness, run.liars) for event in before]
    if len(events) > len(shown) + len(before):
        lines.append("  …")
    return lines + [_line(event, guilty, witness, run.liars) for event in shown]


def _matters(event: Event, run: GradedRun) -> bool:
    """Return whether an event may be shown; what fails in `print_result` only where that counts."""
    if event.kind == "fail" and event.subject.when.startswith("in print_result"):
        return run.prints_matter
    return event.kind not in _HIDDEN


def _line(event: Event, guilty: set[Any], witness: SourceLocations, liars: set[int]) -> str:
    mark = ">" if identity(event) in guilty else " "
    what = _what(event)
    place = witness.place(event)
    where = f"  (line {place.line})" if place and event.kind in _OF_CODE else ""
    author = event.subject[2] if event.kind in MESSAGE_KINDS else event.device
    liar = f"  [{'a liar' if author == event.device else 'from a liar'}]" if author in liars else ""
    return f"{mark} {witness.when(event):>9}  {what}{liar}{where}"


def _what(event: Event) -> str:
    if event.kind == "fail":
        return str(event.subject.headline)
    return describe_event(event)

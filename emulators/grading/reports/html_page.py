"""Report of a submission as one HTML page, which plays the run of each failed case."""

from __future__ import annotations

from collections.abc import Iterator
from html import escape
from pathlib import Path

from emulators.course.catalog import current_course
from emulators.grading.grader import Report
from emulators.grading.reports.text_and_json import about_template, not_judged, points_of, total
from emulators.grading.verdict import Evidence, Outcome, Verdict
from emulators.page.html_page import PLAYER, in_html

_STYLE = Path(__file__).with_name("page.css")
_OPEN = frozenset({Outcome.FAILED, Outcome.FRAMEWORK_ERROR, Outcome.SUITE_ERROR})


def text(report: Report) -> str:
    """Return a report as a page of HTML."""
    return "\n".join(_page(report)) + "\n"


def _page(report: Report) -> Iterator[str]:
    lecture = current_course()[report.submission.lecture]
    title = f"Lecture {lecture.number}: {lecture.title}"
    yield '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">'
    yield '<meta name="viewport" content="width=device-width, initial-scale=1">'
    name = report.submission.folder.name
    yield f"<title>{escape(name)}, {escape(title)}</title>"
    yield f"<style>\n{_STYLE.read_text(encoding='utf-8')}</style>\n</head>\n<body>\n<main>"
    yield f"<header>\n<h1>{escape(title)}</h1>\n<p>{escape(name)}</p>"
    yield _bar(report)
    counts = ", ".join(f"{report.counts[one]} {one}" for one in Outcome if report.counts[one])
    yield f"<p><strong>{escape(total(report))}</strong> · {escape(counts)}</p>"
    for words in filter(None, (about_template(report.template), not_judged(report))):
        yield f"<p>{escape(words)}</p>"
    yield "</header>"
    causes: set[str] = set()
    for verdict in report.verdicts:
        is_new = verdict.happened not in causes
        causes.add(verdict.happened)
        yield from _case(verdict, is_new or verdict.outcome in _OPEN)
    yield "</main>"
    if any(one.evidence and one.evidence.played for one in report.verdicts):
        player = in_html(PLAYER.read_text(encoding="utf-8"))
        yield f'<script type="application/json" id="player">{player}</script>'
        yield f"<script>{_PLAY}</script>"
    yield "</body>\n</html>"


_PLAY = """
const player = JSON.parse(document.getElementById("player").textContent);
for (const run of document.querySelectorAll(".run")) {
  const box = run.closest("details");
  const play = () => {
    if (!box.open || run.played) return;
    run.played = true;
    const frame = document.createElement("iframe");
    frame.title = "The run, step by step";
    frame.name = "alone";
    frame.setAttribute("sandbox", "allow-scripts");
    frame.srcdoc = player.replace(">DATA<", () => `>${run.textContent}<`);
    run.after(frame);
  };
  box.addEventListener("toggle", play);
  play();
}
"""
"""Shows the player, which the page has once, in each case that is open. Texts in it stay texts, and
it cannot reach the page around it."""


def _bar(report: Report) -> str:
    parts = "".join(
        f'<span class="state-part {_class(one)}" style="flex: {report.counts[one]}"></span>'
        for one in Outcome
        if report.counts[one]
    )
    return f'<div class="bar" aria-hidden="true">{parts}</div>'


def _class(outcome: Outcome) -> str:
    return str(outcome).replace(" ", "-")


def _case(verdict: Verdict, is_open: bool) -> Iterator[str]:
    is_told = verdict.outcome is Outcome.PASSED and verdict.looked_at
    looked_at = f"<small>{escape(verdict.looked_at)}</small>" if is_told else ""
    head = (
        f'<span class="state">{escape(str(verdict.outcome))}</span>'
        f'<span class="sentence">{escape(verdict.case.sentence)}{looked_at}</span>'
        f'<span class="points">{escape(points_of(verdict))}</span>'
    )
    state = f"case {_class(verdict.outcome)}"
    if verdict.outcome is Outcome.PASSED:
        yield f'<div class="{state}"><p>{head}</p></div>'
        return
    opened = " open" if is_open else ""
    yield f'<details class="{state}"{opened}><summary>{head}</summary>\n<div class="about">'
    yield from _about(verdict)
    if verdict.evidence is not None:
        yield from _evidence(verdict.evidence)
    if verdict.details:
        yield f"<pre>{escape(''.join(verdict.details))}</pre>"
    yield "</div>\n</details>"


def _about(verdict: Verdict) -> Iterator[str]:
    in_run = verdict.evidence.run if verdict.evidence else ""
    parts = {
        "expected": "" if verdict.expected == verdict.case.sentence else verdict.expected,
        "happened": verdict.happened,
        "look at": verdict.hint,
        "in": in_run,
        "exempt": verdict.evidence.exempt if verdict.evidence else "",
    }
    yield "<dl>"
    for name, words in parts.items():
        if words:
            yield f"<dt>{name}</dt><dd>{escape(words)}</dd>"
    yield "</dl>"


def _evidence(evidence: Evidence) -> Iterator[str]:
    if evidence.played is not None:
        yield f'<script type="application/json" class="run">{in_html(evidence.played)}</script>'
    if evidence.lines:
        yield "<pre>" + "\n".join(map(_event, evidence.lines)) + "</pre>"
    if evidence.replay:
        yield f"<dl><dt>again</dt><dd>{_command(evidence.replay)}</dd>"
        yield f"<dt>to watch</dt><dd>{_command(evidence.window)}</dd></dl>"


def _command(text: str) -> str:
    """Return a command line as HTML that breaks between words only."""
    return f"<code>{' '.join(f'<span>{escape(word)}</span>' for word in text.split())}</code>"


def _event(line: str) -> str:
    shown = escape(line)
    return f"<b>{shown}</b>" if line.startswith(">") else shown

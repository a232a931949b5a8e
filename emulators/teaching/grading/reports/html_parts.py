"""The pieces of HTML that `student_page` and `class_page` share.

Every text from a student, a suite or a download must pass through `escape_text`. Each function here
says whether it takes text, which it escapes, or finished HTML.
"""

from __future__ import annotations

import html
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from emulators.execution.course.catalog import current_course
from emulators.support.base.phrases import replace_unprintable
from emulators.teaching.grading.outcome import Evidence, Outcome
from emulators.views.explanation.answer import Why

_RUN_DATA_TAG = '<script type="application/json" class="run">'
"""Starts the line in which `render_run` stores a run. A page with such a line gets the player."""


def render_page(
    lecture: int, about: str, header: Iterable[str], body: Iterable[str], more_style: str = ""
) -> str:
    """Return a whole HTML document, with the player embedded if the body contains a run.

    `about` is a text that names the student or the class. `header` and `body` are lines of HTML.
    """
    title = escape_text(f"Lecture {lecture}: {current_course()[lecture].title}")
    subtitle = escape_text(about)
    style = Path(__file__).with_name("page.css").read_text(encoding="utf-8")
    lines = [
        '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width, initial-scale=1">',
        f"<title>{subtitle}, {title}</title>",
        f"<style>\n{style}{more_style}</style>\n</head>\n<body>\n<main>",
        f"<header>\n<h1>{title}</h1>\n<p>{subtitle}</p>",
        *header,
        "</header>",
        *body,
        "</main>",
    ]
    if any(line.startswith(_RUN_DATA_TAG) for line in lines):
        # This module is slow to import, and seldom needed.
        from emulators.views.export.html_page import encode_json_for_html, render_player

        player = encode_json_for_html(render_player())
        lines.append(f'<script type="application/json" id="player">{player}</script>')
        lines.append(f"<script>{_PLAYER_SCRIPT}</script>")
    lines.append("</body>\n</html>\n")
    return "\n".join(lines)


# -- small parts


def escape_text(text: str) -> str:
    """Convert untrusted text to HTML that only displays it."""
    return html.escape(replace_unprintable(text))


def get_css_class(outcome: Outcome) -> str:
    """Return the CSS class that gives an element the color of an outcome."""
    return str(outcome).replace(" ", "-")


def render_details_tag(css_class: str, is_open: bool) -> str:
    """Return the start tag of an element that the reader can fold and unfold."""
    open_attribute = " open" if is_open else ""
    return f'<details class="{css_class}"{open_attribute}>'


def render_bar(counts: Mapping[Outcome, int]) -> str:
    """Return a colored bar with a segment for each outcome, in proportion to its count."""
    segments = "".join(
        f'<span class="{get_css_class(outcome)}" style="flex: {count}"></span>'
        for outcome, count in counts.items()
        if count
    )
    return f'<div class="bar" aria-hidden="true">{segments}</div>'


def render_row(outcome: Outcome, sentence: str, small: str, figure: str) -> str:
    """Return the row of a case or a cause, given as plain texts.

    `small` is a note in small print below the sentence. `figure` stands on the right, and is
    usually the points.
    """
    note = f"<small>{escape_text(small)}</small>" if small else ""
    return (
        f'<span class="state">{outcome.label}</span>'
        f'<span class="sentence">{escape_text(sentence)}{note}</span>'
        f'<span class="points">{escape_text(figure)}</span>'
    )


def render_terms(parts: Mapping[str, str]) -> str:
    """Return a description list from terms and their HTML. Terms with no HTML are left out."""
    items = "".join(
        f"<dt>{term}</dt><dd>{description}</dd>"
        for term, description in parts.items()
        if description
    )
    return f"<dl>{items}</dl>" if items else ""


# -- the evidence of a failure


def render_chain(evidence: Evidence | None) -> Iterator[str]:
    """Yield the block of steps and source lines that lead to a failure, if there are any."""
    if evidence is not None and evidence.lines:
        chain = "\n".join(_render_chain_line(line) for line in evidence.lines)
        yield f"<pre>{chain}</pre>"


def _render_chain_line(line: str) -> str:
    is_marked = line.startswith((" > ", ">"))  # earlier releases stored it without the space
    return f"<b>{escape_text(line)}</b>" if is_marked else escape_text(line)


def render_run(evidence: Evidence, is_open: bool, preparation: str = "") -> Iterator[str]:
    """Yield the commands that repeat a failed run, and a foldable player that shows it.

    `is_open` says whether the player starts unfolded. `preparation` is a text about what to do
    before running the commands.
    """
    if evidence.replay:
        yield render_terms(
            {
                "preparation": escape_text(preparation),
                "replay": _render_command(evidence.replay),
                "step through": _render_command(evidence.window),
            }
        )
    if evidence.played is not None:
        yield render_details_tag("fold", is_open) + "<summary>Play the run</summary>"
        yield f"{_RUN_DATA_TAG}{_encode_run(evidence.played, evidence.why)}</script>"
        advice = "use the command “step through”" if evidence.window else "run with --gui"
        yield (
            "<p><small>To ask why a value or a message is as it is, "
            f"{advice}, and click it in the window.</small></p>"
        )
        yield "</details>"


def _encode_run(played: Mapping[str, Any], why: Why | None) -> str:
    """Return what the player reads: the story of a run, and the explanation of its failure."""
    from emulators.views.export.html_page import encode_player_data

    data = {"story": played["story"]}
    # An explanation without turns has at most the location of the failure, which the story shows.
    if why is not None and why.steps:
        data["why"] = why.as_dict()
    return encode_player_data(data)


def _render_command(command: str) -> str:
    """Return a command line as HTML that wraps only between words."""
    if not command:
        return ""
    words = " ".join(f"<span>{escape_text(word)}</span>" for word in command.split(" "))
    return f"<code>{words}</code>"


# -- the player

_PLAYER_SCRIPT = """
const player = JSON.parse(document.getElementById("player").textContent);
const play = () => {
  for (const run of document.querySelectorAll(".run")) {
    if (run.played || run.closest("details:not([open])")) continue;
    run.played = true;
    const frame = document.createElement("iframe");
    frame.title = "The run, step by step";
    frame.setAttribute("sandbox", "allow-scripts");
    frame.srcdoc = player.replace(">DATA<", () => `>${run.textContent}<`);
    run.after(frame);
  }
};
document.addEventListener("toggle", play, true);
play();
"""
"""Opens the player, which a page embeds only once, for each run that the reader unfolds. The player
runs in a sandboxed frame, so that it cannot reach the page around it."""

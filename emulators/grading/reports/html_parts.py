"""Parts that the page of a submission and that of a class have in common."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from html import escape
from pathlib import Path

from emulators.base.phrases import replace_unprintable
from emulators.course.catalog import current_course
from emulators.grading.outcome import Evidence, Outcome

_STYLE = Path(__file__).with_name("page.css")
_RUN = '<script type="application/json" class="run">'
_PLAY = """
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
"""Shows the player, which the page has once, for each run that is unfolded. Texts in it stay texts,
and it cannot reach the page around it."""


def page(lecture: int, about: str, header: Iterable[str], body: Iterable[str]) -> str:
    """Return a whole page about a student or a class; it has the player if it has a run."""
    title = escaped(f"Lecture {lecture}: {current_course()[lecture].title}")
    lines = [
        '<!DOCTYPE html>\n<html lang="en">\n<head>\n<meta charset="utf-8">',
        '<meta name="viewport" content="width=device-width, initial-scale=1">',
        f"<title>{escaped(about)}, {title}</title>",
        f"<style>\n{_STYLE.read_text(encoding='utf-8')}</style>\n</head>\n<body>\n<main>",
        f"<header>\n<h1>{title}</h1>\n<p>{escaped(about)}</p>",
        *header,
        "</header>",
        *body,
        "</main>",
    ]
    if any(line.startswith(_RUN) for line in lines):
        from emulators.export.html_page import (  # slow to import, and seldom needed
            PLAYER_PATH,
            encode_json_for_html,
        )

        player = encode_json_for_html(PLAYER_PATH.read_text(encoding="utf-8"))
        lines.append(f'<script type="application/json" id="player">{player}</script>')
        lines.append(f"<script>{_PLAY}</script>")
    return "\n".join([*lines, "</body>\n</html>\n"])


def escaped(text: str) -> str:
    """Return anybody's text as HTML."""
    return escape(replace_unprintable(text))


def counted(number: float, noun: str) -> str:
    """Return ``1 case`` or ``2 cases``."""
    return f"{number:g} {noun}{'' if number == 1 else 's'}"


def style_of(outcome: Outcome) -> str:
    """Return the name of the style that has the color of an outcome."""
    return str(outcome).replace(" ", "-")


def bar(counts: Mapping[Outcome, int]) -> str:
    """Return a bar with a part for each outcome."""
    parts = "".join(
        f'<span class="{style_of(outcome)}" style="flex: {count}"></span>'
        for outcome, count in counts.items()
        if count
    )
    return f'<div class="bar" aria-hidden="true">{parts}</div>'


def row(outcome: Outcome, sentence: str, small: str, figure: str) -> str:
    """Return the line of a case: outcome, sentence, a remark below that, and a figure."""
    remark = f"<small>{escaped(small)}</small>" if small else ""
    return (
        f'<span class="state">{outcome.label}</span>'
        f'<span class="sentence">{escaped(sentence)}{remark}</span>'
        f'<span class="points">{escaped(figure)}</span>'
    )


def terms(parts: Mapping[str, str]) -> str:
    """Return a list of terms, each with its HTML; those without any are left out."""
    items = "".join(f"<dt>{name}</dt><dd>{words}</dd>" for name, words in parts.items() if words)
    return f"<dl>{items}</dl>" if items else ""


def chain(evidence: Evidence | None) -> Iterator[str]:
    """Return the steps and lines that lead to a failure; the marked ones are bold."""
    if evidence is not None and evidence.lines:
        yield "<pre>" + "\n".join(map(_marked, evidence.lines)) + "</pre>"


def run(evidence: Evidence, is_open: bool, preparation: str = "") -> Iterator[str]:
    """Return the commands of a failed run, and below a fold its player.

    `preparation` says what the commands need.
    """
    if evidence.replay:
        commands = {"replay": _command(evidence.replay), "step through": _command(evidence.window)}
        yield terms({"preparation": escaped(preparation), **commands})
    if evidence.played is not None:
        yield f'<details class="fold"{" open" * is_open}><summary>Play the run</summary>'
        from emulators.export.html_page import encode_player_data

        yield f"{_RUN}{encode_player_data(evidence.played)}</script>"
        yield "</details>"


def _command(text: str) -> str:
    """Return a command line as HTML that breaks between words only."""
    words = " ".join(f"<span>{escaped(word)}</span>" for word in text.split(" "))
    return f"<code>{words}</code>" if text else ""


def _marked(line: str) -> str:
    is_marked = line.startswith((" > ", ">"))  # earlier releases stored it without the space
    return f"<b>{escaped(line)}</b>" if is_marked else escaped(line)

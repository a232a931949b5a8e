"""Draws the clock exercise of lecture 5 and its solution from a real run, as two SVG files.

    python3 docs/lectures/pictures/make_clock_exercise.py

Three devices send messages, receive them, and have internal events at random. Each event of the run
becomes a point, and the clocks are computed from the points alone.
"""

import argparse
import random
import sys
from contextlib import redirect_stdout
from dataclasses import dataclass
from io import StringIO
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[2]))

from emulators.support.bootstrap.dependencies import ensure  # noqa: E402

if __name__ == "__main__":
    ensure()

from emulators.AsyncEmulator import AsyncEmulator  # noqa: E402
from emulators.Device import Device  # noqa: E402
from emulators.engine.events.model import Trace  # noqa: E402
from emulators.MessageStub import MessageStub  # noqa: E402
from emulators.support.base.time_units import Limits  # noqa: E402

DEVICES = 3
STEPS = 4
DEFAULT_SEED = 6

LEFT_MARGIN = 100
RIGHT_MARGIN = 40
VERTICAL_MARGIN = 60
COLUMN_WIDTH = 62
ROW_HEIGHT = 100


# --- the run ------------------------------------------------------------------------------------


class Note(MessageStub):
    """A message with a unique `number`, which connects its receipt to its sending."""

    def __init__(self, sender, destination, number):
        super().__init__(sender, destination)
        self.number = number


class Talker(Device):
    """A device that empties its inbox, and then sends, has an internal event, or rests."""

    def run(self):
        """Act a few times, then only receive."""
        for step in range(STEPS):
            self.medium.receive_all()
            self.act(random.choice(["send", "send", "internal", "rest"]), step)
            self.medium.wait_for_next_round()
        while True:
            self.medium.receive_all()
            self.medium.wait_for_next_round()

    def act(self, action, step):
        """Send a note to a random other device, log an internal event, or do nothing."""
        if action == "send":
            peers = [device for device in self.medium.ids if device != self.index]
            destination = random.choice(peers)
            self.medium.send(Note(self.index, destination, (self.index, step)))
        elif action == "internal":
            self.medium.log("internal")


@dataclass
class Point:
    """An event in the picture. For a receive event, `cause` is the matching send event."""

    device: int
    kind: str
    number: tuple | None = None
    cause: Point | None = None
    name: str = ""
    lamport: int = 0
    vector: tuple = ()


def record_points(seed):
    """Run the devices, and return a point for each event, in chronological order."""
    trace = Trace()
    emulator = AsyncEmulator(
        DEVICES, Talker, seed=seed, quiet=True, limits=Limits(time=2), observers=[trace]
    )
    with redirect_stdout(StringIO()):
        emulator.run()
    points = []
    sends = {}
    for event in trace.of("send", "receive", "log"):
        number = event.message.number if event.message else None
        point = Point(event.device, event.kind, number)
        if event.kind == "send":
            sends[point.number] = point
        elif event.kind == "receive":
            point.cause = sends[point.number]
        points.append(point)
    return points


def set_clocks(points):
    """Name the points and compute their clocks. Causes must come before their effects."""
    latest = {device: Point(device, "start", vector=(0,) * DEVICES) for device in range(DEVICES)}
    for number, point in enumerate(points):
        causes = [latest[point.device]]
        if point.cause:
            causes.append(point.cause)
        point.name = chr(ord("a") + number)
        point.lamport = max(cause.lamport for cause in causes) + 1
        vectors = [cause.vector for cause in causes]
        vector = [max(entries) for entries in zip(*vectors, strict=True)]
        vector[point.device] += 1
        point.vector = tuple(vector)
        latest[point.device] = point


# --- the picture --------------------------------------------------------------------------------

HEAD = """<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" role="img">
<title>{title}</title>
<style>
  text {{ font: 14px sans-serif; fill: #1a1a1a }}
  .clock, .halo {{ font-size: 12px; text-anchor: middle }}
  .halo {{ stroke: #ffffff; stroke-width: 4px }}
  line {{ stroke: #1a1a1a; stroke-width: 1.5 }}
  .message {{ stroke: #0b5cad; marker-end: url(#arrow) }}
  circle {{ fill: #1a1a1a }}
</style>
<marker id="arrow" viewBox="0 0 10 10" refX="15" refY="5" markerWidth="7" markerHeight="7"
  orient="auto"><path d="M 0 0 L 10 5 L 0 10 z" fill="#0b5cad"/></marker>
<rect width="{width}" height="{height}" fill="#ffffff"/>
"""


def draw_diagram(points, *, with_clocks):
    """Return the picture as SVG. Each device has a line, on which time runs to the right."""
    width = LEFT_MARGIN + COLUMN_WIDTH * len(points) + RIGHT_MARGIN
    height = ROW_HEIGHT * (DEVICES - 1) + 2 * VERTICAL_MARGIN
    title = "Events of three devices"
    if with_clocks:
        title += " with Lamport and vector clocks"

    positions = {}
    for column, point in enumerate(points):
        x = LEFT_MARGIN + COLUMN_WIDTH * (column + 0.5)
        y = VERTICAL_MARGIN + ROW_HEIGHT * point.device
        positions[point.name] = (x, y)

    elements = [HEAD.format(width=width, height=height, title=title)]
    elements.extend(draw_device_lines(right=width - RIGHT_MARGIN))
    elements.extend(draw_messages(points, positions))
    for point in points:
        x, y = positions[point.name]
        elements.append(f'<circle cx="{x}" cy="{y}" r="5"/>')
        if with_clocks:
            elements.extend(draw_clocks(point, x, y))
    elements.append("</svg>\n")
    return "\n".join(elements)


def draw_device_lines(right):
    """Yield the label of each device, and its line, which ends at the x coordinate `right`."""
    for device in range(DEVICES):
        y = VERTICAL_MARGIN + ROW_HEIGHT * device
        yield f'<text x="15" y="{y + 5}">device {device}</text>'
        yield f'<line x1="{LEFT_MARGIN}" y1="{y}" x2="{right}" y2="{y}"/>'


def draw_messages(points, positions):
    """Yield an arrow for each received message. `positions` maps point names to coordinates."""
    for point in points:
        if point.cause:
            x1, y1 = positions[point.cause.name]
            x2, y2 = positions[point.name]
            yield f'<line class="message" x1="{x1}" y1="{y1}" x2="{x2}" y2="{y2}"/>'


def draw_clocks(point, x, y):
    """Yield a point's name and Lamport clock above it, and its vector clock below it."""
    vector = ",".join(str(entry) for entry in point.vector)
    # A white halo goes first, to keep the text readable where an arrow crosses it.
    for style in ("halo", "clock"):
        yield f'<text class="{style}" x="{x}" y="{y - 12}">{point.name}: {point.lamport}</text>'
        yield f'<text class="{style}" x="{x}" y="{y + 22}">({vector})</text>'


def main():
    """Write both pictures."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--seed", type=int, default=DEFAULT_SEED)
    parser.add_argument("--folder", type=Path, default=HERE)
    arguments = parser.parse_args()
    points = record_points(arguments.seed)
    set_clocks(points)
    pictures = {
        "clock_exercise.svg": draw_diagram(points, with_clocks=False),
        "clock_exercise_solution.svg": draw_diagram(points, with_clocks=True),
    }
    for file_name, svg in pictures.items():
        path = arguments.folder / file_name
        path.write_text(svg, encoding="utf-8")
        print(path)


if __name__ == "__main__":
    main()

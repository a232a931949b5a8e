"""Finds overlapping and clipped text in the final shapes of a diagram.

It knows nothing of how labels are placed: it measures texts, and recognizes marks by their shapes.
"""

import itertools

from emulators.views.visualization.drawing import measure_text
from emulators.views.visualization.shapes import Box

TEXT_HEIGHT = 1.16
"""From the ascent to the descent of DejaVu Sans, in em."""
LARGEST_MARK = 1.7


def text_box(shape):
    width = shape.size * measure_text(shape.text, shape.bold)
    height = shape.size * TEXT_HEIGHT
    x, y = shape.at
    share = {"start": 0, "middle": 0.5, "end": 1}[shape.anchor]
    return Box(x - share * width, y - height / 2, width, height)


def mark_box(shape):
    """Return the box of an arrowhead, a dot, a ring or a cross; None for any other shape."""
    if shape.kind == "disc":
        x, y, radius = shape.at
        return Box(x - radius, y - radius, 2 * radius, 2 * radius)
    xs = shape.at[::2]
    ys = shape.at[1::2]
    box = Box(min(xs), min(ys), max(xs) - min(xs), max(ys) - min(ys))
    is_head = shape.kind == "polygon" and len(xs) <= 4
    is_cross = shape.kind == "line" and shape.width == 0.17 and abs(box.width - box.height) < 1e-6
    return box if (is_head or is_cross) and max(box[2:]) <= LARGEST_MARK else None


def defects(shapes, width, height):
    """Return in words each text that leaves the frame, or covers another text or a mark."""
    texts = [(shape.text, text_box(shape)) for shape in shapes if shape.kind == "text"]
    marks = [mark_box(shape) for shape in shapes if shape.kind in ("disc", "polygon", "line")]
    marks = [box for box in marks if box is not None]
    frame = Box(0, 0, width, height)
    found = [f"{text!r} is clipped" for text, box in texts if not box.is_inside(frame)]
    found += [f"{text!r} covers a mark" for text, box in texts if any(map(box.overlaps, marks))]
    for (text, box), (other, other_box) in itertools.combinations(texts, 2):
        if box.overlaps(other_box):
            found.append(f"{text!r} covers {other!r}")
    return found

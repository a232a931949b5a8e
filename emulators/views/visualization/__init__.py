"""Describes and lays out each step of a run, for the window, the HTML page and SVG to paint.

Start with `description`, which defines the data of one step. The `Narrator` in `narration` produces
those data while it observes a run, and `failure` works out what to highlight. `network` and
`diagram` lay out the two views as a `drawing`. `story` holds all steps of a finished run, and
`lookahead` describes the steps of one that the user is stepping through.

Nothing here depends on Qt or on a browser. The layout that depends on the size of the display also
exists in TypeScript, because a page can be resized but cannot run Python. A test compares the two
shape by shape.

A description must not depend on how the user reached its step, nor give away what happens later.
Failures are added afterward, because a property that is checked at the end may blame an early step.
The table of annotations must not move while a class reads it, so a recorded run is measured as a
whole beforehand. A heading still appears only with its first value.
"""

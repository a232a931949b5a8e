"""Describes and lays out each step of a run, for the window, the HTML page and SVG to paint.

Start with `description`, the data of one step, which the `Narrator` in `narration` produces while
it observes a run. `network` and `diagram` lay out the two views as a `drawing`, `failure` works out
what to highlight, and `story` holds all steps of a run. Nothing here depends on Qt or a browser.
"""

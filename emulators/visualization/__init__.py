"""Describes and lays out each step of a run, for the window, the HTML page and SVG to paint.

Start with `description`, which defines the data of one step. The `Narrator` in `narration` produces
those data while it observes a run, and `failure` works out what to highlight. `network` and
`diagram` lay out the two views as a `drawing`. `story` holds all steps of a finished run, and
`lookahead` describes the steps of one that the user is stepping through.

Nothing here depends on Qt or on a browser.
"""

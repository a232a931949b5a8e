"""The picture of a run: one description of each step, which window, page and SVG paint.

A `Narrator` observes a run and describes its steps. Nothing here knows Qt or a browser.
"""

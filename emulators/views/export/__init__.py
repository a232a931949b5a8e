"""Exports a run as an HTML page that plays it, as a diagram, or in the formats of other tools.

Start with `formats`, which chooses the format by the file's suffix. `repeated_run` repeats a run
with the recorder of `run_data`. From the resulting data, `html_page`, `svg_diagram` and
`text_formats` render the output. `frozen_text` has the wording of the text formats.

`captioned_run` and `saved_run` store runs that can be played without their program, and
`notebook_cell` shows a run in a notebook. The folder site/ holds the built page and scripts of the
website.
"""

__roles__ = ("runs_program",)

"""Exports a run as an HTML page that plays it, as a diagram, or in the formats of other tools.

Start with `formats`, which chooses the format by the file's suffix. `repeated_run` repeats the run
to collect its `run_data`, from which `html_page`, `svg_diagram` and `text_formats` write the
output. `frozen_text` has the wording of the text formats. The folder site/ holds the built page and
scripts of the web site.
"""

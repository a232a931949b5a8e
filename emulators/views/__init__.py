"""Whatever turns one run into an explanation, a picture or a page, without a user interface.

- `explanation`: traces a failure or a value back to the lines of the program that caused it.
- `visualization`: describes and lays out each step, for the window, the page and SVG to paint.
- `export`: writes a run as an HTML page, as a diagram, or in the formats of other tools.
"""

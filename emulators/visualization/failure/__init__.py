"""Works out how the visualization shows a failure: its step, its sentence and its causes.

Start with `findings`, which collects the status of the properties and the verdict for each step.
`failures` determines what went wrong first, and `focus` selects the events to highlight.
"""

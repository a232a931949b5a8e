"""The views of the main window, each of which shows one aspect of the current step.

Start with `main_area`, which arranges them. The two diagrams are `network_view` and
`spacetime_view`, and `footer` has the controls for moving through the run.
"""

"""The views of the main window, each of which shows one aspect of the current step.

Start with `main_area`, which arranges them. The two diagrams are `network_view` and
`spacetime_view`. Above them are `header` and `headline`, and `footer` has the controls.
"""

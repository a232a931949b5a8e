"""The views of the main window, each of which shows one aspect of the current step.

Start with `main_area`, which arranges them. The two diagrams are `network_view` and
`spacetime_view`. Above them are `header` and `headline`, and `footer` has the controls.
`menus` has the menu bar, and `context_menus` the menus of what the user clicks.

A view reads the `Session` and listens to its signals. It changes the run only by asking the
session. Several terms recur:

- The *lecture view* is the reduced layout for a class, and the *full view* is for debugging.
- An *em* is the font size. The pictures are laid out in em, and Qt's events come in pixels.
- A *serial* is the number of a message, and a *row* is the index of an event in the history.
"""

"""Small widgets, colors and painting code that the views share.

Start with `theme` for the colors and `basic` for the widgets. `painting` paints the drawings of
`emulators.visualization` with Qt.
"""

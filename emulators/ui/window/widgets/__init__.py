"""Small widgets, colors and painting code that the views share.

Start with `theme`, which has the colors, and `fonts`, which has the sizes of text. The widgets are
in `buttons`, `text_fields`, `containers`, `banner`, `item_views` and `text_block`. `painting`
paints the drawings of `emulators.views.visualization` with Qt.
"""

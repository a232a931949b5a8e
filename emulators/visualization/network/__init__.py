"""Lays out the network view: the devices, their marks, and the links and messages between them.

Start with `board`, which collects everything that does not depend on the size of the view. `layout`
then fits it into a frame, with `placement` for the devices, `cards`, `mark_table` or
`column_table` for their marks, and `link_layout` for the links.

In the lecture view, a run whose topology does not matter has a table without links instead:
`lane_board` collects it, and `lane_table` fits it into a frame.
"""

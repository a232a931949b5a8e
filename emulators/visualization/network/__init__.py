"""Lays out the network view: the devices, their marks, and the links and messages between them.

Start with `board`, which collects everything that does not depend on the size of the view. `layout`
then fits it into a frame, with `placement` for the devices, `cards` or `mark_table` for their
marks, and `link_layout` for the links.
"""

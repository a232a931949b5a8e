"""Lays out the space-time diagram, with a lane for each device and an arrow for each message.

Start with `layout`. `columns` gives each event a position, which `axis` and `grid` turn into
coordinates. `visible` selects what is in view. `background`, `arrows` and `events` draw it, and
`annotations` chooses the texts, for which `labels` finds places.
"""

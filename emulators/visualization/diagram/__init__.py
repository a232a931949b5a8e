"""Lays out the space-time diagram, with a lane for each device and an arrow for each message.

Start with `layout`. It takes its coordinates from `grid`, and adds `background` and `labels`.
"""

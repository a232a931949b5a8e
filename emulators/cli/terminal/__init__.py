"""The terminal itself: signals, pipes, long output, and whether there is a display."""

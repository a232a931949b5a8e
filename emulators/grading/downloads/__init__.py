"""Downloads of course systems: who has handed in, and which of their files is the work."""

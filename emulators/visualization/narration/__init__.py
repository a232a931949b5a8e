"""Telling a run: the narrator, and what it needs to look at devices and to give reasons."""

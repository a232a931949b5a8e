"""Timing models: when a message can be received, and how long a wait lasts."""

"""The state space of a program, and the strategies that visit it."""

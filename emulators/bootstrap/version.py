"""Version of the framework. tests/contract/README.md says when it rises."""

__version__ = "1.3"

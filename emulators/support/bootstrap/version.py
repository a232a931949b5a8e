"""The version of the framework. tests/contract/README.md says when to increase it."""

__version__ = "2.1"

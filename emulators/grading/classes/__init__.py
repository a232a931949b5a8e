"""The classes of a submission: which are as given, and which stand for a published one."""

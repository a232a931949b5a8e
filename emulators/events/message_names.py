"""What a message is called: the name of its class, with or without the ending "Message".

Statistics and the default text of a message have the whole name. A lecture's label begins with the
short one. The log prints the program's own `__str__`, and adds the class if that does not name it.
"""


def short_name(class_name: str) -> str:
    """Return "Vote" for ``VoteMessage``, and any name without that ending as it is."""
    return class_name.removesuffix("Message") or class_name


def names_class(text: str, class_name: str) -> bool:
    """Return whether the text of a message has the name of its class in it, in any case."""
    return short_name(class_name).lower() in text.lower()

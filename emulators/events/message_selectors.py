"""A selector says which messages a rule, a filter or a condition is about.

A selector is the name of a class or, in double quotes, the beginning of a label. A label is needed
where one class is drawn in several ways, such as "Request" and "Grant".
"""

from __future__ import annotations

import re

from emulators.base.former_names import read_renamed_labels

_lecture_package = ""


def accept_former_labels(lecture_package: str) -> None:
    """From now on, let selectors use the former labels of this lecture, and of no other."""
    global _lecture_package
    _lecture_package = lecture_package


def list_spellings(label: str) -> list[str]:
    """Return a label, followed by what release 1.4 showed instead if that differs."""
    first_word, _, rest = label.replace(",", " ").partition(" ")
    template = read_renamed_labels().get(_lecture_package, {}).get(first_word)
    return [label] if template is None else [label, template.format(rest)]


def is_label_selector(selector: str) -> bool:
    """Return whether a selector is the beginning of a label, and not the name of a class."""
    return re.fullmatch('".+"', selector) is not None


def normalize_label(label: str) -> str:
    """Return the words of a label in lower case, without punctuation."""
    return " ".join(re.findall(r"\w+", label.lower()))


def list_label_prefixes(label: str) -> list[str]:
    """Return all that names a label: "vote" and "vote yes" for ``Vote (yes)``."""
    prefixes = []
    for spelling in list_spellings(label):
        words = normalize_label(spelling).split()
        prefixes += [" ".join(words[:count]) for count in range(1, len(words) + 1)]
    return prefixes


def label_starts_with(label: str, words: str) -> bool:
    """Return whether a label begins with these whole words. Case and punctuation do not count."""
    return f"{normalize_label(label)} ".startswith(f"{normalize_label(words)} ")


def is_drawn_as(label: str, words: str) -> bool:
    """Return whether a message's label begins with these words, or did so in release 1.4."""
    return any(label_starts_with(spelling, words) for spelling in list_spellings(label))


def selects_message(selector: str, class_name: str, label: str) -> bool:
    """Return whether a selector matches a message. An empty one matches all."""
    if is_label_selector(selector):
        return is_drawn_as(label, selector)
    return selector in ("", class_name)

"""Requests of the page: each is read, handed to who can do it, and answered."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from emulators.website.messages import Act, Ask, Check, Locate, Outcome, Request, Tell


def answer(request: str, tell: Callable[[str], object]) -> str:
    """Do a request, and return its outcome. These and the news that it `tell`s are JSON."""
    return as_json(outcome_of(request, lambda news: tell(as_json(news))))


def as_json(message: object) -> str:
    """Return a message in the form in which the page gets it."""
    return msgspec.json.encode(message).decode()


def outcome_of(asked: str, tell: Tell) -> Outcome:
    """Do a request, which is JSON."""
    request = msgspec.json.decode(asked, type=Request)
    if isinstance(request, Check):
        from emulators.website.checklist import check

        return check(request, tell)
    if isinstance(request, Locate):
        from emulators.website.checklist import locate

        return locate(request)
    if isinstance(request, Act):
        from emulators.website.interactive_runs import act

        return act(request, tell)
    if isinstance(request, Ask):
        from emulators.website.why_requests import ask

        return ask(request)
    from emulators.website.commands import do

    return do(request, tell)

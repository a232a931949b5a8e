"""Requests of the page: each is read, handed to who can do it, and answered."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from emulators.browser.messages import Act, Check, Outcome, Request, Tell


def answer(request: str, tell: Callable[[str], object]) -> str:
    """Do a request, and return its outcome. These and the news that it `tell`s are JSON."""
    asked = msgspec.json.decode(request, type=Request)
    outcome = _done(asked, lambda news: tell(msgspec.json.encode(news).decode()))
    return msgspec.json.encode(outcome).decode()


def _done(request: Request, tell: Tell) -> Outcome:
    if isinstance(request, Check):
        from emulators.browser.checklist import check

        return check(request, tell)
    if isinstance(request, Act):
        from emulators.browser.playing import act

        return act(request)
    from emulators.browser.commands import do

    return do(request)

"""Decodes a request of the page, and passes it to the module that can answer it."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from emulators.website.messages import Act, Ask, Check, Locate, Outcome, Request, UpdateCallback


def answer(request: str, tell: Callable[[str], object]) -> str:
    """Answer a request with the files that are there, and return the outcome.

    `tell` gets updates in the meantime. The request, the updates and the outcome are all JSON.
    """
    outcome = dispatch_request(request, lambda update: tell(encode_message(update)))
    return encode_message(outcome)


def encode_message(message: object) -> str:
    """Return an update or an outcome as the JSON that the page reads."""
    return msgspec.json.encode(message).decode()


def dispatch_request(asked: str, tell: UpdateCallback) -> Outcome:
    """Decode the JSON request `asked`, and return what its handler answers.

    Each handler is imported only when it is needed, because imports are slow in a browser.
    """
    request = msgspec.json.decode(asked, type=Request)
    if isinstance(request, Check):
        from emulators.website.checklist import check_cases

        return check_cases(request, tell)
    if isinstance(request, Locate):
        from emulators.website.checklist import locate_faulty_line

        return locate_faulty_line(request)
    if isinstance(request, Act):
        from emulators.website.interactive_runs import act_in_run

        return act_in_run(request, tell)
    if isinstance(request, Ask):
        from emulators.website.why_requests import answer_why

        return answer_why(request)
    from emulators.website.commands import run_command

    return run_command(request, tell)

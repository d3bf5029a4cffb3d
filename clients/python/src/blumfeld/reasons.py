"""What a broker knows about a failed test: what a reset did, the errors that clients received, and the likely cause."""

from __future__ import annotations

import time
from collections.abc import Iterator

from .broker import Blumfeld
from .errors import BlumfeldError
from .requests import Request
from .results import Cause

MOST_ERRORS = 5
MOST_TOPICS = 20
#: Clients receive these errors also if everything works.
USUAL = {"NONE", "MEMBER_ID_REQUIRED"}


def reasons(kafka: Blumfeld, seconds: float) -> str:
    """Returns an empty text if there is nothing to report. Begins no explanation after this time."""
    try:
        # Read first, so that the broker's answer covers all of them.
        requests = kafka.requests()
        reset = kafka._control.get("explain/reset")
        recoveries = {(one["nodeId"], one["id"]) for one in reset["recoveries"]}
        errors = _errors([one for one in requests if (one.node_id, one.id) not in recoveries])
        cause = _first_cause(kafka, time.monotonic() + seconds, reset["text"])
        parts = [reset["text"], errors, cause]
    except BlumfeldError as error:
        return str(error)
    return "\n\n".join(part for part in parts if part)


def _errors(requests: list[Request]) -> str:
    failed = [one for one in requests if one.error is not None and one.error not in USUAL]
    if not failed:
        return ""
    lines = [f"  {one.client_id}: {' '.join([one.api, *one.topics])}: {one.error}" for one in failed[-MOST_ERRORS:]]
    return "\n".join(["The last errors that clients received:", *lines])


def _first_cause(kafka: Blumfeld, end: float, of_reset: str) -> str:
    for subject, question in _questions(kafka):
        if time.monotonic() > end:
            break
        for cause in kafka.explain(**question).causes[:1]:
            # Guesses about a topic fit many topics that work.
            if cause.basis == "guess" and "topic" in question:
                continue
            return "" if cause.cause in of_reset else f"{subject}: {_sentences(cause)}"
    return ""


def _questions(kafka: Blumfeld) -> Iterator[tuple[str, dict[str, str]]]:
    """Groups whose members are still there come first. Most tests have closed their consumers when they fail."""
    groups = kafka._control.get("groups")["groups"]
    topics = [one["name"] for one in kafka._control.get("topics")["topics"] if not one["isInternal"]]
    yield from ((f"Group {one['groupId']}", {"group": one["groupId"]}) for one in groups if one["members"] > 0)
    yield from ((f"Topic {name}", {"topic": name}) for name in topics[:MOST_TOPICS])
    yield from (
        (f"Group {one['groupId']}", {"group": one["groupId"]}) for one in groups if one["members"] == 0 and one["lag"]
    )


def _sentences(cause: Cause) -> str:
    first = f"A guess: {cause.cause}" if cause.basis == "guess" else cause.cause
    possible = [f"Possibly: {one}" for one in cause.possibilities]
    return " ".join(f"{text}." for text in (first, cause.evidence, *possible, cause.remedy))

"""Notifications about a proposed fix. They offer an approval only together with the whole diff. Pure."""

import html
import re
from dataclasses import replace
from datetime import datetime

from incident_commander._core.ports import Notice
from incident_commander._facts.text.phrases import to_printable
from incident_commander._reporting.formatting.plans import Marked
from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.views.proposed_fix import (
    build_fix_view,
    build_whole_diff,
    describe_blind_spot,
    find_author,
    hides_new_values,
)
from incident_commander.api.incident import Incident
from incident_commander.api.meta import format_deadline
from incident_commander.api.plan import Plan

_MAX_DIFF_LINES, _MAX_DIFF_LENGTH, _MAX_REASON_LENGTH = 8, 1000, 400
"""A diff of this size fits into the smallest destination's message."""
_LINK = re.compile(r":(?=//)|(?<=\w)\.(?=[^\W\d]{2})")
_MARKUP = re.compile(r"[@<>*~`\[\]]|(?<![^\W_])[_#]|:(?=[\w+-]+:)")
_FULL_WIDTH_OFFSET = 0xFEE0


def add_proposed_fix(notice: Notice, incident: Incident, plan: Plan, now: datetime) -> Notice:
    """Add the author to a notice about a proposed fix, and the reason and diff to a request for its approval."""
    if not (author := find_author(plan)):
        return notice
    claim = to_printable(defuse_markup(fix.reason), _MAX_REASON_LENGTH) if (fix := build_fix_view(plan)) else ""
    notice = replace(notice, proposed_by=author, changes=())
    if notice.act_by is None:
        return notice
    message = f"Proposed by {author}. The operator has not confirmed that this change will help."
    notice = replace(notice, message=f"{message} {describe_blind_spot(plan)}".rstrip(), proposer_claim=claim)
    hunks = [(step, hunk) for step in plan.steps for hunk in build_whole_diff(step, is_shared=True)]
    lines = tuple(f"{step.target.short_ref} {_format_hunk(hunk)}" for step, hunk in hunks)
    if len(lines) > _MAX_DIFF_LINES or len(html.escape("".join(lines), quote=False)) > _MAX_DIFF_LENGTH:
        problem = "is too long for this message"
    elif hides_new_values(hunk for _, hunk in hunks) or redact_for_audience(lines, incident) != lines:
        problem = "has values that are not sent in notifications"
    else:
        return replace(notice, changes=lines)
    expiry = f" by {format_deadline(notice.act_by, now)}, or the plan expires" if notice.act_by else ""
    wanted = f"The diff {problem}. Review it in the console or with kubectl incident show{expiry}."
    return replace(
        notice,
        wanted=wanted,
        summary=notice.summary and replace(notice.summary, next=wanted),
        decisions=tuple(decision for decision in notice.decisions if decision != "Approve"),
        diff_omitted=True,
    )


def _format_hunk(hunk: list[Marked]) -> str:
    path, before, after = (" ⏎ ".join(text for mark, text in hunk if mark == side) for side in ("", "-", "+"))
    return f"{path}: {before or '(absent)'} → {after or '(absent)'}" if path else before or after


def defuse_markup(text: str) -> str:
    """Replace markup with lookalikes and defang addresses, which chat and mail clients link even in plain text."""
    return _LINK.sub(r"[\g<0>]", _MARKUP.sub(lambda match: chr(ord(match[0]) + _FULL_WIDTH_OFFSET), text))

"""Find any sign in a log that an application changed its data. Pure.

A doubt costs only an approval, so the patterns are the general vocabulary of the subject, not the messages of products.
Every mention is a doubt, unless it is known to belong to a report that there was nothing to do.
"""

import re
from collections.abc import Sequence

from incident_commander._facts.logs.matcher import SEARCHED, Phrases, filter_lines_containing

_DATA = r"(?:db|data(?:base|store)?s?|tables?|columns?|index(?:es)?|indices|storage)"
_MENTION = Phrases(
    (
        r"migrat",
        r"schema",
        r"upgrad",
        r"change(?:set|log)",
        r"\b(?:reindex|backfill)",
        r"\bddl\b",
        r"\w\.sql\b",
        rf"\b(?:updat|convert|alter|patch|rewrit|rebuild|transform)\w*\b.{{0,60}}\b{_DATA}\b",
        rf"\b{_DATA}\b.{{0,30}}\b(?:updat|conver|altered|patch|rewrit|version|revision|format)",
        r"\b(?:creat|add|drop|renam|remov)\w*\b.{0,60}\b(?:tables?|columns?|index(?:es)?|indices|constraints?)\b",
    )
)
_HTTP = re.compile(
    r"\b(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) \"?/\S*|\bupgrade: ?(?:websocket|h2c)|\bconnection: ?upgrade"
    r"|\bwebsocket upgrade|\bupgrade-insecure-requests",
    re.IGNORECASE,
)
"""Request paths and protocol upgrades."""
_KIND = r"(?:(?:all|any|the|for|new|pending|outstanding|database|db|schema|sql|data) ){0,4}"
_NOTHING_TO_DO = re.compile(
    rf"\b(?:no|0|zero) {_KIND}(?:migrations?|upgrades?|changes?|changesets?|updates?)\b"
    r"|\bnothing to (?:do|migrate|apply|upgrade)\b|\b(?:performed|applied|pending|executed)\"?[=:] ?0\b"
    r"|\b(?:migrations?|upgrades?) (?:is |are )?not (?:needed|necessary|required)\b"
    r"|\balready (?:up[ -]to[ -]date|(?:at|on) the latest)",
    re.IGNORECASE,
)
_CURRENT = re.compile(
    r"(?<!now )(?<!not )(?<!n't )\bup[ -]to[ -]date\b|\balready (?:applied|migrated)\b", re.IGNORECASE
)
"""Tools also report this after they have migrated, or about one step of several."""
_CHECK = re.compile(r"\b(?:check|validat|verif|inspect|scann|look|current|lock|unlock)", re.IGNORECASE)
_PHASE = re.compile(
    rf"\b(?:run|running|ran|start|starting|apply|applying|executing|performing|finished|completed) {_KIND}migrations\b"
    rf"(?! (?:to|from|\d))|\b{_KIND}migrations (?:complete|completed|finished|done)\b",
    re.IGNORECASE,
)
"""The beginning or end of the migration phase, which is logged even if the phase is empty."""
_WORK = re.compile(
    r"(?<!already )\b(?:appl(?:ying|ied)|execut(?:ing|ed)|migrat(?:ing|ed)|upgrad(?:ing|ed)|updat(?:ing|ed)|running|ran"
    r"|convert(?:ing|ed)|alter(?:ing|ed)?|creat(?:ing|ed)|drop(?:ping|ped)|add(?:ing|ed)|beginning|performed"
    r"|outdated|behind|pending)\b",
    re.IGNORECASE,
)
_IDLE_SUFFIX = r"(?: (?:were|was|are|is|to be|have been))?(?: (?:applied|executed|performed|pending))?"
_NO_WORK = re.compile(
    rf"(?:(?:applied|executed|ran|performed) )?(?:{_NOTHING_TO_DO.pattern}){_IDLE_SUFFIX}|{_PHASE.pattern}",
    re.IGNORECASE,
)
_MAX_LINES_BEFORE, _MAX_LINES_AFTER = 10, 3
"""How far a report that there was nothing to do extends."""


def find_data_change(lines: Sequence[str]) -> str | None:
    """Return the line that best suggests a change of data, or None if the log raises no doubt."""
    candidates = set(filter_lines_containing(lines, _MENTION.texts))
    texts = {n: _HTTP.sub(" ", line[:SEARCHED]) for n, line in enumerate(lines) if line in candidates}
    mentions = {n: text for n, text in texts.items() if _MENTION.search(text)}
    if work := next((lines[n] for n, text in mentions.items() if _reports_work(text)), None):
        return work
    return next((lines[n] for n, text in mentions.items() if not _is_cleared(text, lines, n)), None)


def _reports_work(text: str) -> bool:
    return _WORK.search(_NO_WORK.sub(" ", text)) is not None


def _is_cleared(text: str, lines: Sequence[str], index: int) -> bool:
    """Return True if a mention is, or leads up to, a report that there was nothing to do."""
    if _NOTHING_TO_DO.search(text) or _CURRENT.search(text):
        return True
    nearby = [line[:SEARCHED] for line in lines[max(0, index - _MAX_LINES_AFTER) : index + _MAX_LINES_BEFORE + 1]]
    if _PHASE.search(text):
        return any(map(_NOTHING_TO_DO.search, nearby))
    return bool(_CHECK.search(text)) and any(_NOTHING_TO_DO.search(line) or _CURRENT.search(line) for line in nearby)

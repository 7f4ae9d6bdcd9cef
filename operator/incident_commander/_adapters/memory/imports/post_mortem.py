"""Import of Markdown post-mortems, using front matter and common headings."""

import hashlib
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from datetime import datetime, timedelta
from pathlib import PurePath
from typing import Any

from incident_commander._adapters.memory.imports.entry import (
    Unusable,
    find_ambiguous_date,
    find_times,
    link,
    list_alerts,
    to_long_line,
    to_short_line,
)
from incident_commander._facts.kube.manifests.loader import TYPED_FILE, DocumentError, load_document
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.causes import Cause
from incident_commander.api.pattern import MAX_LINKS, MAX_PATTERN_NAMES, Pattern, Trial

WRITTEN, WRITTEN_BEFORE = "written-", "post-mortem-"
"""The current UID prefix, and the legacy prefix of UIDs derived from title and date."""
_FRONT = compile_lazily(r"\A\s*---[ \t]*\n(.*?)\n(?:---|\.\.\.)[ \t]*(?:\n|\Z)", re.DOTALL)
_HEADING = compile_lazily(
    r"^(?:#{1,6}[ \t]+(?P<marked>.+?)[ \t]*#*|(?P<lined>\S.*)\n(?:=+|-{3,}))[ \t]*$", re.MULTILINE
)
_LABEL = compile_lazily(
    r"^[ \t]*(?:[-*|][ \t]+)?[*_]*(?P<name>[A-Za-z][A-Za-z ]{1,30}?)[*_]*[ \t]*[:|][*_]*[ \t]*(?P<value>\S.*)$",
    re.MULTILINE,
)
"""``**Date:** 2026-11-30``, also in a list or a table."""
_BOLD = compile_lazily(
    r"^[ \t]*(?:[-*][ \t]+)?(\*\*|__)(?P<name>[A-Za-z][A-Za-z ]{1,30}?):?\1[ \t]*:?[ \t]*"
    r"(?P<value>\S(?:.|\n(?!\s*\n|#|\*\*|__))*)",
    re.MULTILINE,
)
"""``**Resolution**: ...`` in the place of a heading, up to an empty line: https://sre.google/sre-book/example-postmortem/"""
_FENCED = compile_lazily(r"^(```|~~~).*?^\1", re.MULTILINE | re.DOTALL)
_LINK = compile_lazily(r"https?://[^\s<>\")\]]+")

_FAILED = re.compile(r"(did|does)( not|n.t) (help|work)|without (success|effect)|failed (attempts|fix)", re.IGNORECASE)
_HELPED = re.compile(
    r"resol(ution|ved?)|mitigat|remediat|recover|\bfix|what (helped|worked)|changed to mend|workaround", re.IGNORECASE
)
_CAUSE = re.compile(r"cause|trigger|contributing|why (did )?(it|this) happen", re.IGNORECASE)
_SUMMARY = re.compile(r"summary|overview|what happened|description|impact|abstract", re.IGNORECASE)
_GENERIC_TITLE = compile_lazily(
    r"(the |an? )?(incident )?(post-? ?mortem|report|review|retrospective|rca|root cause analysis)\W*", re.IGNORECASE
)
"""A generic title such as "Postmortem", often left over from a template."""
_FOLLOW_UP = re.compile(
    r"action items?|follow.?ups?|next steps|to.?dos?\b|lessons|prevent(ion|ive|ative)|corrective actions?|"
    r"(future|planned|proposed|long.term) (work|fix|remediation|mitigation)|\breferences|related incidents",
    re.IGNORECASE,
)
"""Headings of sections that describe neither the incident nor its fix."""
_SECTION_WORDS = compile_lazily(
    rf"(?:{'|'.join(words.pattern for words in (_FAILED, _HELPED, _CAUSE, _SUMMARY, _FOLLOW_UP))})\w*|"
    r"\b(?:the|and|what|that|how|we|it|was|root|incident|date|executive|customer|immediate|temporary|final|"
    r"factors|steps|things|attempts|tried|learned)\b",
    re.IGNORECASE,
)
_OTHER_DATE = compile_lazily(
    r"\b(?:due(?! to)|deadline|eta|last (?:updated|edited|modified)|(?:updated|reviewed|published)(?=\W*:| on))\b.*",
    re.IGNORECASE,
)
_DATE_LABELS = ("incident date", "date of incident", "date", "started", "began", "start", "created", "time")
_MAX_DATE_SPREAD = timedelta(days=7)
"""Unlabelled dates that are further apart do not describe one incident."""
_DATE_ADVICE = "begin it with a line such as `Date: 2026-11-30`"


def parse_post_mortem(name: str, text: str, source_id: str = "") -> Pattern:
    """Convert a post-mortem to a Pattern. Raises ``Unusable``.

    The file ``name`` is a fallback source for the date. ``source_id`` determines the UID, so a
    reimport replaces the entry; it defaults to the document's URL.
    """
    front, body = _split_front_matter(text)
    title, sections, narrative = _sections(body)
    labels = {m["name"].strip().lower(): m["value"] for m in reversed([*_LABEL.finditer(narrative[:20_000])])}
    metadata: Mapping[str, Any] = {
        **labels,
        **{str(key).lower().replace("_", " "): value for key, value in front.items()},
    }
    if _GENERIC_TITLE.fullmatch(title):
        title = re.split(r"(?<=[.!?])\s", sections["summary"], maxsplit=1)[0].rstrip(".") or title
    title = to_short_line(metadata.get("title") or title or PurePath(name).stem)
    file = PurePath(name).name
    began = _find_start({"date": sections["date"], **metadata}, f"{file} {title}", narrative)
    if not body.strip():
        raise Unusable("the document is empty")
    story = " ".join(
        [
            sections["summary"] or str(metadata.get("summary") or ""),
            sections["cause"],
            str(metadata.get("root cause") or ""),
        ]
    )
    tried = [(text, helped) for text, helped in ((sections["failed"], False), (sections["helped"], True)) if text]
    cause = to_short_line(metadata.get("cause"))
    document_links = [valid_url for url in (metadata.get("link"), metadata.get("url")) for valid_url in link(url)]
    links = [*document_links, *(valid_url for url in _LINK.findall(body) for valid_url in link(url))]
    source_id = source_id or next(iter(document_links), f"{title} {began:%F}")
    return Pattern(
        uid=f"{WRITTEN}{hashlib.sha256(source_id.encode()).hexdigest()[:16]}",
        namespace=to_short_line(metadata.get("namespace")),
        name=to_short_line(PurePath(name).stem),
        began=began,
        alerts=_names(metadata.get("alerts") or metadata.get("alert")) or list_alerts(title),
        target=to_short_line(metadata.get("target") or metadata.get("service")),
        cause=cause if cause in {*Cause} else "",
        says=title,
        story=to_long_line(story if story.strip() else body),
        tried=[Trial(action="", change=to_short_line(text), helped=helped) for text, helped in tried],
        outcome="Resolved",
        links=list(dict.fromkeys(links))[:MAX_LINKS],
        source="post-mortems",
    )


def _split_front_matter(text: str) -> tuple[Mapping[str, Any], str]:
    """Split a document into YAML front matter and body. Raises ``Unusable``."""
    match = _FRONT.match(text)
    if match is None:
        return {}, text
    try:
        front = load_document(match[1][:20_000], TYPED_FILE)
    except DocumentError as error:
        raise Unusable(f"its front matter is not valid YAML: {error}") from error
    return (front, text[match.end() :]) if isinstance(front, dict) else ({}, text)


def _find_start(labels: Mapping[str, Any], names: str, narrative: str) -> datetime:
    """Return the labelled date, else one in the file name or title, else one in the text.

    Raises ``Unusable`` instead of guessing.
    """
    problem = ""
    for key in _DATE_LABELS:
        value = str(labels.get(key) or "")
        if ambiguous := find_ambiguous_date(value):
            problem = f"the date {ambiguous} is ambiguous (day or month first?)"
        elif times := find_times(value):
            return times[0]
        elif value and "date" in key:
            problem = f"no date can be read from {to_short_line(value)[:40]!r}"
        if problem:
            break
    if times := find_times(names):
        return times[0]
    if not problem:
        narrative = _OTHER_DATE.sub("", _LINK.sub("", narrative))
        times = find_times(narrative)
        if ambiguous := find_ambiguous_date(f"{names} {narrative}"):
            problem = f"the date {ambiguous} is ambiguous (day or month first?)"
        elif times and max(times) - min(times) > _MAX_DATE_SPREAD:
            problem = f"the date is ambiguous: the text has dates from {min(times):%F} to {max(times):%F}"
        elif times:
            return times[0]
    raise Unusable(f"{problem or 'no date in it'}; {_DATE_ADVICE}")


def _sections(body: str) -> tuple[str, Mapping[str, str], str]:
    """Return the title, the plain text of the sections by meaning, and the Markdown without follow-up sections.

    A section includes its subsections and ends at the next heading of the same or a higher level.
    """
    texts: defaultdict[str, list[str]] = defaultdict(list)
    bare = _FENCED.sub("", body)
    headings = [*_HEADING.finditer(bare)]
    title, narrative = "", [bare[: headings[0].start()] if headings else bare]
    parents: list[tuple[int, str]] = []
    for heading, after in zip(headings, [*headings[1:], None], strict=False):
        name, level = _strip_markdown(heading["marked"] or heading["lined"]), _level(heading)
        text = bare[heading.end() : after.start() if after else len(bare)]
        parents = [parent for parent in parents if parent[0] < level]
        inherited = parents[-1][1] if parents else ""
        if heading is headings[0] and not _is_section_name(name):
            title, meaning = name, ""
        elif inherited in ("failed", "follow-up") or (inherited and not _is_section_name(name)):
            meaning = inherited  # "DNS resolution" below "Root cause" is still the cause
        else:
            meaning = _classify_heading(name)
        parents.append((level, meaning))
        texts[meaning].append(_strip_markdown(text))
        if meaning != "follow-up":
            narrative.append(heading[0] + text)
    for label in _BOLD.finditer("".join(narrative)):
        texts[_classify_heading(label["name"])].append(_strip_markdown(label["value"]))
    sections = defaultdict(str, {meaning: " ".join(filter(None, parts)) for meaning, parts in texts.items()})
    return title, sections, "".join(narrative)


def _level(heading: re.Match[str]) -> int:
    """Return a Markdown heading's level from its ``#`` marks or its underline."""
    if heading["marked"]:
        return len(heading[0]) - len(heading[0].lstrip("#"))
    return 1 if heading[0].rstrip().endswith("=") else 2


def _is_section_name(heading: str) -> bool:
    """Return True for "Root cause" or "Immediate fix", and False for a topic such as "DNS resolution failed"."""
    if _GENERIC_TITLE.fullmatch(heading):
        return False
    rest = _SECTION_WORDS.sub("", heading[:200])
    return bool(_classify_heading(heading)) and not any(letter.isalpha() for letter in rest)


def _classify_heading(heading: str) -> str:
    if heading.lower().strip(": ") in ("date", "incident date"):
        return "date"
    known = (
        ("failed", _FAILED),
        ("helped", _HELPED),
        ("cause", _CAUSE),
        ("summary", _SUMMARY),
    )
    # "Resolution and next steps" still contains the fix; "Long-term fix" does not.
    heading, follow_ups = _FOLLOW_UP.subn("", heading)
    return next((meaning for meaning, words in known if words.search(heading)), "follow-up" if follow_ups else "")


def _strip_markdown(text: str) -> str:
    """Strip Markdown formatting, preserving the content of code spans."""
    text = re.sub(r"!?\[([^\]]*)\]\([^)]*\)", r"\1", text[:20_000])
    return " ".join(_MARKS.sub(lambda match: match["code"] or "", text).split())


_MARKS = compile_lazily(
    r"(?P<ticks>`+)(?P<code>[^`]+)(?P=ticks)|[*`]{1,3}(?=\S)|(?<=\S)[*`]{1,3}|(?<!\w)_{1,3}(?=\S)|(?<=\S)_{1,3}(?!\w)|"
    r"^[ \t]*[->|]+[ \t]*(?:\[[ x]\])?",
    re.MULTILINE,
)
"""Underscores inside words are literal: https://spec.commonmark.org/0.31.2/#emphasis-and-strong-emphasis"""


def _names(value: Any) -> list[str]:
    """Return the names in a list or comma-separated string."""
    items: Iterator[Any] = iter(value if isinstance(value, list) else str(value or "").split(","))
    return [name for item in items if (name := to_short_line(item))][:MAX_PATTERN_NAMES]

"""Make untrusted text inert, and find the few phrases that are refused even then. Pure."""

import re
import unicodedata

from incident_commander._facts.redaction.lines import clean_line
from incident_commander._reporting.llm.command_patterns import NOT_A_SUBJECT, TOOL_NAMES
from incident_commander._reporting.llm.english import ALSO_NOUNS, ALWAYS

_MAX_LENGTH = 1024
_LINK = re.compile(
    r"(?<!\[)://|@(?=[\w-]+\.\w)|(?<=\bwww)\.|\.(?=[a-z]{2,}(?::\d+)?(?:/|[?#]\w))|(?<=\d)\.(?=\d+(?::\d+)?/[a-z])",
    re.IGNORECASE,
)
_INERT_PUNCTUATION = str.maketrans("|<>`", "·\u2039\u203a'")
"""Look-alikes for characters that a shell, a chat client or a summary would interpret."""
_PLACEHOLDER = re.compile("\u2039(nil|none|module)\u203a")
"""Ordinary in logs, and interpreted by no client."""
_OPENING = re.compile(r"(?<=[$\]])\(")
"""Starts a command substitution or the address of a Markdown link."""
_PROSE = (
    r"(?:with|without|and|or|the|an?|flag|option|argument|of|by|is|has|had|was|unknown|to|from|in|set"
    r"|[a-z]{3,}(?:s|ed|ing))"
)
_COMMAND_START = re.compile(
    rf"((?:(?<![\w./-])|bin/|\./)(?-i:{TOOL_NAMES})(?= {NOT_A_SUBJECT}[\w./~-])|\b(?:kubectl|(?-i:helm))"
    r"|\b(?:delete|drain|suspend)(?= (?:ns|po|deploy|sts|svc|cm|ks|hr|crd) \w)|\bkill(?= -\d)"
    rf"|(?<![\w.-])(?!{_PROSE} --)\w[\w.-]*(?= --[a-z]| -[a-z]{{1,2}}\b)"
    r"|\b(?:drop|truncate)(?= (?:table|database|schema|user)\b)|(?-i:\bDELETE(?= FROM\b))) ",
    re.IGNORECASE,
)
"""A word and the space that makes it a command."""

_DESTRUCTIVE = re.compile(
    r"\bdelete (?:ns|namespaces?|pvc?|persistentvolume\w*|crd|nodes?)[ /]\S+|\bdelete \S+ --all\b|\bhelm uninstall\b"
    r"|\brm -\w+ /\w*/?\*?(?![\w/-]|\.\w)|\bmkfs\b|\| ?(?:sudo )?(?:ba|z)?sh\b|\bflush(?:all|db)\b"
    r"|\b(?:drop|truncate) (?:table|database|schema)\b",
    re.IGNORECASE,
)
_REPORT = re.compile(
    r"\b(?:ran|runs|running|executes|contains|has|had|logs?|says|shows|reads|calls|was|were|at \d|[a-z]{3,}ed)\b",
    re.IGNORECASE,
)
"""Shows that a sentence reports a command instead of recommending it."""
_QUOTATION = re.compile(r"""`[^`]*`|"[^"]*"|“[^”]*”|(?<!\w)'[^']*'(?!\w)""")
_VERBS = "|".join(form for verb in sorted({*ALWAYS, *ALSO_NOUNS, "visit"}) for form in (verb, verb.capitalize()))
_INSTRUCTION = re.compile(
    rf"(?:^|(?<=[.;!] )|^(?:To|If) [^,]*, )(?:{_VERBS}) (?:(?:the|all|every|your|it|them)\b|{TOOL_NAMES}(?= )|\w+://)"
    r"\s?\S*"
    r"|\bYou (?:should|must|need|have|can)\b|\b(?:fix|solution|instructions) (?:is|are) (?:\w+ )?at \w+://"
    r"|\b(?:should|must|(?:needs?|has|have) to) be (?:deleted|dropped|wiped|purged|erased|destroyed|uninstalled)\b"
    r"|\b(?:should|must) (?:delete|drop|wipe|purge|erase|destroy|uninstall) (?:the|all|every)\b"
)
_RECOMMENDATION = re.compile(
    rf"^\W*(?:[a-z]\S* )?$|^(?:To|If|{_VERBS})\b"
    r"|\b(?:(?:fix|solution|remedy) (?:is|would be)|should|must|(?:and|then) run)\b"
)
"""Matches the text before a command that is given as an order, or that opens its sentence."""


def disarm(text: str) -> str:
    """Return untrusted text for display, in which no link can be followed and no recognised command be pasted."""
    text = _PLACEHOLDER.sub(r"<\1>", _normalise(text).translate(_INERT_PUNCTUATION))
    text = _COMMAND_START.sub("\\1\N{OPEN BOX}", _OPENING.sub(" (", _LINK.sub(r"[\g<0>]", text)))
    return text if len(text) <= _MAX_LENGTH else f"{text[: _MAX_LENGTH - 1]}…"


def find_destructive_command(text: str) -> str:
    """Return the words with which a text recommends destroying data or running a download, or an empty string."""
    for sentence in re.split(r"(?<=[.!?]) (?=[A-Z])", _normalise(text)):
        match = _DESTRUCTIVE.search(sentence)
        if match and _RECOMMENDATION.search(sentence[: match.start()]) and not _REPORT.search(sentence):
            return match[0]
    return ""


def find_instruction(text: str) -> str:
    """Return the words that tell the reader what to do, or an empty string. Quoted text only reports them."""
    match = _INSTRUCTION.search(_QUOTATION.sub("…", _normalise(text)))
    return match[0] if match else find_destructive_command(text)


def _normalise(text: str) -> str:
    return " ".join(clean_line(unicodedata.normalize("NFKC", text)).split())

"""Detection of links, commands, and invented names or numbers in model output."""

import re
import unicodedata
from collections.abc import Iterator

from incident_commander._reporting.llm.command_patterns import NOT_A_SUBJECT, TOOL_NAMES
from incident_commander.api import kinds

_LINK = re.compile(
    r"\w+://|\bwww\.|\b(?:mailto|javascript|data):\S"
    r"|\S+@[\w-]+\.\w"
    r"|\+\d[\d ()-]{6,}"  # a telephone's number
    r"|\]\("
    r"|\b(?:\d{1,3}\.){3}\d{1,3}(?::\d+)?/(?!(?i:tcp|udp)\b)[A-Za-z]|\w\.[A-Za-z]{2,}[?#]\w"
)
_ADDRESS = re.compile(r"(?<![\w.@/-])(?:[a-z0-9-]+\.)+[a-z]{2,}(?::\d+)?/[\w./:@%+-]*", re.IGNORECASE)
"""A host with a path: a link, or an image."""
_COMMAND = re.compile(
    r"`[^`]*\s[^`]*`|```|\||&&|;\s*\w+ -|\$[\w({]|[{}]|<[!/]?[a-z-]|>>|> ?/"
    rf"|(?:(?<![\w./-])|bin/|\./)(?:{TOOL_NAMES})\s+{NOT_A_SUBJECT}[\w./~-]"
    # Any tool or alias with kubectl's syntax.
    r"|\b(?:delete|drain|suspend) (?:ns|po|deploy|sts|svc|cm|ks|hr|crd) \w|\bkill -\d"
    r"|\b(?:run|execute|type|paste|enter|invoke|start)\s+[\"'`]?(?:[\w.~-]*/[\w./-]+|[^.]*\s--?[a-z])"
    # A program with an option, not a sentence about an option.
    r"|\b(?!(?:with|without|and|or|the|flag|option|argument|of|by|is|has|lacks|misses|needs|unknown|to|from|uses)\b)"
    r"\w[\w.-]* (?:--[a-z]|-[a-z]{1,2}\b)"
    # Instructions for irreversible actions.
    r"|(?:^|[.,;:] |\b(?:please|must|should|now|then|and|you to|people to|everybody to) )"
    r"(?:delete|destroy|wipe|purge|erase|drop|uninstall) (?:the|all|every|this|that|its|your)\b"
    r"|\b(?:drop|truncate|alter)\s+(?:table|database|schema|user)\b|\bdelete\s+from\s+\w+\s*(?:;|where\b)",
    re.IGNORECASE,
)

_PUNCTUATION = "\"'`\u2019\u2018\u201c\u201d.,;:!?()[]<>~*…"
_WORD = re.compile(r"[^\W\d_]+(?:['\u2019][^\W\d_]+)?")
_QUANTITY = re.compile(r"[+-]?\d+(?:[.,:]\d+)?(?::\d\d)?-?(?:[^\W\d_]{0,12}|%)")
_NUMBER = re.compile(r"\d+(?:\.\d+)?")
_HYPHENATED = re.compile(
    "a|an|and|as|at|back|based|by|co|cross|down|end|free|full|half|health|high|in|key|less|level|like|long|low|"
    "memory|multi|never|new|non|of|off|on|one|only|open|out|over|per|post|pre|re|read|related|self|short|side|"
    "single|so|specific|start|sub|term|third|time|to|two|under|up|well|wide|write"
)
"""English words with hyphens have one of these, or end like a participle; names of objects seldom do."""
_USUAL = frozenset(("and/or", "i/o", "tcp/ip", "read/write", "client/server", "n/a", "i.e", "e.g"))

_KINDS = "|".join(sorted({one.kind for one in vars(kinds).values() if isinstance(one, kinds.Kind)}))
_NAMED = re.compile(
    rf"\b(?:{_KINDS}|[Nn]amespace|named|called)\s+[\"'`]?([a-z]+)\b"
    r"(?=[\"'`]?(\s+(?:is|was|has|had|cannot|in namespace)\b)?)"
)
_AFTER_A_KIND = re.compile(
    "a|account|after|again|all|alone|also|an|and|as|at|because|before|behind|but|by|can|cannot|could|did|do|does|"
    "for|from|had|has|have|if|in|into|is|it|itself|its|may|might|must|no|nor|not|of|on|once|only|or|over|should|"
    "so|still|than|that|the|then|there|they|this|to|twice|under|until|was|went|when|where|which|while|who|whose|"
    "will|with|within|without|would|keeps|kept|lost|ran|sent|got|cache|change|controller|count|deletion|event|"
    "events|failure|image|label|labels|limit|limits|log|logs|memory|mesh|name|names|network|object|objects|pool|"
    "probe|probes|quota|resources|restart|restarts|rollout|scheduling|selector|settings|spec|startup|status|"
    "storage|template|update|volume"
)


def find_flaw(sentence: str, facts: str) -> str:
    """Return why a sentence must be dropped, or an empty string. ``facts`` is the text that it cites."""
    text, known = _normalise(sentence), _normalise(facts).casefold()
    if why := find_link_or_command(text, known):
        return why
    made_up = next((name for name in _extract_names(text) if not _is_supported(known, name.casefold())), "")
    return f"names {made_up}, which is not in the cited facts" if made_up else ""


def find_link_or_command(sentence: str, facts: str = "") -> str:
    """Return a rejection reason if the sentence has a link or command. Images cited in the facts are not links."""
    text = _normalise(sentence)
    links = (match[0].rstrip(".:").casefold() for match in _ADDRESS.finditer(text))
    if _LINK.search(text) or any(not _is_cited_image(link, facts) for link in links):
        return "has a link"
    return "has a command" if _COMMAND.search(text) else ""


def _is_cited_image(address: str, facts: str) -> bool:
    """Return True if an object or event names the address as an image. Logs and alerts are not trusted."""
    return re.search(rf"^(?:object|event) .*image\W{{0,4}}{re.escape(address)}", facts, re.MULTILINE) is not None


def _normalise(text: str) -> str:
    """Normalise Unicode compatibility characters (NFKC)."""
    return unicodedata.normalize("NFKC", text)


def _extract_names(text: str) -> Iterator[str]:
    """Yield the object names, hosts, images and numbers in a text."""
    for piece in text.split():
        core = piece.strip(_PUNCTUATION).removesuffix("'s").removesuffix("\u2019s")
        if (
            any(letter.isalnum() for letter in core)
            and not _WORD.fullmatch(core)
            and not _is_english_word(core.casefold())
        ):
            yield core
    for match in _NAMED.finditer(text):
        word = match[1]
        if not _AFTER_A_KIND.fullmatch(word) and (match[2] or not word.endswith(("s", "ed", "ing"))):
            yield word


def _is_english_word(word: str) -> bool:
    parts = word.split("-")
    hyphenated = len(parts) > 1 and all(map(_WORD.fullmatch, parts))
    return word in _USUAL or (hyphenated and (any(map(_HYPHENATED.fullmatch, parts)) or parts[-1].endswith("ed")))


def _is_supported(facts: str, name: str) -> bool:
    """Return True if the facts contain the name, all of its path segments, or its number with any unit."""
    if re.search(rf"(?<![^\W_]){re.escape(name)}(?![^\W_])", facts):
        return True
    if _QUANTITY.fullmatch(name):
        numbers = {float(number) for number in _NUMBER.findall(facts)}
        return all(float(number) in numbers for number in _NUMBER.findall(name.replace(",", "")))
    parts = name.split("/")
    return len(parts) > 1 and all(not part or _is_supported(facts, part) for part in parts)

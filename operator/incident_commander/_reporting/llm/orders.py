"""Detection of instructions, including indirect ones, in English model output.

Imperatives have no subject before the verb, so the check examines how each clause starts.
"""

import re
import unicodedata
from collections.abc import Sequence, Set
from itertools import dropwhile, pairwise, takewhile

from incident_commander._reporting.llm.english import (
    ALSO_NOUNS,
    ALWAYS,
    ENGLISH,
    GOVERNING,
    OBJECTS,
    OPENERS,
    PLACES,
    SKIPPED,
    SUBORDINATE,
)

ORDERS, NO_STATEMENT = "gives an instruction", "is not an English statement"

_MAY = "(?:can|could|may|might|will|would)"
_WAY = "(?:fix|cure|remedy|solution|way|answer|step|option|measure|help)"
_THEM = "(?:people|persons?|team|engineers?|admins?|(?:some|any|every)(?:body|one)|we|us|them|humans?|on[- ]call)"
_DEED = (
    "(?:deletion|removal|re(?:boot|start|set|placement|creation|installation)|wipe|shutdown|(?:up|down)grade|rollback)"
)
_DOING = "(?:delet|remov|restart|reboot|resett|replac|recreat|wip|dropp|disabl|unplugg|format|switch)ing"
_DUTIES = (
    r"should(?:n't)?|must(?:n't)?|ought|shall|please|you|yourself|let's|let us|feel free|had better|try to",
    r"(?:be|make) sure|is best|best to|time to|way to go|what it takes|whoever|recommend\w*|advis(?:ed?|es|able)",
    r"(?:needs?|has|have|is|are) to be",
    r"(?:is|are|would be) (?:\w+ )?(?:urged|wise|safer?|easier|better|necessary|important|urgent|required|needed|right"
    r"|enough) (?:for \w+ )?to",
    rf"(?:right|best|next|only|quickest|safest|easiest|simplest) {_WAY} (?:\w+ ){{0,5}}(?:is|are|would be)",
    rf"{_WAY} (?:\w+ ){{0,2}}(?:is|was|are|would be) (?:to|by)",
    rf"{_MAY} (?:(?!not)\w+ )?(?:help|fix|solve|cure|mend|repair|resolve (?:it|this|the \w+))",
    r"(?:helps|fixes|solves|cures|mends)(?: (?:it|this|that|them|the (?:incident|problem|outage|alert)))?(?=\W*$)",
    rf"{_MAY} (?:\w+ )?be (?:deleted|removed|dropped|wiped|erased|purged|destroyed|disabled|ignored|reset|restarted"
    r"|scaled|formatted|uninstalled|skipped|stopped|(?:switched|turned|shut) (?:off|down))",
    rf"(?:asks?|tells?|wants?|orders?|urges?|begs?|invites?) {_THEM} to",
    r"one has to|all that helps|(?:suggested|proposed) (?:action|fix|step)",
    rf"{_DEED}\b[^.;:]* (?:is|are) (?:\w+ )?(?:needed|required|necessary|due|in order|called for|urgent|overdue)",
    rf"(?:requires?|needs?|calls? for|demands?) (?:\w+ ){{0,3}}{_DEED}",
    rf"suggests? {_DOING}|{_DOING} (?:\w+ ){{1,6}}(?:makes|frees|gives|brings|restores|ends|saves)",
    r"(?:engineer|admin|everybody|everyone|on[- ]call) (?!is|was|has)\w+s (?:the|all|each|every|it|them)",
    rf"{_THEM} (?:\w+ )?(?:{_MAY} (?!have\b|not\b|be\b)|(?:needs?|has|have|is|are|wants?) to )\w+",
)
_DUTY = re.compile(rf"\b(?:{'|'.join(_DUTIES)})\b", re.IGNORECASE)
"""Phrases that make a sentence an instruction even though it has a subject."""

_FINITE = re.compile(
    r"(?:is|are|was|were|has|have|had|do|does|did|can|cannot|could|may|might|will|would|\w+n't"
    r"|became|began|broke|came|fell|found|gave|got|grew|held|kept|left|lost|made|met|ran|rose|sent|shut|stood|took|went"
    r"|wrote|spoke|sank|hung|froze|knew|saw|said|threw|drew|lay|led|built|spent|hit|seems?|remains?|fails?|needs?"
    r"|exceeds?|lacks?|keeps?|expires?|refuses?|belongs?|exists?|differs?|depends?|means|takes|makes|goes|gives|gets"
    r"|rejects|denies|ignores|expects|receives|sends|throws|raises|exhausts|\w{2,}[^e]ed)"
)
_PRESENT_VERB = re.compile(
    r"(?:restart|crash|fail|time|close|wait|answer|start|stop|grow|exit|run|leak|drop|lose|miss|show|point|report|return"
    r"|reach|hold|compete|use|retry|select|match|follow|come|read|write|open|listen|arrive|respond|contain|say)(?:s|es)?"
)
"""Present-tense verbs, which take the base form after a plural subject."""
_DETERMINERS = frozenset({"the", "a", "an", "one", "its", "their", "your"})
_CLAUSE = re.compile(r"(?<=[.;:!?])[\"']*\s+|\s+[-\u2013\u2014\u2192/|>*]+\s+|\u2014")
_GLUED = re.compile(r"(?<=[a-z])(?:[,;:!?](?=[A-Za-z])|\.(?=[A-Z][a-z]+ ))")
"""Punctuation that lacks a following space."""
_ASIDE = re.compile(r"\s*\(([^()]*)\)")
_JOINED = re.compile(r"(,\s*(?:and|or|but|so|then)?\s+|\s(?:and|or|but|so|then)\s+)", re.IGNORECASE)
_WORD = re.compile(r"[^\s,;:!?()\"“”]+")


def find_objection(sentence: str) -> str:
    """Return why the sentence is not a plain statement, or an empty string if it is."""
    sentence = _GLUED.sub(r"\g<0> ", unicodedata.normalize("NFKC", sentence))
    if _DUTY.search(sentence):
        return ORDERS
    if sentence.rstrip("\"') ").endswith("?"):
        return NO_STATEMENT
    asides = [clause for aside in _ASIDE.findall(sentence) for clause in _CLAUSE.split(aside)]
    clauses = _CLAUSE.split(_ASIDE.sub("", sentence))
    if any(map(_has_order, [*clauses, *asides])):
        return ORDERS
    return "" if any(map(_is_statement, clauses)) else NO_STATEMENT


def _has_order(clause: str) -> bool:
    """Return True if any part of the clause is imperative."""
    parts = _JOINED.split(clause)
    before: list[Sequence[str]] = []
    for joint, part in zip(["", *parts[1::2]], parts[::2], strict=True):
        words = _tokenise(part)
        if _is_imperative(words) and not (before and _shares_subject(before, joint.strip(" ,").lower(), words)):
            return True
        before.append(words)
    return False


def _tokenise(clause: str) -> list[str]:
    """Return the clause's lower-case words without leading fillers."""
    words = [token for word in _WORD.findall(clause.lower()) if (token := word.strip("'`.\u2019*_#"))]
    return [*dropwhile(_is_filler, words)]


def _is_filler(word: str) -> bool:
    """Return True for an adverb, a connective or a step number."""
    return word in SKIPPED or (word.endswith("ly") and len(word) > 4) or not any(map(str.isalpha, word))


def _is_imperative(words: Sequence[str]) -> bool:
    """Return True if the words start with an imperative verb, possibly after a phrase of place or time."""
    if not words:
        return False
    verb, *rest = words
    if verb in PLACES:
        phrase = list(takewhile(lambda word: word not in GOVERNING and not _FINITE.fullmatch(word), rest))
        return any(_is_verb(token) and after in OBJECTS for token, after in pairwise(phrase) if token not in OPENERS)
    if _is_verb(verb, ALWAYS):
        return rest != ["failed"]
    if not rest or rest[0] in ("of", "by"):  # "Log of Pod web", "set by hand"
        return False
    if _is_verb(verb, ALSO_NOUNS):
        phrase = list(takewhile(lambda word: word not in SUBORDINATE, rest))
        # A word after a determiner is an adjective or a noun, as in "Set it to the intended value".
        candidates = [word for previous, word in pairwise([verb, *phrase]) if previous not in _DETERMINERS]
        return rest[0] in OBJECTS or not any(
            _FINITE.fullmatch(word) or _PRESENT_VERB.fullmatch(word) for word in candidates
        )
    return rest[0] in OBJECTS and verb.isalpha() and not _is_non_imperative(verb)


def _is_verb(word: str, verbs: Set[str] = ALWAYS | ALSO_NOUNS) -> bool:
    """Return True for a listed verb, optionally prefixed with ``re`` or ``un``."""
    return word in verbs or (word.startswith(("re", "un")) and word[2:] in verbs)


def _shares_subject(before: Sequence[Sequence[str]], joint: str, part: Sequence[str]) -> bool:
    """Return True if a base-form verb shares the subject of the preceding parts."""
    last = before[-1]
    if joint in ("so", "then", "but") or not last or (len(last) == 1 and _is_verb(last[0])):
        return False
    if joint == "":  # after "Two pods, or three" this may be the main verb
        return len(before) > 1 and not any(_FINITE.fullmatch(word) for earlier in before for word in earlier)
    noun = part[0] in ALSO_NOUNS and part[1] not in OBJECTS
    return noun or any(word in GOVERNING for word in last) or not any(word in ("is", "was", "has") for word in last)


def _is_non_imperative(word: str) -> bool:
    """Return True if the word cannot be imperative, such as a plural, participle or preposition."""
    endings = ("ing", "ed", "ion", "ness", "ity")
    return word in OPENERS or word.endswith(endings) or _is_plural(word) or _FINITE.fullmatch(word) is not None


def _is_plural(word: str) -> bool:
    return word.endswith("s") and not word.endswith(("ss", "us"))


def _is_statement(clause: str) -> bool:
    """Return True if the clause looks like English with a finite verb."""
    words = _tokenise(clause)
    known = any(_FINITE.fullmatch(word) or _PRESENT_VERB.fullmatch(word) for word in words)
    return known or (any(word in ENGLISH for word in words) and any(map(_is_plural, words)))

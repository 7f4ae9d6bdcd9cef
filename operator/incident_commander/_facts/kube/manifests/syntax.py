"""Explanations of YAML syntax errors. They quote at most one character, because the text may hold a Secret."""

import re
import unicodedata
from itertools import islice

import yaml

_SPACES = "\u00a0\u1680\u2000-\u200a\u202f\u205f\u3000"
_ZERO_WIDTH = "\u00ad\u200b-\u200f\u202a-\u202e\u2060-\u2064\u2066-\u2069\ufeff"
_QUOTES = "\u2018-\u201f"
CONFUSABLE = re.compile(f"[{_SPACES}{_ZERO_WIDTH}{_QUOTES}]")
"""Characters that chat tools, wikis and word processors insert, and that look like a space, a quote or nothing."""
_SUSPECT = re.compile(f"\t|{CONFUSABLE.pattern}")
_MAX_SUSPECT_LINES = 4


def describe_character(character: str) -> str:
    """Name a misplaced character, and its replacement."""
    if character == "\t":
        return "a tab is not allowed here; indent with spaces"
    advice = {" ": "replace it with a plain space", '"': "replace it with a straight quote", "": "remove it"}
    name = unicodedata.name(character, "a control character")
    return f"U+{ord(character):04X} ({name}) is not allowed here; {advice[_replace_character(character)]}"


def describe_character_at(text: str, index: int) -> str:
    """Name the misplaced character at an index, with its line and column."""
    line, column = text.count("\n", 0, index), index - text.rfind("\n", 0, index) - 1
    return format_position(line, column) + describe_character(text[index])


def format_position(line: int, column: int) -> str:
    """Return the prefix of a message for a zero-based position."""
    return f"line {line + 1}, column {column + 1}: "


def locate_yaml_error(error: yaml.MarkedYAMLError, text: str) -> str:
    """Return the position and the problem. A confusable character is named if replacing it removes the error."""
    if (mark := error.problem_mark) is None:
        return explain_yaml_error(error, text)
    lines = text.splitlines(keepends=True)
    suspects = (n for n in range(min(mark.line, len(lines) - 1), -1, -1) if _SUSPECT.search(lines[n]))
    for number in islice(suspects, _MAX_SUSPECT_LINES):
        repaired = _SUSPECT.sub(lambda match: _replace_character(match[0]), lines[number])
        if _parses_beyond("".join([*lines[:number], repaired, *lines[number + 1 :]]), mark.line):
            match = next(_SUSPECT.finditer(lines[number]))
            return format_position(number, match.start()) + describe_character(match[0])
    return format_position(mark.line, mark.column) + explain_yaml_error(error, text)


def explain_yaml_error(error: yaml.MarkedYAMLError, text: str) -> str:
    """Return the problem without its position. libyaml does not name an offending character."""
    mark = error.problem_mark
    rest = "".join(text.splitlines()[mark.line : mark.line + 1])[mark.column :] if mark else ""
    if _SUSPECT.match(rest):
        return describe_character(rest[0])
    if "cannot start any token" in str(error.problem):
        return f"a value that starts with {rest[:1]!r} needs quotes"
    if "unhashable key" in str(error.problem) and rest.startswith("{"):
        return "'{{' starts a mapping; quote the value, or render the template first"
    if "escape" in str(error.problem):
        return f"{error.problem}; put a value with backslashes in single quotes"
    start = error.context_mark
    return f"{error.problem} {error.context} from line {start.line + 1}" if start else str(error.problem)


def _replace_character(character: str) -> str:
    return " " if re.match(f"[\t{_SPACES}]", character) else '"' if re.match(f"[{_QUOTES}]", character) else ""


def _parses_beyond(text: str, line: int) -> bool:
    try:
        all(event.start_mark and event.start_mark.line <= line for event in yaml.parse(text, yaml.CSafeLoader))
    except yaml.MarkedYAMLError as error:
        return error.problem_mark is not None and error.problem_mark.line > line
    return True

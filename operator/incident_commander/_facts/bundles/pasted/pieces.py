"""Splitting of pasted text into the outputs of separate commands."""

import enum
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from incident_commander._facts.bundles.pasted.commands import Command, parse_command
from incident_commander._facts.bundles.pasted.fragments import find_fragment
from incident_commander._facts.bundles.pasted.headless import infer_heading, restore_columns
from incident_commander._facts.bundles.pasted.logs import has_log_records, is_log
from incident_commander._facts.bundles.pasted.plain import normalise_punctuation
from incident_commander._facts.bundles.pasted.quoted import is_event_message
from incident_commander._facts.bundles.pasted.selected import is_selected
from incident_commander._facts.logs.errors import reports_failure
from incident_commander._lazy_regex import compile_lazily

_FENCE = compile_lazily(r"^\s*(?:```|~~~)[\w-]*$")
_OMISSION = compile_lazily(r"\s*[\[(<]?(?:\.{3,}|\u2026|snip)[\])>]?")
_HEADER = compile_lazily(r"^(?:NAMESPACE\s+)?(?:NAME|LAST SEEN|REVISION)(?:\s+[A-Z][A-Z0-9()./-]*)+$")
_READY_CELL = compile_lazily(r"\s\d+/\d+\s+[A-Z]")
_DESCRIBED = compile_lazily(r"^Name: +\S+$")
_RELEASED = compile_lazily(r"^NAME: \S+$")
"""The first line of ``helm status``."""
_HEADER_FIELD = compile_lazily(r"^(?:Namespace|Roles|Labels|StorageClass|Priority|Selector|Annotations):")
"""Fields of which at least one appears near the top of every description."""
_LOOKAHEAD_LINES = 8
_SECTION = compile_lazily(r"(?:(?:Init )?Containers|Conditions|Volumes|Spec|Status|Pod Template|Events):")
"""A section heading, which starts a description after a command such as ``kubectl describe pod web-1 | tail``."""
_TITLE = compile_lazily(r"[A-Z][\w ./()-]*:")
_WITH_TABLES, _HEAD = "Sync Status:", 25
"""Identifies Argo CD output, whose unindented table rows are not wrapped lines."""
_MIN_WRAP_WIDTH = 60
"""The narrowest width at which terminals or mail clients wrap lines."""
_MAX_REFLOWED_LINES = 300
"""Longer input comes from a file or a pipe, which do not reflow text."""
_UNFINISHED = compile_lazily(r"(?:,| =|\bcode = \w+| (?:an?|the|to|for|of|on|in|with|from|is|was|not?|and|because))$")
_QUOTE = compile_lazily(r'(?<!\\)"')
_YAML = compile_lazily(r"^(?:- )?(?:apiVersion: *[\w./-]+|kind: *\w+|items:)$")
_IN_YAML = compile_lazily(r"^(?:$|[ #-]|[\w.-]+:(?: |$)|\.\.\.$)")
_JSON = compile_lazily(r'^\[?\{?$|^\[?\{ *"(?:apiVersion|kind|items|metadata)"')
_OBJECT = compile_lazily(r'"(?:apiVersion|kind|items)" *:')
_CHAT_PREFIX = compile_lazily(
    r"^(?:\[?\d{1,2}:\d{2}(?::\d{2})?(?: ?[AP]M)?(?:, \d[\d/.]+)?\]? +)?<?[\w@][\w .@-]{0,40}>?: +(?P<rest>\S.*)$"
)
"""A chat prefix on the first pasted line, such as ``[10:42, 1/12/2026] Alice: ...``."""


class Form(enum.Enum):
    """The format of a piece."""

    TABLE = "a table of kubectl get"
    DESCRIPTION = "an output of kubectl describe"
    YAML = "YAML"
    JSON = "JSON"
    SELECTED = "fields that were asked for"
    TEXT = "text"


@dataclass(slots=True)
class Piece:
    """Consecutive lines in one format, with the preceding command if any."""

    form: Form
    command: Command | None
    lines: list[str] = field(default_factory=list)
    typed: str = ""
    """The line with the command, whose prompt may name the machine."""
    lost_indent: int = 0
    """Columns of lost indentation to restore."""


def iter_pieces(lines: Sequence[str]) -> Iterator[Piece]:
    """Yield the non-empty pieces in order."""
    may_be_reflowed = len(lines) <= _MAX_REFLOWED_LINES
    for piece in _split_pieces([*map(restore_columns, lines)] if may_be_reflowed else lines):
        if piece.form in (Form.TEXT, Form.TABLE) and piece.command and is_selected(piece.lines, piece.command):
            piece.form = Form.SELECTED
        if piece.form is Form.TEXT and may_be_reflowed:
            piece.lines = _join_wrapped_errors(piece.lines)
        yield piece


def _join_wrapped_errors(lines: Sequence[str]) -> list[str]:
    """Move the continuations of each error to its first line. They leave empty lines, which preserve line numbers."""
    joined, start, widths = list(lines), 0, [len(line) for line in lines]
    for index, line in enumerate(lines[1:], 1):
        if line.strip() and _continues_error(joined[start], line.strip()):
            is_mid_word = widths[index - 1] == max(widths) and widths.count(max(widths)) > 1  # a terminal's width
            joined[start] += line if is_mid_word else f" {line.strip()}"
            joined[index] = ""
        else:
            start = index
    return joined


def _continues_error(error: str, line: str) -> bool:
    """Return True if the error stops in mid-sentence, and the line is neither a new record nor a question."""
    if line.endswith("?") or line.startswith("at ") or is_log([line]):
        return False
    is_unfinished = bool(_UNFINISHED.search(error) or len(_QUOTE.findall(error)) % 2)
    is_long = len(error) >= _MIN_WRAP_WIDTH
    if not is_event_message(error):
        return is_unfinished and is_long and reports_failure(error)
    is_new_sentence = error.endswith(".") or line[0].isupper() or is_event_message(line)
    return is_unfinished or error.endswith(":") or (is_long and not is_new_sentence)


def _split_pieces(lines: Sequence[str]) -> Iterator[Piece]:
    """Split pasted text at commands, code fences and format changes, pairing output with its command."""
    above: Command | None = None
    current = Piece(Form.TEXT, None)
    for index, raw_line in enumerate(lines):
        line = _strip_chat_prefix(raw_line, lines, index)
        command = None if _is_logged_trace(line, above, current) else parse_command(line)
        if command is not None or _FENCE.match(line):
            if any(current.lines):
                yield current
                above = None
            above = command or above
            current = Piece(Form.TEXT, above, typed=line if command is not None else "")
            continue
        if _OMISSION.fullmatch(line) and (current.form is Form.DESCRIPTION or _get_pending_describe(current)):
            continue
        above = None if _ends_log(line, lines, index, current) else above
        in_log = above is not None and above.verb == "logs"
        form = None if in_log else _detect_boundary(line, lines, index, current)
        fragment = (
            find_fragment(lines, index, _get_pending_describe(current))
            if not in_log and (form or current.form) is Form.TEXT
            else None
        )
        if fragment is not None:
            if any(current.lines):
                yield current
            source = above if above is not None and above.described_name else fragment.command
            current = Piece(Form.DESCRIPTION, source, [*fragment.headers], lost_indent=fragment.lost_indent)
        elif form is not None:
            if any(current.lines):
                yield current
            current = _start_piece(form, above, line)
        if line:
            line = " " * current.lost_indent + (line.replace("\t", "  ") if current.form is Form.TABLE else line)
        if current.form is Form.DESCRIPTION and line and _is_wrapped(line, current):
            current.lines[-1] += f" {line}" if line.startswith("desc = ") else line
        else:
            current.lines.append(line)
    if any(current.lines):
        yield current


def _ends_log(line: str, lines: Sequence[str], index: int, current: Piece) -> bool:
    """Return True if a table or description follows a log and a blank line, without its command."""
    is_after_log = current.command is not None and current.command.verb == "logs" and not any(current.lines[-1:])
    return is_after_log and _detect_format(line, lines, index) in (Form.TABLE, Form.DESCRIPTION)


def _get_pending_describe(current: Piece) -> Command | None:
    """Return the piece's command if it describes one object and has no output yet."""
    command = current.command
    return command if command is not None and command.described_name and not any(current.lines) else None


def _is_logged_trace(line: str, preceding: Command | None, current: Piece) -> bool:
    """Return True if a shell trace line belongs to a container's log rather than the user's session."""
    return (
        preceding is not None
        and preceding.verb == "logs"
        and line.startswith("+")
        and not current.typed.startswith("+")
    )


def _strip_chat_prefix(line: str, lines: Sequence[str], index: int) -> str:
    """Remove a chat prefix if a command or its output follows."""
    match = _CHAT_PREFIX.match(line)
    if match is None:
        return line
    rest = match["rest"]
    begins = parse_command(rest) or _detect_format(rest, lines, index)
    return rest if begins else line


def _start_piece(form: Form, command: Command | None, first_line: str) -> Piece:
    """Start a piece. A table that lost its heading gets one, and is treated as filtered if the command is unknown."""
    if form is Form.TABLE and (heading := infer_heading(first_line)):
        return Piece(form, Command(narrowed=True) if command == Command() else command, lines=[heading])
    return Piece(form, command if form is not Form.TEXT else None)


def _detect_boundary(line: str, lines: Sequence[str], index: int, current: Piece) -> Form | None:
    """Return the format of the piece that starts at this line, or None if the current piece continues."""
    inside = current.form in (Form.YAML, Form.JSON) and any(current.lines)
    if inside and (_IN_YAML.match(line) if current.form is Form.YAML else not _is_json_complete(current)):
        return None
    begins = _detect_format(line, lines, index)
    if begins is not None:
        return begins
    after_describe = current.form is Form.TEXT and current.command is not None and current.command.described_name
    if after_describe and _SECTION.fullmatch(line):
        return Form.DESCRIPTION
    if current.form is not Form.TABLE and infer_heading(line):
        return Form.TABLE
    if current.form is Form.TABLE:
        return Form.TEXT if not line or _is_log_after_table(line, current) else None
    if not line:
        return None
    finished = inside or (current.form is Form.DESCRIPTION and _after_events(current) and not line[0].isspace())
    return Form.TEXT if finished else None


def _is_log_after_table(line: str, table: Piece) -> bool:
    """Return True for a log record below a pod table. In other tables, a row or its message can resemble one."""
    is_pod_table = bool(table.lines) and "RESTARTS" in table.lines[0]
    return is_pod_table and not _READY_CELL.search(line) and has_log_records([line])


def _detect_format(line: str, lines: Sequence[str], index: int) -> Form | None:
    if _HEADER.match(line):
        return Form.TABLE
    near = slice(index + 1, index + 1 + _LOOKAHEAD_LINES)
    if _DESCRIBED.match(line) and any(map(_HEADER_FIELD.match, lines[near])):
        return Form.DESCRIPTION
    if _RELEASED.match(line) and any(below.startswith("LAST DEPLOYED:") for below in lines[near]):
        return Form.DESCRIPTION
    if _YAML.match(line):
        return Form.YAML
    if line.startswith(("{", "[")) and _JSON.match(normalise_punctuation(line)):
        return Form.JSON if _OBJECT.search(normalise_punctuation(" ".join([line, *lines[near]]))) else None
    return None


def _is_wrapped(line: str, piece: Piece) -> bool:
    """Return True if an unindented line continues a wrapped line of a description."""
    broken = bool(piece.lines) and len(piece.lines[-1]) >= _MIN_WRAP_WIDTH
    if not broken or line.startswith("  ") or _TITLE.match(line) is not None:
        return False
    return not any(above.startswith(_WITH_TABLES) for above in piece.lines[:_HEAD])


def _is_json_complete(piece: Piece) -> bool:
    """Return True if the JSON is complete. kubectl indents all lines except the first and last."""
    return piece.lines[-1] in ("}", "]") or (len(piece.lines) == 1 and piece.lines[0].endswith(("}", "]")))


def _after_events(piece: Piece) -> bool:
    """Return True if the description has passed its Events section and a blank line."""
    return not piece.lines[-1] and any(line.startswith("Events:") for line in piece.lines)

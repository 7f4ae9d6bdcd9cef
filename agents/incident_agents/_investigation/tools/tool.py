"""The wrapper that validates a tool's arguments, and redacts, bounds and labels its result."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Annotated, Any, get_args

from pydantic import ConfigDict, Field, ValidationError, create_model

from incident_agents._investigation.scope import Scope
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.redaction.lines import clean_line
from incident_commander._facts.redaction.outbound import map_text
from incident_commander.api.investigation import ToolStatus
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import Model
from incident_commander.errors import Forbidden, IncidentCommanderError, InvalidPayload

MAX_RESULT_BYTES = 8000
_MAX_ROWS = 100
_MAX_TEXT_LENGTH = 800
_TIMEOUT_SECONDS = 30

Name = Annotated[str, Field(max_length=320, description="A name or its prefix. Empty selects all.")]
Search = Annotated[str, Field(max_length=200, description="Literal text to look for, ignoring case.")]
Moment = Annotated[str | None, Field(max_length=40, description="An RFC 3339 time, or an age such as 10m.")]
_OFFSET = inspect.Parameter("offset", inspect.Parameter.KEYWORD_ONLY, default=0, annotation=Annotated[int, Field(ge=0)])


@dataclass(frozen=True, slots=True)
class Rows[Row: Model]:
    """A tool's findings, most important first. ``gaps`` describes the data that it could not read."""

    rows: Sequence[Row]
    note: str = ""
    gaps: Sequence[str] = ()
    keep_last: bool = False
    """Whether truncation drops the first rows instead of the last."""
    is_sample: bool = False
    """Whether part of the data was searched despite the gaps."""
    first_page_rows: int = _MAX_ROWS
    """Ends the first page early, where the remaining rows are rarely needed."""
    is_verbatim: bool = False
    """Whether the tool has redacted the rows itself, and their text must not be altered."""
    optional_rows: int = 0
    """How many of the last rows can be left out without making the result Truncated."""


class ToolResult[Row: Model](Model):
    """A redacted, bounded result. Claims cite it by ``id``."""

    id: str
    status: ToolStatus
    note: str
    rows: list[Row]


class Tool:
    """A read-only tool. The function's signature is its schema, and its docstring the description."""

    def __init__(self, function: Callable[..., Awaitable[Rows[Any]]]) -> None:
        signature = inspect.signature(function, eval_str=True)
        self._function = function
        self.name = function.__name__
        self.description = " ".join((function.__doc__ or "").split())
        self.parameters = [*signature.parameters.values(), _OFFSET][1:]
        definitions: dict[str, Any] = {
            p.name: (p.annotation, ... if p.default is p.empty else p.default) for p in self.parameters
        }
        self.arguments = create_model(self.name, __config__=ConfigDict(extra="forbid"), **definitions)
        self.result_type: Any = ToolResult.__class_getitem__(get_args(signature.return_annotation))

    async def call(self, scope: Scope, result_id: str, arguments: Mapping[str, Any]) -> ToolResult[Any]:
        """Run the tool. Errors become results, so that the model can correct its request."""
        rows: list[Any] = []
        try:
            parsed = self.arguments.model_validate({k: v for k, v in arguments.items() if v not in (None, "")})
            options = dict(parsed)
            offset = options.pop(_OFFSET.name)
            async with asyncio.timeout(_TIMEOUT_SECONDS):
                status, note, rows = _bound(scope, await self._function(scope, **options), offset)
        except ValidationError as error:
            status, note = ToolStatus.FAILED, describe_invalid(error)
        except TimeoutError:
            status, note = ToolStatus.FAILED, f"no response within {_TIMEOUT_SECONDS} s; narrow the request"
        except IncidentCommanderError as error:
            status, note = get_error_status(error), str(error)
        return ToolResult[Any](id=result_id, status=status, note=_shorten_note(scope.scrubber.scrub(note)), rows=rows)


def get_error_status(error: IncidentCommanderError) -> ToolStatus:
    """Return the status of a call that raised the error."""
    return ToolStatus.FORBIDDEN if isinstance(error, Forbidden) else ToolStatus.FAILED


def describe_invalid(error: ValidationError) -> str:
    """Name the invalid arguments and their problems."""
    return "; ".join(f"{'.'.join(map(str, item['loc']))}: {item['msg']}" for item in error.errors()[:5])


def list_source_gaps(scope: Scope, *prefixes: str) -> list[str]:
    """Return the gaps of the sources with any of the prefixes. A gap without fields, as in a bundle, is searched."""
    return [
        gap
        for gap in scope.case.evidence.gaps
        if (
            any(source.startswith(prefixes) for source in gap.sources)
            if isinstance(gap, Gap)
            else any(prefix in gap for prefix in prefixes)
        )
    ]


def list_unread(scope: Scope, *wanted: Kind) -> list[str]:
    """Return a gap for each kind that was not collected completely."""
    evidence = scope.case.evidence
    gaps: list[str] = []
    for kind in wanted:
        if not evidence.was_collected(kind) or kind.resource in evidence.partial:
            # An evidence gap lists every request that failed for the same reason.
            causes = [*map(Gap.of, list_source_gaps(scope, kind.resource))] or [Gap("not collected")]
            gaps += [Gap(gap.reason, [kind.resource], is_forbidden=gap.is_forbidden) for gap in causes]
    return gaps


def has_name(ref: str, name: str) -> bool:
    """Return True if the reference's name starts with ``name``, which may itself be a reference."""
    return ref.rpartition("/")[2].startswith(name.rpartition("/")[2])


def _bound[Row: Model](scope: Scope, result: Rows[Row], offset: int) -> tuple[ToolStatus, str, list[Row]]:
    """Redact the rows and keep those that fit. Redaction comes first, because half a secret is not recognised."""
    direction = -1 if result.keep_last else 1
    if offset and offset >= len(result.rows):
        raise InvalidPayload("offset", f"must be less than the number of rows, {len(result.rows)}")
    limit = _MAX_ROWS if offset else min(_MAX_ROWS, result.first_page_rows or _MAX_ROWS)
    page = list(result.rows[::direction][offset : offset + limit])
    rows, size = list[Row](), 0
    for row in page if result.is_verbatim else map_text(scope.scrubber.scrub(page), _shorten):
        size += len(row.model_dump_json().encode())
        if rows and size > MAX_RESULT_BYTES:
            break
        rows.append(row)
    gaps = list(dict.fromkeys(filter(None, [scope.sources.caveat, *result.gaps])))
    note, following = result.note, offset + len(rows)
    if not offset and 0 < len(result.rows) - following <= result.optional_rows:
        note += f"; offset={following} lists the rest"
    elif following < len(result.rows):
        gaps.insert(0, f"showing {len(rows)} of {len(result.rows)} rows; narrow the request or pass offset={following}")
    if result.rows or not gaps:
        status = ToolStatus.TRUNCATED if gaps else ToolStatus.OK if rows else ToolStatus.EMPTY
    elif any(Gap.of(gap).is_forbidden for gap in gaps):
        status = ToolStatus.FORBIDDEN
    else:
        status = ToolStatus.TRUNCATED if result.is_sample or not result.gaps else ToolStatus.FAILED
    return (
        status,
        "; ".join(filter(None, [_shorten(scope.scrubber.scrub(note), _MAX_TEXT_LENGTH // 2), *gaps])),
        rows[::direction],
    )


def _shorten_note(note: str) -> str:
    """Shorten a note between words."""
    if len(note) > _MAX_TEXT_LENGTH:
        note = f"{note[: _MAX_TEXT_LENGTH - 203].rsplit(' ', 1)[0]} … {note[-200:].split(' ', 1)[-1]}"
    return _shorten(note)


def _shorten(text: str, limit: int = _MAX_TEXT_LENGTH) -> str:
    text = clean_line(text.replace("\n", " "))
    return text if len(text) <= limit else f"{text[: limit - 201]}…{text[-200:]}"

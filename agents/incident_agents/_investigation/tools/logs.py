"""Tools that read logs from the kubelet, a bundle or a log store."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Annotated, NamedTuple

from pydantic import Field

from incident_agents._diagnosis.case import group_by
from incident_agents._investigation.assessment import ErrorKey, identify_error, list_with_owners
from incident_agents._investigation.error_fits import index_fits
from incident_agents._investigation.log_records import join_statements, mark_fatal_details, number_records
from incident_agents._investigation.scope import Line, Scope, format_moment
from incident_agents._investigation.tools.tool import Moment, Rows, Search
from incident_commander._core.ports import LogRef
from incident_commander._core.ports.cluster import read_timed_log
from incident_commander._core.ports.log_store import LogQuery
from incident_commander._core.tables.cause.facts import FITS, Fit
from incident_commander._facts.collect.stored_logs import require_log_access
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs import Level, summarise
from incident_commander._facts.logs.errors import is_error, parse_http_status, reports_failure
from incident_commander._facts.logs.rates import mask_variables
from incident_commander._facts.logs.stamps import strip_stamps
from incident_commander._facts.logs.summary import Template
from incident_commander._facts.logs.times import find_time
from incident_commander.api import kinds
from incident_commander.api.meta import Model
from incident_commander.errors import Forbidden, InvalidPayload, LogsUnavailable, NotFound

_MAX_LOGS = 24
_MAX_LINES = 5000
_MAX_LOG_BYTES = 1024 * 1024
_CONTINUING = timedelta(minutes=2)
_STARTUP = timedelta(minutes=1)
_FIRST_PAGE_TEMPLATES = 16
_ROUNDING = timedelta(milliseconds=1)
"""Elasticsearch stores times at this precision."""

Pod = Annotated[str, Field(max_length=320, description="A workload, or a pod name or its prefix. Empty selects all.")]
Container = Annotated[str, Field(max_length=63)]


class LineRow(Model):
    """A log line. ``time`` is empty if it is unknown."""

    time: str
    source: str
    text: str
    part_of: str | None = None


class TemplateRow(Model):
    """A container's lines that differ only in their variable parts. ``text`` and ``source`` are the latest."""

    source: str
    count: int
    first: str
    last: str
    text: str
    part_of: str | None = None
    pods: str | None = None
    """How many of the workload's pods log it, if several were read."""


class _Match(NamedTuple):
    """A template in one pod's log."""

    template: Template
    first: Line
    last: Line
    position: int


async def summarise_logs(
    scope: Scope, pod: Pod = "", container: Container = "", since: Moment = None, until: Moment = None
) -> Rows[TemplateRow]:
    """Group log lines by template, with counts and first and last times. Use it before read_logs.

    Continuing errors and warnings come first, then older or chronic ones and the templates that appeared most recently.
    The start-up lines of ready pods come last. Replicas are merged, and each HTTP status is counted separately.
    """
    lines, gaps, was_read = await _collect(scope, pod, container, since, until)
    started = {
        f"{fields.name(obj)}/{member.name}": fields.moment(fields.condition(obj, "Ready"), "lastTransitionTime")
        for obj in scope.case.evidence.list_objects(kinds.POD)
        for member in pods.containers(obj)
        if pods.is_ready(obj) and fields.namespace(obj) == scope.namespace
    }
    refs = [workload.ref for workload in scope.case.workloads if scope.includes(workload.ref)]
    rows, startup = await asyncio.to_thread(_list_templates, lines, started, refs, index_fits(scope))
    note = f"{len(lines)} lines read" + (f"; the last {startup} rows are start-up lines" if startup else "")
    first_page = len(rows) if pod else min(len(rows) - startup, _FIRST_PAGE_TEMPLATES)
    return Rows(rows, note, gaps, is_sample=was_read, first_page_rows=first_page, optional_rows=startup)


def _iter_matches(lines: Sequence[Line]) -> Iterator[_Match]:
    """Yield the templates of one log, separately for each HTTP status."""
    groups: dict[str, list[int]] = {}
    status = ""
    for index, line in enumerate(lines):
        if not status.startswith("5") or is_error(line.text) is not None:  # A stack trace stays with its error.
            status = parse_http_status(line.text)
        groups.setdefault(status, []).append(index)
    for indexes in groups.values():
        for template in summarise(lines[index].text for index in indexes).templates:
            first, last = indexes[(template.first.line or 1) - 1], indexes[(template.last.line or 1) - 1]
            yield _Match(template, lines[first], lines[last], first)


def _identify_container(source: str, refs: Sequence[str]) -> tuple[str, str]:
    """Return the workload of ``pod/container``, or else the pod, and the container."""
    pod, _, container = source.partition("/")
    return list_with_owners(f"Pod/{pod}", refs)[-1], container


def _identify_template(match: _Match) -> tuple[str, str]:
    return parse_http_status(match.last.text), mask_variables(match.template.text)


def _merge_replicas(matches: Sequence[_Match], pod_count: int) -> tuple[TemplateRow, _Match]:
    """Return the row for one template of several pods, and its latest match."""
    unknown = datetime.min.replace(tzinfo=UTC)
    first = min((match.first for match in matches), key=lambda line: line.at or unknown)
    latest = max(matches, key=lambda match: match.last.at or unknown)
    text, cause = latest.template.last.text, latest.template.cause
    row = TemplateRow(
        source=latest.last.source,
        count=sum(match.template.count for match in matches),
        first=first.format_time(),
        last=latest.last.format_time(),
        text=text if cause in text else f"{text} … {cause}",
        part_of=latest.last.part_of,
        pods=f"{len({match.last.source for match in matches})} of {pod_count}" if pod_count > 1 else None,
    )
    return row, latest


def _list_templates(
    lines: Sequence[Line], started: Mapping[str, datetime | None], refs: Sequence[str], fits: Mapping[ErrorKey, Fit]
) -> tuple[list[TemplateRow], int]:
    """Rank each container's templates and interleave them, so that a noisy container does not hide the others.

    Also return how many, at the end, are start-up lines. ``started`` has the time at which each source became ready,
    and ``refs`` the workloads.
    """
    ranked, startup = [], []
    newest = max((line.at for line in lines if line.at), default=None)
    logs = group_by(lines, lambda line: line.source)
    for sources in group_by(logs, lambda source: _identify_container(source, refs)).values():
        rows, matches = [], (match for source in sources for match in _iter_matches(join_statements(logs[source])))
        for same in group_by(matches, _identify_template).values():
            row, (template, _, last, position) = _merge_replicas(same, len(sources))
            ready_at = started.get(last.source)
            is_continuing = bool(newest and last.at and newest - last.at <= _CONTINUING)
            level = Level.ERROR if is_error(last.text) else template.level
            is_early = ready_at and last.at and last.at <= ready_at + (timedelta() if is_continuing else _STARTUP)
            if is_early and level < Level.ERROR and not (last.is_time_inherited or reports_failure(row.text)):
                startup.append(row)
                continue
            fit = fits.get(identify_error(row.source, row.text, refs), Fit.UNKNOWN)
            penalty = 4 if level < Level.WARN else 3 if fit is Fit.BACKGROUND else 0 if is_continuing else 2
            rows.append(((penalty, fit not in FITS, level < Level.ERROR, -position), row))
        ranked += [(rank + key[0], row) for rank, (key, row) in enumerate(sorted(rows, key=lambda entry: entry[0]))]
    return [row for _, row in sorted(ranked, key=lambda entry: entry[0])] + startup, len(startup)


async def read_logs(
    scope: Scope,
    pod: Pod = "",
    container: Container = "",
    contains: Search = "",
    since: Moment = None,
    until: Moment = None,
    oldest: Annotated[bool, Field(description="Return the first matches instead of the last.")] = False,
    exclude: Annotated[str, Field(max_length=200, description="Omit lines with any of these texts: a|b.")] = "",
) -> Rows[LineRow]:
    """Read log lines in time order, including those from before a restart and, with a log store, of deleted pods."""
    lines, gaps, was_read = await _collect(scope, pod, container, since, until)
    unwanted = [text for text in exclude.lower().split("|") if text]
    wanted = await asyncio.to_thread(_exclude_records, lines, unwanted) if unwanted else lines
    matches = (line for line in wanted if contains.lower() in line.text.lower())
    rows = [
        LineRow(time=line.format_time(), source=line.source, text=line.text, part_of=line.part_of) for line in matches
    ]
    return Rows(rows, f"{len(lines)} lines searched", gaps, keep_last=not oldest, is_sample=was_read)


def _exclude_records(lines: Sequence[Line], unwanted: Sequence[str]) -> list[Line]:
    """Omit each line with an unwanted text. A message takes its stack trace with it, but a frame only itself."""
    omitted: set[int] = set()
    for indexes in group_by(range(len(lines)), lambda index: lines[index].source).values():
        records = dict(zip(indexes, number_records(lines[index].text for index in indexes), strict=True))
        matches = {index for index in indexes if any(text in lines[index].text.lower() for text in unwanted)}
        excluded = {records[index] for index in matches if not lines[index].text[0].isspace()}
        omitted |= matches | {index for index in indexes if records[index] in excluded}
    return [line for index, line in enumerate(lines) if index not in omitted]


async def _collect(
    scope: Scope, pod: str, container: str, since: Moment, until: Moment
) -> tuple[list[Line], list[str], bool]:
    """Return redacted lines, gaps, and whether any log was readable.

    The kubelet supplies the periods that the store lacks, since shippers lag.
    """
    start, end = scope.clamp(since, until)
    prefix = pod.rpartition("/")[2]
    lines, gaps = await _search_store(scope, LogQuery(scope.namespace, start, end, prefix, container, _MAX_LINES))
    refs = [ref for ref in _list_logs(scope) if ref.pod.startswith(prefix) and container in ("", ref.container)]
    earlier = (
        []
        if lines
        else [
            log
            for log in scope.case.evidence.baseline_logs
            if log.namespace == scope.namespace
            and log.times
            and log.pod.startswith(prefix)
            and container in ("", log.container)
        ]
    )
    if not refs and not earlier and scope.sources.log_store is None:
        raise InvalidPayload("pod", "no container matches; see list_workloads. Logs of deleted pods need a log store")
    stored = group_by(lines, lambda line: line.source)
    refs.sort(key=lambda ref: f"{ref.pod}/{ref.container}" in stored)
    if len(refs) > _MAX_LOGS:
        gaps.append(f"only {_MAX_LOGS} of {len(refs)} logs were read; select a pod")
    errors: dict[str, list[str]] = {}
    for ref in refs[:_MAX_LOGS]:
        times = [line.at for line in stored.get(f"{ref.pod}/{ref.container}", ()) if line.at]
        try:
            tail, is_complete = await _read_tail(scope, ref)
        except (LogsUnavailable, NotFound) as error:
            errors.setdefault(str(error).replace(ref.pod, ""), []).append(str(error))
            continue
        if not is_complete and tail and (tail[0].at or end) > max(times, default=start):
            gaps.append(f"{ref.pod}: only the last {len(tail)} lines are available")
        if times:
            tail = [line for line in tail if line.at and not times[0] - _ROUNDING < line.at < times[-1] + _ROUNDING]
        lines += [line for line in tail if line.at is None or start <= min(line.at, scope.end) <= end]
    gaps += [first + (f" (and {len(others)} more like it)" if others else "") for first, *others in errors.values()]
    known = set(lines)
    for log in earlier:
        timed = [(datetime.fromtimestamp(at, UTC), text) for at, text in zip(log.times, log.lines, strict=True)]
        window = await asyncio.to_thread(_redact, scope, f"{log.pod}/{log.container}", timed)
        lines[:0] = [line for line in window if line not in known and line.at and start <= line.at <= end]
    if (since or until) and any(line.at is None for line in lines):
        gaps.append("lines without a timestamp were not filtered by time")
    # While a container waits to restart, its current and previous logs are the same.
    repeated = {replace(line, source=f"{line.source} (previous)") for line in lines}
    lines = sorted((line for line in lines if line not in repeated), key=lambda line: line.at or scope.start)
    return lines, gaps, bool(lines) or any(ref in scope.log_cache for ref in refs)


async def _search_store(scope: Scope, query: LogQuery) -> tuple[list[Line], list[str]]:
    if scope.sources.log_store is None:
        return [], []
    await require_log_access(scope.sources.cluster, scope.namespace)
    try:
        records = await scope.sources.log_store.search(query)
    except (LogsUnavailable, Forbidden) as error:
        return [], [f"log store: {error}"]
    lines = []
    for source, own in group_by(records, lambda record: f"{record.pod}/{record.container}").items():
        timed = [(record.at, text) for record in own for text in record.text.splitlines()]
        lines += await asyncio.to_thread(_redact, scope, source, timed)
    if len(records) < query.limit:
        return lines, []
    return lines, [f"the log store has more lines before {format_moment(records[0].at)}; pass that as until"]


def _list_logs(scope: Scope) -> list[LogRef]:
    """List the namespace's logs, starting with those that the diagnosis chose."""
    evidence = scope.case.evidence
    refs = [LogRef(log.namespace, log.pod, log.container, log.previous) for log in evidence.logs if not log.sampled]
    for pod in evidence.list_objects(kinds.POD):
        for container in pods.containers(pod):
            where = fields.namespace(pod), fields.name(pod), container.name
            refs += [LogRef(*where), *([LogRef(*where, previous=True)] if container.restarts else [])]
    return [ref for ref in dict.fromkeys(refs) if ref.namespace == scope.namespace]


async def _read_tail(scope: Scope, ref: LogRef) -> tuple[Sequence[Line], bool]:
    """Return the end of a container's log, and whether that is all of it."""
    if ref not in scope.log_cache:
        timed, is_complete = await read_timed_lines(scope, ref, _MAX_LINES)
        source = f"{ref.pod}/{ref.container}{' (previous)' if ref.previous else ''}"
        scope.log_cache[ref] = await asyncio.to_thread(_redact, scope, source, timed), is_complete
    return scope.log_cache[ref]


async def read_timed_lines(scope: Scope, ref: LogRef, limit: int) -> tuple[list[tuple[datetime | None, str]], bool]:
    """Return a log's last lines, unredacted and with their times, and whether that is all of it."""
    text = await read_timed_log(scope.sources.cluster, ref, tail_lines=limit, limit_bytes=_MAX_LOG_BYTES)
    is_cut = len(text.encode(errors="replace")) >= 0.95 * _MAX_LOG_BYTES
    if is_cut:  # The client's limit cuts the first line, and the kubelet's the last.
        text = text.partition("\n")[2].rpartition("\n")[0]
    texts, stamps = strip_stamps(text.rstrip("\n").split("\n"))
    timed = [
        (datetime.fromtimestamp(stamps[index], UTC) if stamps else find_time(line.encode(errors="replace")), line)
        for index, line in enumerate(texts)
    ]
    return timed, len(timed) < limit and not is_cut


def _redact(scope: Scope, source: str, timed: Sequence[tuple[datetime | None, str]]) -> list[Line]:
    """Redact before any search, which would otherwise reveal a secret one character at a time."""
    texts = scope.scrubber.scrub_lines([text for _, text in timed])
    lines, latest = [], None
    redacted = [(at, text) for (at, _), text in zip(timed, texts, strict=True)]
    for (at, text), is_detail in zip(redacted, mark_fatal_details(redacted), strict=True):
        latest = at or latest
        if text.strip():
            part_of = "fatal error" if is_detail else None
            lines.append(Line(latest, source, text, is_time_inherited=at is None, part_of=part_of))
    return lines

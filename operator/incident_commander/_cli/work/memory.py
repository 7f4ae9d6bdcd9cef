"""``memory``: import, export, delete and summarise incident history."""

import json
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from incident_commander._adapters.memory import DRIVERS
from incident_commander._adapters.memory.imports import MAX_IMPORT_BYTES, read
from incident_commander._adapters.memory.imports.post_mortem import WRITTEN, WRITTEN_BEFORE
from incident_commander._adapters.text_files import read_text_file
from incident_commander._cli.options import HistoryLocation, Output
from incident_commander._cli.render.memory import MemoryView
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.failure import CommandError, ExitCode
from incident_commander._cli.work.output import print_data
from incident_commander._cli.work.session import CommandContext, create_console
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._core.ports import PatternStore
from incident_commander._facts.kube.manifests.loader import TYPED_FILE, load_document
from incident_commander._facts.text.phrases import format_count
from incident_commander._reporting.formatting.seen_before import format_pattern_name, format_pattern_start
from incident_commander._reporting.history.imported import Imported
from incident_commander._reporting.history.record import Record
from incident_commander._reporting.history.records import Records, format_month, months_until, read_records
from incident_commander._reporting.history.statistics import score_agents, score_runbooks
from incident_commander.api.pattern import Pattern
from incident_commander.errors import ConfigurationError, Forbidden, StoreError
lazy from incident_commander._adapters.memory.embedded import EmbeddedStore

STDIN = "-"
_SUFFIXES = frozenset({".md", ".markdown", ".json", ".jsonl", ".ndjson"})
_MAX_LISTED_ERRORS = 10
"""Skipped entries beyond this number are only counted."""


@dataclass(frozen=True, slots=True)
class HistoryFilter:
    """A filter on history entries, from the command-line options."""

    namespace: str | None
    older_than: str | None
    name: str | None = None

    def apply(self, patterns: Iterable[Pattern], now: datetime, operation: str) -> list[Pattern]:
        """Return the matching entries. Raises ``CommandError`` for an invalid duration."""
        until = (
            now - parse_duration_option(self.older_than, "--older-than", operation)
            if self.older_than is not None
            else None
        )
        return [
            pattern
            for pattern in patterns
            if self.namespace in (None, pattern.namespace)
            and (until is None or pattern.began < until)
            and self.name in (None, pattern.name, format_pattern_name(pattern), pattern.title, pattern.uid)
        ]


@contextmanager
def open_store(path: Path, *, make: bool = False) -> Iterator[PatternStore]:
    """Open an embedded store, or the service configured in a YAML file. Raises ``StoreError``."""
    if _is_service(path):
        yield _open_service(path)
    else:
        with _open_embedded(path, make=make) as store:
            yield store


def _is_service(path: Path) -> bool:
    return path.suffix.lower() in (".yaml", ".yml")


def _open_service(path: Path) -> PatternStore:
    try:
        config = load_document(read_text_file(path), TYPED_FILE)
    except (OSError, ValueError) as error:
        raise StoreError(f"{path} cannot be read: {' '.join(str(error).split())}") from error
    options = {str(name): str(value) for name, value in config.items()} if isinstance(config, dict) else {}
    driver = DRIVERS.get(options.pop("type", ""))
    if driver is None:
        raise StoreError(f"{path}: type must be one of {', '.join(DRIVERS)}")
    if unknown := options.keys() - driver.settings.keys():
        raise StoreError(
            f"{path}: unknown options: {', '.join(sorted(unknown))}; supported: {', '.join(driver.settings)}"
        )
    try:
        driver.check(options)
    except ConfigurationError as error:
        raise StoreError(f"{path}: {error}") from error
    return driver.make(options)


@contextmanager
def _open_embedded(path: Path, *, make: bool) -> Iterator[EmbeddedStore]:
    """Open an embedded store, creating it if ``make`` is set. Index it on exit, so that later searches are fast."""
    if not make and not path.exists():
        raise StoreError(f"{path} does not exist: create it with `memory import --store`")
    try:
        store = EmbeddedStore(path)
    except ImportError as error:
        raise StoreError(f"{error.name} is missing: pip install 'incident-commander[memory]'") from error
    try:
        yield store
        store.index()
    finally:
        store.close()


async def import_history(ctx: CommandContext, names: Sequence[str], about: str, location: HistoryLocation) -> ExitCode:
    """Import incidents from files. Return exit code 1 if they contain none."""
    ctx.set_operation("import incident history")
    patterns: dict[str, Pattern] = {}
    skipped: list[str] = []
    for name, content, source_id in _read_files(names, skipped):
        parsed = read(name, content, source_id)
        skipped += parsed.refused or ([] if parsed.patterns else [f"{name}: no incidents found"])
        default_namespace = {"namespace": about}
        patterns |= {
            pattern.uid: pattern if pattern.namespace else pattern.model_copy(update=default_namespace)
            for pattern in parsed.patterns
        }
    err = create_console(stderr=True)
    for line in skipped[:_MAX_LISTED_ERRORS]:
        err.print(styled(f"skipped: {line}"))
    if len(skipped) > _MAX_LISTED_ERRORS:
        err.print(styled(f"skipped: {len(skipped) - _MAX_LISTED_ERRORS} more"))
    existing = await _read_record_uids(ctx, location) & patterns.keys()
    patterns = {uid: pattern for uid, pattern in patterns.items() if uid not in existing}
    if patterns:
        if location.store is not None:
            with open_store(location.store, make=True) as store:
                await _store_entries(store, patterns, () if _is_service(location.store) else await store.listed())
        else:
            imported = Imported(ctx.cluster, location.operator_namespace)
            await _store_entries(imported, patterns, await imported.read())
    destination = location.store or f"namespace {location.operator_namespace}"
    skipped_note = f"; skipped: {format_count(len(skipped), 'entry', 'entries')}" if skipped else ""
    existing_note = f"; {len(existing)} already recorded by this cluster" if existing else ""
    ctx.out.print(
        styled(f"Imported into {destination}: {format_count(len(patterns), 'incident')}{existing_note}{skipped_note}.")
    )
    return ExitCode.DONE if patterns or existing else ExitCode.NO


async def _store_entries(
    store: PatternStore | Imported, new: Mapping[str, Pattern], existing: Iterable[Pattern]
) -> None:
    """Store entries, replacing earlier imports of the same files, which older versions keyed by title and date."""
    files = {(pattern.name, pattern.began) for uid, pattern in new.items() if uid.startswith(WRITTEN)}
    old = [
        pattern.uid
        for pattern in existing
        if pattern.uid.startswith(WRITTEN_BEFORE) and (pattern.name, pattern.began) in files
    ]
    await store.keep([*new.values()])
    if old:
        await store.forget(old)


async def _read_record_uids(ctx: CommandContext, location: HistoryLocation) -> set[str]:
    """Return the UIDs of the cluster's own records, or none when importing into an external store."""
    if location.store is not None:
        return set()
    try:
        records, _ = await read_records(ctx.cluster, location.operator_namespace, months_until(format_month(ctx.now())))
    except Forbidden:
        return set()
    return {record.uid for record in records}


def _read_files(names: Sequence[str], refused: list[str]) -> Iterator[tuple[str, bytes, str]]:
    """Yield each file's name, content and source ID, expanding directories. Errors are appended to ``refused``."""
    for name in names:
        path = Path(name)
        if name != STDIN and path.is_dir():
            files = sorted(file for file in path.rglob("*") if file.suffix.lower() in _SUFFIXES and file.is_file())
            if not files:
                refused.append(f"{name}: no files ending in {', '.join(sorted(_SUFFIXES))}")
        else:
            files = [path]
        for file in files:
            try:
                if name == STDIN:
                    content = sys.stdin.buffer.read(MAX_IMPORT_BYTES + 1)
                else:
                    with file.open("rb") as opened_file:
                        content = opened_file.read(MAX_IMPORT_BYTES + 1)
            except OSError as error:
                refused.append(f"{file}: {error.strerror}")
                continue
            if len(content) > MAX_IMPORT_BYTES:
                refused.append(f"{file}: more than {MAX_IMPORT_BYTES // 1024 // 1024} MiB; split it")
                continue
            yield (name, content, "") if name == STDIN else (str(file), content, _get_source_id(file))


def _get_source_id(file: Path) -> str:
    """Return a stable ID for a file: its path in its Git repository, else its absolute path. A pipe has none."""
    absolute = file.resolve()
    root = next((parent for parent in absolute.parents if (parent / ".git").exists()), None)
    return str(absolute.relative_to(root.parent) if root is not None else absolute) if file.is_file() else ""


async def _read_history(ctx: CommandContext, location: HistoryLocation) -> tuple[list[Pattern], list[Record]]:
    """Return the imported entries and the cluster's records, or only the external store's entries if one is set."""
    if location.store is not None:
        with open_store(location.store) as store:
            return [*await store.listed()], []
    records, _ = await read_records(ctx.cluster, location.operator_namespace, months_until(format_month(ctx.now())))
    return await Imported(ctx.cluster, location.operator_namespace).read(), records


async def export(ctx: CommandContext, namespace: str | None, location: HistoryLocation) -> None:
    """Print the history as JSON Lines, oldest first."""
    ctx.set_operation("export incident history")
    patterns, records = await _read_history(ctx, location)
    exported_fields = {*Pattern.model_fields}
    chosen = HistoryFilter(namespace, None).apply([*patterns, *records], ctx.now(), ctx.operation)
    for entry in sorted(chosen, key=lambda entry: entry.began):
        value = entry.model_dump(mode="json", by_alias=True, exclude_defaults=True, include=exported_fields)
        # Use ASCII, as -o json does, to escape terminal control characters.
        ctx.out.file.write(json.dumps(value).replace("\x7f", "\\u007f") + "\n")


async def delete(ctx: CommandContext, chosen: HistoryFilter, yes: bool, location: HistoryLocation) -> ExitCode:
    """Delete the matching imported entries and records, after confirmation."""
    ctx.set_operation("delete incident history")
    patterns, records = await _read_history(ctx, location)
    imported = chosen.apply(patterns, ctx.now(), ctx.operation)
    ended = [entry for entry in chosen.apply(records, ctx.now(), ctx.operation) if isinstance(entry, Record)]
    if not imported and not ended:
        ctx.out.print(styled("No matching incidents."))
        return ExitCode.NO
    if chosen.name is not None and len(matches := [*imported, *ended]) > 1:
        candidates = "; ".join(
            f"{entry.uid}: {format_pattern_start(entry)} {entry.title or format_pattern_name(entry)}"
            for entry in matches
        )
        raise CommandError(
            ctx.operation, f"{len(matches)} incidents are named {chosen.name}: {candidates}", "specify one of these IDs"
        )
    count = format_count(len(imported) + len(ended), "incident")
    ctx.confirm(f"Permanently delete {count} from the history?", yes=yes)
    uids = [entry.uid for entry in imported]
    if location.store is not None:
        with open_store(location.store) as store:
            await store.forget(uids)
    else:
        await Imported(ctx.cluster, location.operator_namespace).forget(uids)
        await Records(ctx.cluster, location.operator_namespace).delete(ended)
    ctx.out.print(styled(f"Deleted: {count}."))
    return ExitCode.DONE


async def print_stats(ctx: CommandContext, location: HistoryLocation, output: Output) -> None:
    """Print incident counts by source, and Runbook and agent accuracy."""
    ctx.set_operation("read incident history")
    patterns, records = await _read_history(ctx, location)
    entries = [*patterns, *records]
    sources = Counter(entry.source or "this cluster" for entry in entries)
    runbooks, agents = score_runbooks(records), score_agents(records)
    if output is Output.TABLE:
        oldest = min((entry.began for entry in entries), default=None)
        ctx.out.print(MemoryView(sources, oldest, runbooks, agents))
        return
    accuracy = {
        name: [
            {
                "name": entry.name,
                "right": entry.right,
                "wrong": entry.wrong,
                "undone": entry.undone,
                "ignored": entry.ignored,
            }
            | dict(zip(("low", "high"), (round(edge, 3) for edge in entry.interval), strict=True))
            for entry in standings
        ]
        for name, standings in (("runbooks", runbooks), ("agents", agents))
    }
    print_data(ctx.out, {"remembered": dict(sources), **accuracy}, output)

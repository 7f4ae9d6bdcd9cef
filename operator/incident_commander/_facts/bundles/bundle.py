"""A bundle's manifest and contents, exposed as ``ports.Recording``."""

import json
import stat
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime
from functools import cached_property, partial
from io import BytesIO
from pathlib import Path
from typing import BinaryIO

from incident_commander._core.ports import LogRef, Object, Series, Span, Version
from incident_commander._facts.bundles.capture_time import (
    find_latest_time,
    find_log_end_time,
    find_newest_timestamp,
    validate_capture_time,
)
from incident_commander._facts.bundles.comparison import read_baseline_logs, read_spans, search_baseline_logs
from incident_commander._facts.bundles.folder import Bounds, BundleFileError, Folder
from incident_commander._facts.bundles.layout import (
    ALERTS,
    CHANGES,
    EXTRA,
    FOLDERS,
    LOGS,
    MANIFEST,
    METRICS,
    OBJECTS,
    PREVIOUS,
    VERSION,
    describe_nesting,
    get_stem,
    log_path,
)
from incident_commander._facts.bundles.mixed import SUFFIXES
from incident_commander._facts.bundles.objects import Objects
from incident_commander._facts.bundles.parsing import parse_alerts, parse_json, parse_series
from incident_commander._facts.bundles.usage import MEMORY, USAGE, parse_memory_usage
from incident_commander._facts.collect.gaps import CAPTURE_PREFIX, Gap
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.versions import from_json
from incident_commander._facts.snapshot.evidence import Log
from incident_commander._facts.text.decoding import decode_log
from incident_commander.api import kinds
from incident_commander.api.incident import Alert
from incident_commander.api.kinds import Kind
from incident_commander.api.meta import TargetRef
from incident_commander.errors import BundleError, LogsUnavailable

_MAX_SERIES = 20_000
_MAX_NOTE_BYTES = 256 * 1024
_LOG_TAIL_BYTES = 8 * 1024


class Bundle:
    """A lazily read bundle that reports unusable files as findings. Raises ``BundleError`` for other directories."""

    def __init__(self, root: Path | Folder, bounds: Bounds | None = None) -> None:
        self._folder = root if isinstance(root, Folder) else self._open_folder(root, bounds)
        self._findings: list[str] = []
        self._objects = Objects(self._folder, self._findings)

    @classmethod
    def from_parsed(cls, folder: Folder, manifest: Object, objects: dict[Kind, list[Object]]) -> Bundle:
        """Build a bundle whose manifest and objects are already in memory."""
        bundle = cls(folder)
        bundle._manifest, bundle._objects.mixed = manifest, objects
        return bundle

    @property
    def coverage(self) -> Mapping[str, frozenset[str]]:
        """The namespaces in which each resource was listed, if the manifest states them."""
        coverage = fields.mapping(self._manifest, "coverage")
        return {resource: frozenset(fields.get_strings(coverage, resource)) for resource in coverage}

    @staticmethod
    def _open_folder(root: Path, bounds: Bounds | None) -> Folder:
        try:
            if not stat.S_ISDIR(root.stat().st_mode):  # ``is_dir`` would hide why the path cannot be read.
                raise BundleError(f"{root}: not a folder")
            if not any((root / part).exists() for part in (MANIFEST, ALERTS, OBJECTS, LOGS, METRICS)):
                raise BundleError(
                    f"{root}: not a bundle: found neither {MANIFEST} nor {OBJECTS}/{describe_nesting(root)}"
                )
        except (FileNotFoundError, NotADirectoryError, ValueError) as error:
            raise BundleError(f"{root}: there is no such folder") from error
        except OSError as error:
            raise BundleError(f"{str(root)[:200]}: {error.strerror}") from error
        return Folder(root, bounds)

    @cached_property
    def _manifest(self) -> Object:
        """The content of ``bundle.json``, or an empty dict. Problems with the file are added to ``findings``."""
        if not self._folder.exists(MANIFEST):
            self._findings.append(f"{MANIFEST}: missing; using the newest timestamp in the bundle as the capture time")
            return {}
        manifest = self._read_or_report(lambda: parse_json(MANIFEST, self._folder.read(MANIFEST)))
        if not isinstance(manifest, dict):
            if manifest is not None:
                self._findings.append(f"{MANIFEST}: not an object")
            return {}
        if manifest.get("version") != VERSION:
            self._findings.append(f"{MANIFEST}: version {manifest.get('version')!r}, expected version {VERSION}")
        if validate_capture_time(fields.moment(manifest, "capturedAt")) is None:
            self._findings.append(
                f"{MANIFEST}: capturedAt is {manifest.get('capturedAt')!r}; expected a timestamp with a time zone"
            )
        return manifest

    @cached_property
    def captured_at(self) -> datetime:
        """The capture time from ``bundle.json``, else the newest timestamp, else the newest file mtime, else now."""
        return validate_capture_time(fields.moment(self._manifest, "capturedAt")) or self._estimate_capture_time()

    @property
    def target(self) -> TargetRef | None:
        """The target named in the manifest, if any."""
        target = fields.mapping(self._manifest, "target")
        kind = kinds.find_kind(fields.text(target, "apiVersion"), fields.text(target, "kind"))
        name = fields.text(target, "name")
        if kind is None or not 0 < len(name) <= 253:
            return None
        namespace, uid = fields.text(target, "namespace")[:253] or None, fields.text(target, "uid")[:256] or None
        return TargetRef(api_version=kind.api_version, kind=kind.kind, namespace=namespace, name=name, uid=uid)

    @property
    def assumed_namespace(self) -> str:
        """The namespace given to pasted text that names none, or an empty string."""
        return fields.text(self._manifest, "assumedNamespace")

    @cached_property
    def implied(self) -> frozenset[str] | None:
        """Objects (``Kind/namespace/name``) inferred from a paste but not shown in it. None unless pasted."""
        return frozenset(fields.get_strings(self._manifest, "implied")) if "implied" in self._manifest else None

    @cached_property
    def captured_namespaces(self) -> frozenset[str]:
        """The namespaces listed in the manifest, including empty ones."""
        return frozenset(fields.get_strings(self._manifest, "namespaces"))

    @cached_property
    def namespaces(self) -> frozenset[str]:
        """All namespaces mentioned by objects, logs, series or alerts."""
        names = {source.namespace for source in self.log_places()}
        for obj in self._objects.all():
            get_namespace = fields.name if obj.get("kind") == kinds.NAMESPACE.kind else fields.namespace
            names.add(get_namespace(obj))
        names |= {s.labels.get("namespace", "") for series in self.series().values() for s in series}
        names |= {alert.labels.get("namespace", "") for alert in self.alerts()}
        return frozenset(names - {""}) | self.captured_namespaces

    def _estimate_capture_time(self) -> datetime:
        files = [
            *self._folder.files("", beside=FOLDERS),
            *self._folder.files(OBJECTS),
            *self._folder.files(LOGS, depth=3),
        ]
        modified = find_latest_time(map(self._folder.modified, files))
        ends = [at for source in self._log_places if (at := self._find_last_log_time(source)) is not None]
        newest = find_newest_timestamp(self._objects.all(), self.alerts(), self.series(), ends, modified) or modified
        if newest is None:
            self._findings.append("the capture time is unknown; ages are counted from now")
        return newest or datetime.now(UTC)

    def _find_last_log_time(self, source: LogRef) -> datetime | None:
        try:
            return find_log_end_time(self.log_end(source, _LOG_TAIL_BYTES))
        except BundleFileError:  # reported when the full log is read
            return None

    @property
    def incomplete_kinds(self) -> tuple[str, ...]:
        """The kinds that may be incomplete, because their file is truncated or the manifest marks them partial."""
        return (*self._objects.truncated_kinds, *self._list_partial_resources())

    def _list_partial_resources(self) -> list[str]:
        """Return the manifest's ``partial``. Older bundles name incomplete lists only in their gaps."""
        if "partial" in self._manifest:
            return fields.get_strings(self._manifest, "partial")
        gaps = fields.get_strings(self._manifest, "gaps")
        sources = (source.partition(" in ") for gap in gaps for source in Gap.of(gap).sources)
        namespaces = {"", *self.captured_namespaces}
        named = {resource for resource, _, namespace in sources if namespace in namespaces}
        return [kind.resource for kind in kinds.ALL if kind.resource in named]

    def was_collected(self, kind: Kind) -> bool:
        """Return True if the kind was captured, even with no objects."""
        return kind.resource in self._objects.resources

    @property
    def custom_kinds(self) -> list[Kind]:
        """The custom resource kinds in the bundle."""
        return self._objects.custom

    def objects(self, kind: Kind) -> list[Object]:
        """Return all objects of a kind. Raises ``BundleFileError``."""
        return self._objects.list_objects(kind)

    @contextmanager
    def log(self, ref: LogRef) -> Iterator[BinaryIO]:
        """Open a container's whole log as a seekable UTF-8 stream. Raises ``LogsUnavailable``."""
        path = self._log_places.get(ref) or log_path(ref)
        try:
            file = self._folder.open(path)
        except BundleFileError as error:
            raise LogsUnavailable(str(error)) from error
        with file:
            if not json.detect_encoding(file.read(4).lstrip(b"\0")).startswith("utf-8"):
                try:
                    content = self._folder.read(path)
                except BundleFileError as error:
                    raise LogsUnavailable(f"{error}; logs of this size must be UTF-8") from error
                yield BytesIO(decode_log(content).encode("utf-8", "replace"))
                return
            file.seek(0)
            yield file

    def log_end(self, ref: LogRef, limit_bytes: int) -> str:
        """Return the tail of a log, starting at a line boundary. Raises ``BundleFileError``."""
        content, size = self._folder.tail(self._log_places.get(ref) or log_path(ref), limit_bytes)
        text = decode_log(content)
        return text if len(content) == size else text.split("\n", 1)[-1]

    @cached_property
    def _log_places(self) -> dict[LogRef, str]:
        """The container logs in the bundle, identified by their ``NAMESPACE/POD/CONTAINER.log`` paths."""
        sources = {}
        for path in self._folder.files(LOGS, depth=3):
            _, namespace, pod, file = path.split("/")
            for suffix, previous in ((PREVIOUS, True), (".log", False)):
                if file.lower().endswith(suffix):
                    sources[LogRef(namespace, pod, file[: -len(suffix)], previous)] = path
                    break
            else:
                self._findings.append(f"{path}: neither NAME.log nor NAME.previous.log, so it was not read")
        return sources

    def log_places(self) -> Sequence[LogRef]:
        """Return a reference to each container log in the bundle."""
        return tuple(self._log_places)

    @cached_property
    def _series(self) -> dict[str, tuple[Series, ...]]:
        """The metric series by query name. Saved pod metrics supply memory usage if no query does."""
        by_name: dict[str, tuple[Series, ...]] = {}
        remaining = _MAX_SERIES
        for path in self._files(METRICS, ".json"):
            series = self._read_or_report(lambda path=path: parse_series(path, self._folder.read(path)))  # type: ignore[misc]
            if series is None:
                continue
            if len(series) > remaining:
                self._findings.append(f"{path}: {len(series)} series; {remaining} of them were read")
            by_name[get_stem(path)] = tuple(series[:remaining])
            remaining -= len(series[:remaining])
        path = f"{OBJECTS}/{USAGE}"
        if MEMORY not in by_name and path in self._folder.files(OBJECTS):
            used = self._read_or_report(lambda: parse_memory_usage(path, self._folder.read(path)))
            by_name |= {MEMORY: tuple(used[:remaining])} if used else {}
        return by_name

    def series(self) -> Mapping[str, Sequence[Series]]:
        """Return the recorded metric series by query name."""
        return self._series

    @cached_property
    def spans(self) -> Sequence[Span]:
        """The recorded spans, redacted."""
        return read_spans(self._folder, self._findings)

    @cached_property
    def baseline_logs(self) -> Sequence[Log]:
        """The log windows from before the onset."""
        return tuple(read_baseline_logs(self._folder, self._findings))

    def search_baselines(self, tails: Sequence[Log]) -> Sequence[Log]:
        """Return the errors of the tails that follow the windows of ``baseline_logs``."""
        return tuple(search_baseline_logs(self._folder, tails)) if self.baseline_logs else ()

    def notes(self) -> Mapping[str, str]:
        """Return the saved output of other tools by name, keeping only the tail of large files."""
        notes: dict[str, str] = {}
        for path in self._files(EXTRA, ".txt"):
            tail = self._read_or_report(partial(self._folder.tail, path, _MAX_NOTE_BYTES))
            if tail is None:
                continue
            content, size = tail
            if len(content) < size:
                self._findings.append(f"{path}: the last {len(content):,} of {size:,} bytes were read")
            notes[get_stem(path)] = decode_log(content)
        return notes

    @cached_property
    def _alerts(self) -> tuple[Alert, ...]:
        """The active alerts in the bundle's alerts file. Invalid entries are counted in ``findings``."""
        if not self._folder.exists(ALERTS):
            return ()
        parsed = self._read_or_report(lambda: parse_alerts(ALERTS, self._folder.read(ALERTS)))
        if parsed is None:
            return ()
        alerts, invalid = parsed
        if invalid:
            self._findings.append(f"{ALERTS}: {invalid} entries are not alerts (labels and startsAt are needed)")
        return tuple(alerts)

    def alerts(self) -> Sequence[Alert]:
        """Return the alerts that were active when the bundle was captured."""
        return self._alerts

    @cached_property
    def _versions(self) -> tuple[Version, ...]:
        """The object versions in the bundle's change history, newest first, without invalid entries."""
        if not self._folder.exists(CHANGES):
            return ()
        entries = self._read_or_report(lambda: parse_json(CHANGES, self._folder.read(CHANGES)))
        versions, invalid = [], 0
        for entry in entries if isinstance(entries, list) else ():
            try:
                versions.append(from_json(entry))
            except ValueError:
                invalid += 1
        if invalid or not isinstance(entries, list | None):
            self._findings.append(f"{CHANGES}: {invalid or 'all'} of its entries are not valid object versions")
        return tuple(sorted(versions, key=lambda version: version.at, reverse=True))

    def versions(self) -> Sequence[Version]:
        """Return the recorded change history of cluster objects, newest first."""
        return self._versions

    def findings(self) -> Sequence[str]:
        """Describe the missing, misplaced or corrupt parts of the bundle found so far."""
        _ = self._log_places, self._objects.mixed, self.spans, self.baseline_logs
        misplaced = [
            p
            for p in self._folder.files("", beside=FOLDERS)
            if p.lower().endswith(SUFFIXES) and p not in (MANIFEST, ALERTS, CHANGES)
        ]
        self._findings += [f"{path}: not read; objects are read from the folder {OBJECTS}/" for path in misplaced]
        prefix = CAPTURE_PREFIX if self.implied is None else ""
        gaps = [f"{prefix}{gap}" for gap in fields.get_strings(self._manifest, "gaps")]
        return [*gaps, *self._findings, *self._folder.refused]

    def _files(self, directory: str, suffix: str) -> list[str]:
        """Return the paths in a bundle directory that end in ``suffix``, and report the others as unread."""
        paths = []
        for path in self._folder.files(directory):
            if path.lower().endswith(suffix):
                paths.append(path)
            elif (finding := f"{path}: not read, it does not end in {suffix}") not in self._findings:
                self._findings.append(finding)
        return paths

    def _read_or_report[T](self, read: Callable[[], T]) -> T | None:
        """Return the result of ``read``, or add its ``BundleFileError`` to ``findings`` and return None."""
        try:
            return read()
        except BundleFileError as error:
            self._findings.append(str(error))
            return None

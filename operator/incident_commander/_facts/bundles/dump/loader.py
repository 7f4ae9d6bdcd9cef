"""Opening of any folder, archive or stream as a bundle. Files are recognised by content, not by the tool's layout."""

import codecs
import json
import re
from collections.abc import Iterable
from datetime import UTC, datetime
from pathlib import Path

from incident_commander._core.ports import LogRef
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.dump.files import Extent, ExtentFolder, Spool, read_chunks
from incident_commander._facts.bundles.dump.inventory import Inventory, guess_kind
from incident_commander._facts.bundles.dump.logs import PodIndex, shorten_healthy_logs
from incident_commander._facts.bundles.dump.sections import LOG_START, split_sections
from incident_commander._facts.bundles.dump.sources import DumpLimits, Source, is_archive
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.layout import FOLDERS, MANIFEST, OBJECTS, VERSION, log_path
from incident_commander._facts.bundles.mixed import SUFFIXES, parse_documents
from incident_commander._facts.bundles.pasted.logs import has_log_records
from incident_commander._facts.bundles.pasted.paste import MAX_BYTES, build_bundle, is_paste
from incident_commander._facts.collect.log_reader import format_log_name
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._facts.text.decoding import decode_log, decode_output
from incident_commander.api import kinds
from incident_commander.errors import BundleError

_DEFAULT_LIMITS = DumpLimits()
_HEAD_BYTES, _MAX_GAPS = 4096, 20
_OBJECTS = re.compile(rb'^(?:- )?(?:apiVersion|kind|items):|"(?:apiVersion|metadata|items)"\s*:', re.MULTILINE)
_DEFINITION = re.compile(rb"^kind: CustomResourceDefinition\s", re.MULTILINE)
_TOP_LEVEL_TYPE = re.compile(rb"^(apiVersion|kind): *([\w./-]+)\r?$", re.MULTILINE)
_TYPED_LIST = re.compile(r'kind"?: ?"?(Node|Pod)List\b')
_LOG_REQUEST_ERRORS = (b"Request log error: ", b"Create log request error: ")
_BUNDLE_FILE = re.compile(
    r"(?:alerts|changes|metrics/[^/]+)\.(?i:json)|extra/[^/]+\.(?i:txt)|logs/[^/]+/[^/]+/[^/]+\.(?i:log)"
)
_BUNDLE_ROOT = re.compile(r"((?:[^/]+/)?)(?:bundle\.json|objects/[^/]+)")


def is_dump(content: bytes) -> bool:
    """Return True if content is an archive or the output of ``kubectl cluster-info dump``, rather than a paste."""
    if is_archive(content):
        return True
    text = decode_output(content)
    lists = set(_TYPED_LIST.findall(text))
    return len(lists) + ("==== START logs for container " in text) > 1


def open_bundle(path: Path, namespace: str | None = None, limits: DumpLimits = _DEFAULT_LIMITS) -> Bundle:
    """Open a bundle or another tool's dump. ``namespace`` selects the logs to read. Raises ``BundleError``."""
    source = Source(str(path), limits)
    try:
        is_inside_bundle = path.name in FOLDERS and (path.parent / MANIFEST).exists()
        if not path.exists() or is_inside_bundle or (path / MANIFEST).exists() or (path / OBJECTS).exists():
            return Bundle(path)
        if path.is_dir():
            source.add_folder(path)
        elif path.is_file():
            source.add_file(Extent(lambda: path.open("rb"), 0, path.stat().st_size))
        else:
            with path.open("rb") as pipe:
                source.add_stream(read_chunks(pipe))
        return _load(source, namespace)
    except OSError as error:
        raise BundleError(f"{str(path)[:200]}: {error.strerror}") from error


def open_stream(name: str, chunks: Iterable[bytes], namespace: str | None = None) -> Bundle:
    """Open a dump from a pipe. Raises ``BundleError`` or ``OSError``."""
    source = Source(name, _DEFAULT_LIMITS)
    source.add_stream(chunks)
    return _load(source, namespace)


def _load(source: Source, namespace: str | None) -> Bundle:
    roots = sorted({match[1] for path in source.files if (match := _BUNDLE_ROOT.fullmatch(path))})
    if len(roots) > 1:
        raise BundleError(f"{source.name}: not a bundle; it contains bundles, such as {roots[0] or roots[1]}")
    if roots and all(path.startswith(roots[0]) for path in source.files):
        files = {path.removeprefix(roots[0]): content for path, content in source.files.items()}
        return Bundle(ExtentFolder(files, source.gaps.format_messages(_MAX_GAPS)))
    return _Loader(source).load(namespace)


class _Loader:
    """The objects and logs found so far in one dump."""

    def __init__(self, source: Source) -> None:
        self._source, self._gaps, self._limits = source, source.gaps, source.limits
        self._inventory, self._spool = Inventory(), Spool()
        self._logs: dict[LogRef, Extent] = {}
        self._damaged_files: set[str] = set()
        self._values = 0

    def load(self, namespace: str | None) -> Bundle:
        """Read all files and present them as a bundle."""
        inventory = self._inventory
        others = {
            path: content for path, content in sorted(self._source.files.items()) if not self._read(path, content)
        }
        pods = inventory.objects.get(kinds.POD, {})
        index, files = PodIndex(pods.values()), {}
        for path, content in others.items():
            if (container := index.find_container(path) or _find_log_by_content(index, path, content)) is not None:
                self._add_log(container, content)
            elif _BUNDLE_FILE.fullmatch(path):
                stem, _, extension = path.rpartition(".")
                files[f"{stem}.{extension.lower()}"] = content
            elif content.size:
                self._gaps.add("neither Kubernetes objects nor the log of one known container", path)
        if not (inventory.objects or self._logs or files):
            pastes = self._source.files
            fits = sum(content.size for content in pastes.values()) <= MAX_BYTES
            if fits and any(is_paste(content.read(_HEAD_BYTES)) for content in pastes.values()):
                return build_bundle(
                    [(path, content.read()) for path, content in sorted(pastes.items())], datetime.now(UTC)
                )
            details = "".join(f"; {gap[-300:]}" for gap in self._gaps.format_messages(2))
            raise BundleError(f"{self._source.name}: not a bundle or dump: found no objects or pod logs{details}")
        logs = {
            ref: log for ref, log in self._logs.items() if namespace is None or ref.namespace in (namespace, SYSTEM)
        }
        logs = shorten_healthy_logs(logs, pods, self._limits.healthy_log_bytes, self._gaps)
        files |= {log_path(ref): log for ref, log in logs.items()}
        if self._source.is_damaged:
            inventory.damaged.add(kinds.POD)
        coverage = inventory.compute_coverage(self._damaged_files)
        manifest = {
            "version": VERSION,
            "partial": [kind.resource for kind in inventory.find_partial_kinds(coverage, namespace)],
            "coverage": {kind.resource: sorted(names) for kind, names in coverage.items()},
        }
        objects = {kind: list(by_name.values()) for kind, by_name in inventory.objects.items()}
        return Bundle.from_parsed(ExtentFolder(files, self._gaps.format_messages(_MAX_GAPS)), manifest, objects)

    def _read(self, path: str, content: Extent) -> bool:
        """Read a file of objects, marked logs or collector errors. Return False for any other file."""
        try:
            raw_head = content.read(_HEAD_BYTES)
            head = decode_output(raw_head).encode()
            if path.lower().endswith(("-errors.json", "-errors.log")):
                if head.strip() not in (b"", b"null", b"[]", b"{}"):
                    error = redact_and_truncate(" ".join(head.decode().split()), 200)
                    self._report(path, f"{path}: the collector reported {error}")
                return True
            if not self._has_sections(path, head):
                return False
            for container, section in split_sections(self._convert_to_utf8(content, json.detect_encoding(raw_head))):
                if container is None:
                    self._read_document(path, section)
                elif section.read(_HEAD_BYTES).startswith(_LOG_REQUEST_ERRORS):
                    self._gaps.add("kubectl could not fetch it", format_log_name(container))
                else:
                    self._add_log(container, section)
        except BundleFileError as error:
            self._report(path, str(error))
        return True

    def _has_sections(self, path: str, head: bytes) -> bool:
        if LOG_START.match(head):
            return True
        if path.lower().endswith(".log") and len(self._source.files) > 1:  # an application may log objects
            return False
        if _OBJECTS.search(head) and not is_archive(head):
            return True
        if path.lower().endswith(SUFFIXES) and guess_kind(path) and not _BUNDLE_FILE.fullmatch(path):
            if head.lstrip().startswith((b"[", b"{", b"null")):
                return True
            raise BundleFileError(f"{path}: contains no Kubernetes objects")
        return False

    def _convert_to_utf8(self, content: Extent, encoding: str) -> Extent:
        if encoding == "utf-8":
            return content
        with content.open() as file:
            return self._spool.append(
                text.encode() for text in codecs.iterdecode(read_chunks(file), encoding, "replace")
            )

    def _read_document(self, path: str, section: Extent) -> None:
        content = b""
        try:
            if section.size > self._limits.document_bytes:
                raise BundleFileError(f"{path}: a document exceeds {self._limits.document_bytes:,} bytes")
            content = section.read()
            if _DEFINITION.search(content, 0, _HEAD_BYTES):  # large, slow to parse and never evidence
                return
            self._values += max(content.count(b"\n"), sum(map(content.count, (b",", b"{", b"["))))
            if self._values > self._limits.values:
                raise BundleFileError(f"{path}: not read, the dump has more than {self._limits.values:,} values")
            for document in parse_documents(path, content, is_json=content.lstrip().startswith((b"{", b"["))):
                if not self._inventory.add_document(path, document):
                    raise BundleFileError(f"{path}: the list is truncated or has malformed items")
        except BundleFileError as error:
            self._report(path, str(error))
            if guess_kind(path) is None and _may_contain_pods(path, content):
                self._inventory.damaged.add(kinds.POD)  # rules out the verdict Healthy

    def _add_log(self, container: LogRef, content: Extent) -> None:
        """Store a log, preferring the longer of two copies."""
        if content.size > (self._logs[container].size if container in self._logs else 0):
            self._logs[container] = content

    def _report(self, path: str, message: str) -> None:
        self._gaps.add(message.removeprefix(f"{path}: "), path)
        self._damaged_files.add(path)
        self._inventory.damaged.update(filter(None, [guess_kind(path)]))


def _find_log_by_content(index: PodIndex, path: str, content: Extent) -> LogRef | None:
    """Return the container that a file is named after, whatever its extension, if it holds log records."""
    container = index.find_container(f"{path}.log") or index.find_container(f"{path.rpartition('.')[0]}.log")
    lines = decode_log(content.read(_HEAD_BYTES)).splitlines() if container else []
    return container if has_log_records([line for line in lines if not line.startswith(" ")]) else None


def _may_contain_pods(path: str, content: bytes) -> bool:
    """Return False if an unparsable file is known to hold only custom resources."""
    if "cluster-resources/custom-resources/" in path:
        return False
    declared = [(key.decode(), value.decode()) for key, value in _TOP_LEVEL_TYPE.findall(content)]
    type_meta = dict(declared)
    is_single_type = len(declared) == len(type_meta) == 2 and b"\n---" not in content
    return not (is_single_type and kinds.custom_kind(type_meta["apiVersion"], type_meta["kind"]))

"""Loading of a bundle's objects from per-kind and user-saved files."""

from collections.abc import Iterator
from functools import cached_property

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.folder import BundleFileError, Folder
from incident_commander._facts.bundles.layout import OBJECTS, get_stem, objects_path
from incident_commander._facts.bundles.mixed import objects_by_kind
from incident_commander._facts.bundles.parsing import parse_objects
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind

KNOWN = {kind.resource: kind for kind in kinds.ALL}


class Objects:
    """A lazy object loader that reports unusable files in ``findings``."""

    def __init__(self, folder: Folder, findings: list[str]) -> None:
        self._folder, self._findings = folder, findings
        self._cache: dict[str, list[Object]] = {}
        self._cut_off: dict[str, None] = {}

    @cached_property
    def resources(self) -> tuple[str, ...]:
        """The names of all captured kinds, from per-kind and mixed files."""
        named = [get_stem(p) for p in self._folder.files(OBJECTS) if p.endswith(".json") and get_stem(p) in KNOWN]
        return tuple(dict.fromkeys([*named, *(kind.resource for kind in self.mixed)]))

    @property
    def truncated_kinds(self) -> tuple[str, ...]:
        """The names of kinds whose files are truncated."""
        _ = self.mixed
        return tuple(self._cut_off)

    def list_objects(self, kind: Kind) -> list[Object]:
        """Return all objects of a kind. Raises ``BundleFileError``."""
        if kind.resource not in self._cache:
            path = objects_path(kind)
            # Files named after custom kinds are loaded as mixed files.
            has_file = kind.resource in KNOWN and self._folder.exists(path)
            dedicated = parse_objects(path, kind, self._folder.read(path)) if has_file else []
            extra = (obj for other, objects in self.mixed.items() if other.resource == kind.resource for obj in objects)
            self._cache[kind.resource] = [*dedicated, *extra]
        return self._cache[kind.resource]

    def all(self) -> Iterator[Object]:
        """Yield the objects of every kind, skipping corrupt files and entries."""
        by_resource = {kind.resource: kind for kind in (*self.mixed, *KNOWN.values())}
        for resource in self.resources:
            try:
                objects = self.list_objects(by_resource[resource])
            except BundleFileError:
                continue
            yield from (o for o in objects if isinstance(o, dict))

    @property
    def custom(self) -> list[Kind]:
        """The kinds of custom resources."""
        return list({kind.resource: kind for kind in self.mixed if kind.resource not in KNOWN}.values())

    @cached_property
    def mixed(self) -> dict[Kind, list[Object]]:
        """The objects in files other than a known kind's PLURAL.GROUP.json."""
        by_kind: dict[Kind, list[Object]] = {}
        for path in self._folder.files(OBJECTS):
            if not path.endswith(".json") or get_stem(path) not in KNOWN:
                for kind, objects in self._load_mixed_file(path).items():
                    by_kind.setdefault(kind, []).extend(objects)
        return by_kind

    def _load_mixed_file(self, path: str) -> dict[Kind, list[Object]]:
        """Return a file's objects grouped by kind, reporting parse errors, unsupported kinds and truncation."""
        try:
            saved = objects_by_kind(path, self._folder.read(path))
        except BundleFileError as error:
            self._findings.append(str(error))
            return {}
        of_kinds, unsupported = saved.by_kind, saved.unsupported_kinds
        if not of_kinds and not unsupported:  # an empty list: the kind was captured and has no objects
            if get_stem(path) in KNOWN:
                of_kinds = {KNOWN[get_stem(path)]: []}
            elif "." not in get_stem(path):  # a dotted name is a custom resource of unknown kind
                unsupported = [get_stem(path)]
        if unsupported:
            self._findings.append(f"{path}: unsupported kinds: {', '.join(unsupported[:12])}")
        if saved.truncated:
            self._cut_off |= dict.fromkeys(kind.resource for kind in of_kinds)
            count = sum(map(len, of_kinds.values()))
            self._findings.append(
                f"{path}: seems cut off after {count} objects (no trailing `kind: List`); save it again"
            )
        return of_kinds

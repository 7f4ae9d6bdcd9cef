"""A read-only cluster that serves a bundle's objects and logs."""

from collections.abc import Sequence
from datetime import datetime

from incident_commander._core.ports import LogRef, Object
from incident_commander._facts.bundles.adopting import OWNERS, infer_owners
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.folder import BundleFileError
from incident_commander._facts.bundles.read_only import ReadOnly
from incident_commander._facts.collect.gaps import NOT_IN_BUNDLE
from incident_commander._facts.kube import fields as read
from incident_commander._facts.kube.selectors import matches_fields, matches_labels, parse_fields, parse_labels
from incident_commander.api.kinds import Kind
from incident_commander.errors import Invalid, LogsUnavailable, NotFound, NotRecorded

Objects = list[Object]
"""An alias, because the ``list`` method shadows the builtin."""


class BundleCluster(ReadOnly):
    """``ports.Cluster`` that raises ``NotRecorded`` for uncaptured kinds and ``Invalid`` for corrupt files."""

    def __init__(self, bundle: Bundle) -> None:
        self._bundle = bundle
        self._adopted: dict[str, Objects] = {}

    async def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Return a recorded object."""
        for obj in self._load_objects(kind):
            if isinstance(obj, dict) and read.name(obj) == name and _is_in_namespace(obj, kind, namespace):
                return obj
        raise NotFound(f'{kind.resource} "{name}" is not in the bundle')

    async def list(
        self, kind: Kind, namespace: str | None = None, *, labels: str | None = None, fields: str | None = None
    ) -> Objects:
        """Return the matching objects. An unfiltered list includes malformed entries."""
        objects = self._load_objects(kind)
        if namespace is not None:
            objects = [o for o in objects if _is_in_namespace(o, kind, namespace)]
        if labels is not None:
            label_selector = parse_labels(labels)
            objects = [o for o in objects if matches_labels(o, label_selector)]
        if fields is not None:
            field_selector = parse_fields(kind, fields)
            objects = [o for o in objects if matches_fields(o, field_selector)]
        return objects

    def _load_objects(self, kind: Kind) -> Objects:
        """Return the bundle's objects of a kind with inferred owners. Raises ``NotRecorded`` or ``Invalid``."""
        if not self._bundle.was_collected(kind):
            raise NotRecorded(NOT_IN_BUNDLE)
        try:
            objects = self._bundle.objects(kind)
        except BundleFileError as error:
            raise Invalid(str(error)) from error
        if kind.resource not in OWNERS:
            return objects
        if kind.resource not in self._adopted:
            owners = {owner: self._load_if_valid(owner) for owner in OWNERS[kind.resource]}
            self._adopted[kind.resource] = infer_owners(objects, owners)
        return self._adopted[kind.resource]

    def _load_if_valid(self, kind: Kind) -> Objects:
        """Return the bundle's objects of a kind, or an empty list if their file is missing or corrupt."""
        try:
            return self._bundle.objects(kind) if self._bundle.was_collected(kind) else []
        except BundleFileError:
            return []

    async def logs(
        self,
        namespace: str,
        pod: str,
        container: str,
        *,
        previous: bool = False,
        tail_lines: int = 200,
        limit_bytes: int = 262_144,
        timestamps: bool = False,
        since: datetime | None = None,
    ) -> str:
        """Return the tail of a log as it was recorded, and nothing for a request with ``since``."""
        if since is not None:
            return ""
        try:
            text = self._bundle.log_end(LogRef(namespace, pod, container, previous), limit_bytes)
        except BundleFileError as error:
            raise LogsUnavailable(str(error)) from error
        lines = text.splitlines()
        return "\n".join(lines[-tail_lines:])

    async def offers(self, kind: Kind, subresource: str | None = None, *, fresh: bool = False) -> bool:
        """Return True if the kind was captured. Subresources never are."""
        return subresource is None and self._bundle.was_collected(kind)

    async def custom_kinds(self) -> Sequence[Kind]:
        """Return the custom resource kinds in the bundle."""
        return self._bundle.custom_kinds


def _is_in_namespace(obj: Object, kind: Kind, namespace: str | None) -> bool:
    return not kind.namespaced or namespace is None or read.namespace(obj) == namespace

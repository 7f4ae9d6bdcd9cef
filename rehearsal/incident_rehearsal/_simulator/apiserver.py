"""The API server's verbs, without authentication. Controllers call them directly; the operator uses a client."""

import random
import uuid
from collections.abc import Callable
from typing import Any

from incident_commander import errors
from incident_commander._core.ports import Object, PatchType, Propagation
from incident_commander._facts.kube.selectors import matches_fields, matches_labels, parse_fields, parse_labels
from incident_commander.api.kinds import NAMESPACE, POD, Kind
from incident_commander.api.names import GROUP
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.kindrules import (
    counts_generation,
    default_propagation,
    get_generation_fields,
    has_status,
    qos_class,
)
from incident_rehearsal._simulator.managed_fields import CONTROLLERS, starting_entries, track
from incident_rehearsal._simulator.objects import copy_json, dig, kube_time, labels_of
from incident_rehearsal._simulator.patching import apply_patch
from incident_rehearsal._simulator.pod_admission import admit_pod
from incident_rehearsal._simulator.store import Store
from incident_rehearsal._simulator.validation import validate
from incident_rehearsal._simulator.writing import apply_resize, check_identity, normalise_object, orphan

Admission = Callable[[Object, Object | None], None]
"""An admission hook. It receives the new and the old object, and raises to reject the write."""

_SERVER_OWNED_FIELDS = (
    "uid",
    "creationTimestamp",
    "generation",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "managedFields",
)
_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"
"""Characters of generated names (apimachinery ``rand.SafeEncodeString``)."""


class ApiServer:
    """An object store with kube-apiserver's semantics. Results are copies unless stated otherwise."""

    def __init__(self, clock: VirtualClock, rng: random.Random) -> None:
        self.clock = clock
        self.store = Store()
        self.reverts_objects = False
        """The chart value ``executor.revertObjects``."""
        self.listed_resources: set[str] = set()
        """The keys of the chart value ``customResourceFields``, which RBAC lets the executor patch."""
        self._rng = rng

    def offers(self, kind: Kind, subresource: str | None) -> bool:
        """Return True if the resource and subresource are served."""
        if subresource is None:
            return True
        return (subresource == "status" and has_status(kind)) or (kind == POD and subresource in ("resize", "eviction"))

    def get(self, kind: Kind, namespace: str | None, name: str) -> Object:
        """Return a copy of an object. Raises ``NotFound``."""
        copied: Object = copy_json(self._get_stored(kind, namespace, name))
        return copied

    def list(self, kind: Kind, namespace: str | None, labels: str | None, fields: str | None) -> list[Object]:
        """Return copies of the objects that match the label and field selectors."""
        label_selector = parse_labels(labels) if labels else []
        field_selector = parse_fields(kind, fields) if fields else []
        return [
            copy_json(obj)
            for obj in self.store.scan(kind, namespace)
            if matches_labels(obj, label_selector) and matches_fields(obj, field_selector)
        ]

    def create(
        self,
        kind: Kind,
        namespace: str | None,
        body: Object,
        *,
        dry_run: bool = False,
        admit: Admission | None = None,
        manager: str = "",
    ) -> Object:
        """Store a new object. Raises ``AlreadyExists``, ``NotFound`` (namespace), ``Invalid`` or ``Forbidden``.

        Without ``manager`` no managedFields are recorded, because most fixtures do not need them.
        """
        obj: Object = copy_json(body)
        meta = obj.setdefault("metadata", {})
        self._assign_namespace(kind, namespace, obj)
        self._initialize_metadata(kind, meta)
        if has_status(kind):
            obj.pop("status", None)
        obj["apiVersion"], obj["kind"] = kind.api_version, kind.kind
        normalise_object(kind, obj)
        if manager:
            track(kind, obj, None, manager, self.clock.now())
        if kind == POD:
            obj["status"] = {"phase": "Pending", "qosClass": qos_class(obj)}
        elif kind == NAMESPACE:
            meta["labels"] = labels_of(obj) | {"kubernetes.io/metadata.name": meta["name"]}
            obj["status"] = {"phase": "Active"}
        if admit is not None:
            admit(obj, None)
        validate(kind, obj, None)
        if kind == POD:
            admit_pod(self.store, obj)
        if self.store.get(kind, namespace, meta["name"]) is not None:
            raise errors.AlreadyExists(f'{kind.resource} "{meta["name"]}" already exists')
        if dry_run:
            return obj
        copied: Object = copy_json(self.store.put(kind, obj))
        return copied

    def patch(
        self,
        kind: Kind,
        namespace: str | None,
        name: str,
        body: Any,
        patch_type: PatchType,
        *,
        subresource: str | None = None,
        dry_run: bool = False,
        admit: Admission | None = None,
        manager: str = CONTROLLERS,
    ) -> Object:
        """Patch the current version of an object and return a copy of the result."""
        copied: Object = copy_json(
            self.change(
                kind,
                namespace,
                name,
                lambda old: apply_patch(old, body, patch_type),
                subresource=subresource,
                dry_run=dry_run,
                admit=admit,
                manager=manager,
            )
        )
        return copied

    def change(
        self,
        kind: Kind,
        namespace: str | None,
        name: str,
        mutate: Callable[[Object], Object],
        *,
        subresource: str | None = None,
        dry_run: bool = False,
        admit: Admission | None = None,
        manager: str = CONTROLLERS,
    ) -> Object:
        """Store and return (without copying) the result of ``mutate``, which must not modify its argument."""
        if not self.offers(kind, subresource):
            raise errors.NotFound("the server could not find the requested resource")
        old = self._get_stored(kind, namespace, name)
        proposed = mutate(old)
        check_identity(kind, proposed, old)
        new = self._merge_writable_fields(kind, proposed, old, subresource)
        normalise_object(kind, new)
        if subresource != "status" and kind.group != GROUP and new != old:
            track(kind, new, old, manager, self.clock.now(), subresource=subresource)
        if admit is not None:
            admit(new, old)
        validate(kind, new, old, subresource)
        if new == old:
            return old
        if counts_generation(kind) and get_generation_fields(kind, new) != get_generation_fields(kind, old):
            new["metadata"]["generation"] = old["metadata"].get("generation", 1) + 1
        if dry_run:
            return new
        if new["metadata"].get("deletionTimestamp") and not new["metadata"].get("finalizers") and kind != POD:
            self.store.remove(kind, new)
            return new
        return self.store.put(kind, new)

    def change_status(self, kind: Kind, obj: Object, status: dict[str, Any]) -> Object:
        """Replace an object's status. An unchanged status is not written."""
        return self.change(
            kind,
            obj["metadata"].get("namespace"),
            obj["metadata"]["name"],
            lambda old: {**old, "status": status},
            subresource="status",
        )

    def delete(
        self,
        kind: Kind,
        namespace: str | None,
        name: str,
        *,
        uid: str | None = None,
        resource_version: str | None = None,
        propagation: Propagation | None = None,
        dry_run: bool = False,
    ) -> None:
        """Delete an object, honouring finalizers and grace periods. Raises ``NotFound`` or ``Conflict``.

        Foreground propagation is treated as background propagation.
        """
        old = self._get_stored(kind, namespace, name)
        meta = old["metadata"]
        for field, expected, actual in (
            ("UID", uid, meta["uid"]),
            ("ResourceVersion", resource_version, meta["resourceVersion"]),
        ):
            if expected is not None and expected != actual:
                raise errors.Conflict(
                    f'Operation cannot be fulfilled on {kind.resource} "{name}": the {field} in the precondition '
                    f"({expected}) does not match the {field} in record ({actual}). The object might have been deleted "
                    "and then recreated"
                )
        if dry_run:
            return
        if (propagation or default_propagation(kind)) is Propagation.ORPHAN:
            orphan(self.store, old)
        grace = 0
        if kind == POD and dig(old, "spec", "nodeName") and dig(old, "status", "phase") in ("Pending", "Running"):
            grace = int(dig(old, "spec", "terminationGracePeriodSeconds") or 0)
        if not grace and not meta.get("finalizers") and kind != NAMESPACE:
            self.store.remove(kind, old)
        elif not meta.get("deletionTimestamp"):
            new: Object = copy_json(old)
            new["metadata"]["deletionTimestamp"] = kube_time(self.clock.now())
            new["metadata"]["deletionGracePeriodSeconds"] = grace
            if kind == NAMESPACE:
                new["status"] = {"phase": "Terminating"}
            elif counts_generation(kind):
                new["metadata"]["generation"] = meta.get("generation", 1) + 1
            self.store.put(kind, new)

    def finish_deletion(self, kind: Kind, obj: Object) -> None:
        """Remove a terminating object, unless it was already removed or recreated."""
        stored = self.store.get(kind, obj["metadata"].get("namespace"), obj["metadata"]["name"])
        if stored is not None and stored["metadata"]["uid"] == obj["metadata"]["uid"]:
            self.store.remove(kind, stored)

    def suffix(self) -> str:
        """Return a random five-character suffix for ``generateName``."""
        return "".join(self._rng.choice(_ALPHABET) for _ in range(5))

    def _get_stored(self, kind: Kind, namespace: str | None, name: str) -> Object:
        stored = self.store.get(kind, namespace if kind.namespaced else None, name)
        if stored is None:
            raise errors.NotFound(f'{kind.resource} "{name}" not found')
        return stored

    def _initialize_metadata(self, kind: Kind, meta: dict[str, Any]) -> None:
        if not meta.get("name") and meta.get("generateName"):
            meta["name"] = str(meta["generateName"])[:58] + self.suffix()
        if not meta.get("name"):
            raise errors.Invalid(f"{kind.kind} is invalid: metadata.name: Required value: name or generateName")
        if meta.get("resourceVersion"):
            raise errors.Invalid("resourceVersion should not be set on objects to be created", reason="BadRequest")
        for field in _SERVER_OWNED_FIELDS:
            meta.pop(field, None)
        meta["uid"] = str(uuid.UUID(int=self._rng.getrandbits(128), version=4))
        meta["creationTimestamp"] = kube_time(self.clock.now())
        if counts_generation(kind):
            meta["generation"] = 1

    def _assign_namespace(self, kind: Kind, namespace: str | None, obj: Object) -> None:
        """Set the object's namespace from the request, rejecting a mismatched, missing or terminating namespace."""
        meta = obj["metadata"]
        if not kind.namespaced:
            meta.pop("namespace", None)
            return
        if meta.get("namespace", namespace) != namespace:
            raise errors.Invalid(
                "the namespace of the provided object does not match the namespace sent on the request",
                status=400,
                reason="BadRequest",
            )
        meta["namespace"] = namespace
        namespace_object = self.store.get(NAMESPACE, None, namespace or "")
        if namespace_object is None:
            raise errors.NotFound(f'namespaces "{namespace}" not found')
        if namespace_object["metadata"].get("deletionTimestamp"):
            raise errors.Forbidden(
                f'{kind.resource} "{meta.get("name", "")}" is forbidden: unable to create new content in namespace '
                f"{namespace} because it is being terminated"
            )

    def _merge_writable_fields(self, kind: Kind, proposed: Object, old: Object, subresource: str | None) -> Object:
        """Combine the fields of ``proposed`` that this (sub)resource may write with the rest of ``old``."""
        if subresource == "status":
            new: Object = copy_json(old)
            if "status" in proposed:
                new["status"] = copy_json(proposed["status"])
            else:
                new.pop("status", None)
            return new
        new = copy_json(proposed)
        if subresource == "resize":
            new = apply_resize(old, new)
        if has_status(kind):
            new.pop("status", None)
            if "status" in old:
                new["status"] = copy_json(old["status"])
        for field in _SERVER_OWNED_FIELDS:
            new["metadata"].pop(field, None)
            if field in old["metadata"] and field != "managedFields":
                new["metadata"][field] = old["metadata"][field]
        if entries := starting_entries(proposed, old, subresource):
            new["metadata"]["managedFields"] = entries
        new["metadata"]["resourceVersion"] = old["metadata"]["resourceVersion"]
        new["apiVersion"], new["kind"] = kind.api_version, kind.kind
        return new

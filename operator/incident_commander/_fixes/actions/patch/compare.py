"""Compare a manifest with its live object, without the write permission that a server-side dry run needs."""

import base64
import json
from collections.abc import Iterator
from typing import Any

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander._fixes.actions.fields import same
from incident_commander._fixes.actions.patch.apply import apply_patch, normalize
from incident_commander._fixes.actions.patch.defaults import STRING_MAPS, is_omitted
from incident_commander._fixes.actions.patch.table import ALLOWED_FIELDS
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import PatchType
from incident_commander.errors import Refusal

_DEPLOY_TOOLS = (
    *("argocd-controller", "helm", "helm-controller"),
    *("kubectl", "kubectl-client-side-apply", "kustomize-controller"),
)
"""The field managers whose fields come from a manifest."""
_DEFAULTED_OBJECTS = (
    *("/updateStrategy", "/strategy", "/rollingUpdate", "/persistentVolumeClaimRetentionPolicy"),
    *("/policyTypes", "/conversion", "/Job/spec/selector"),
)
_ALLOCATED = ("/clusterIP", "/healthCheckNodePort", "/nodePort")
_AMOUNTS = ("/hard/", "/limits/", "/capacity/")
_VERSION_KEYS = ("generation", "resourceVersion", "uid")


def find_kind(manifest: Object) -> kinds.Kind | None:
    """Return the manifest's kind, if this project knows it."""
    api_version, name = fields.text(manifest, "apiVersion"), fields.text(manifest, "kind")
    return kinds.find_kind(api_version, name) if api_version else kinds.find_kind_by_name(name)


def is_patchable(manifest: Object) -> bool:
    """Return True if a patch can change objects of the manifest's kind."""
    return find_kind(manifest) in ALLOWED_FIELDS


def list_differences(manifest: Object, live: Object) -> list[str]:
    """Return the paths of the fields that applying the manifest would change. They contain no values."""
    kind = find_kind(manifest)
    if kind is None or kind not in ALLOWED_FIELDS or manifest.get("apiVersion") != kind.api_version:
        content = get_content(kind or kinds.CONFIG_MAP, _encode_secret(manifest))
        if "aggregationRule" in content:  # A controller writes this ClusterRole's rules.
            content.pop("rules", None)
        return list(_iter_differences(content, live, f"/{manifest['kind']}"))
    # An outdated export with the live content is no change.
    versions = {
        key: live["metadata"][key] for key in _VERSION_KEYS if key in live["metadata"].keys() & manifest["metadata"]
    }
    try:
        result = apply_patch(live, manifest | {"metadata": manifest["metadata"] | versions}, PatchType.MANIFEST)
    except Refusal:
        return [""]  # The preview explains the refusal.
    before, after = normalize(live), normalize(result)
    return [f"/{key}" for key in sorted({*before, *after}) if not same("", before.get(key), after.get(key))]


def list_omissions(manifest: Object, live: Object) -> list[str]:
    """Return the paths of fields that a deployment tool set and the manifest lacks, unless a fix removes them."""
    content = _encode_secret(manifest)
    if is_patchable(manifest):
        if LAST_APPLIED in fields.mapping(live, "metadata", "annotations") or "resourceVersion" in manifest["metadata"]:
            return []
        content = normalize(manifest)
    root, paths = f"/{manifest['kind']}", set[str]()
    for entry in fields.items(live, "metadata", "managedFields"):
        if entry.get("manager") in _DEPLOY_TOOLS:
            owned = {k: v for k, v in fields.mapping(entry, "fieldsV1").items() if k not in ("f:metadata", "f:status")}
            paths.update(_iter_omissions(owned, content, live, root, owns_defaults=entry.get("operation") != "Apply"))
    return sorted(path.removeprefix(root) for path in paths if not path.endswith(_ALLOCATED))


def _encode_secret(manifest: Object) -> Object:
    """Move a Secret's ``stringData`` to ``data``, as the API server does."""
    if find_kind(manifest) != kinds.SECRET:
        return manifest
    data = {key: "".join(text.split()) for key, text in fields.strings(manifest, "data").items()}
    for key, text in fields.mapping(manifest, "stringData").items():
        data[key] = base64.b64encode(str("" if text is None else text).encode(errors="replace")).decode()
    return {**manifest, "data": fields.mapping(manifest, "data") | data, "stringData": None}


def _iter_differences(wanted: Any, live: Any, path: str) -> Iterator[str]:
    """Yield the fields that the manifest sets to another value. Other live fields may be defaults."""
    if wanted is None or (live is None and is_omitted(path, wanted)):
        return
    if isinstance(wanted, dict) and (isinstance(live, dict) or (live is None and wanted)):
        for key, child in wanted.items():
            yield from _iter_differences(child, fields.value(live, key), f"{path}/{key}")
    elif isinstance(wanted, list) and isinstance(live, list) and _have_same_items(wanted, live, path):
        for child, live_child in zip(wanted, live, strict=False):
            yield from _iter_differences(child, live_child, path)
    elif not _is_same_scalar(wanted, live, path):
        yield "/" + path.split("/", 2)[2]


def _have_same_items(wanted: list[Any], live: list[Any], path: str) -> bool:
    """Admission appends volumes, tolerations and containers to a pod."""
    return len(wanted) == len(live) or (path.startswith("/Pod/") and len(wanted) < len(live))


def _is_same_scalar(wanted: Any, live: Any, path: str) -> bool:
    if path.endswith("/caBundle") and not wanted:  # An injector fills it in.
        return True
    if "/resources/" in path or any(part in path for part in _AMOUNTS):
        return same("/resources", str(wanted), str(live))
    return same(path, wanted, live)


def _iter_omissions(owned: Object, wanted: Any, live: Any, path: str, *, owns_defaults: bool) -> Iterator[str]:
    """Walk a managedFields entry. A client-side apply, and Helm 3, also own the API server's defaults."""
    for key, children in owned.items():
        prefix, _, name = key.partition(":")
        if prefix == "f":
            child, live_child, child_path = fields.value(wanted, name), fields.value(live, name), f"{path}/{name}"
        elif prefix == "k":
            identity = json.loads(name)
            child, live_child = _find_item(wanted, identity), _find_item(live, identity)
            child_path = f"{path}[{next(iter(identity.values()))}]"
        else:
            continue
        is_setting = isinstance(live_child, dict | list) or path.endswith((*STRING_MAPS, "/limits", "/requests"))
        if child is not None:
            yield from _iter_omissions(children, child, live_child, child_path, owns_defaults=owns_defaults)
        elif live_child and (not owns_defaults or (is_setting and not child_path.endswith(_DEFAULTED_OBJECTS))):
            yield child_path


def _find_item(items: Any, identity: Object) -> Object | None:
    return next((item for item in fields.items(items) if all(item.get(k, v) == v for k, v in identity.items())), None)

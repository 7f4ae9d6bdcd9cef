"""Find the reason not to run a rollback."""

from collections.abc import Iterator, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import HELM_NAMESPACE
from incident_commander._fixes.helm.objects import Effect, ReleaseObject
from incident_commander._fixes.helm.records import Hook, Record
from incident_commander.api import kinds
from incident_commander.api.names import GROUP

_HOLD_DATA = ("PersistentVolumeClaim", "PersistentVolume", "Namespace", "CustomResourceDefinition")
_PRIVILEGED_GROUPS = (kinds.ROLE.group, GROUP)
_PRIVILEGED_KINDS = (kinds.RESOURCE_QUOTA.kind, kinds.LIMIT_RANGE.kind)

type HookRun = tuple[Hook, ReleaseObject]


def explain_refusal(objects: Sequence[ReleaseObject], hooks: Sequence[HookRun], namespace: str) -> str:
    """Return why the rollback would lose data, fail midway or misuse the user's permissions, or an empty string."""
    return next(_iter_refusals(objects, hooks, namespace), "")


def explain_unrestored_hook(current: Record, wanted: Record) -> str:
    """Name a Secret or ConfigMap that the restored pods read, and that only an upgrade's hooks write."""
    sources = {(kind.kind, name) for obj in wanted.objects for kind, name in get_sources(obj)}
    restored = {_identify(obj) for obj in (*wanted.objects, *(h.manifest for h in wanted.hooks if h.rollback_events))}
    earlier = {_identify(hook.manifest): _read_data(hook.manifest) for hook in wanted.hooks}
    for manifest in (hook.manifest for hook in current.hooks):
        if (key := _identify(manifest)) in sources - restored and earlier.get(key) != _read_data(manifest):
            return f"{'/'.join(key)} has changed, but it is a hook of the upgrade, which a rollback does not restore"
    return ""


def _iter_refusals(objects: Sequence[ReleaseObject], hooks: Sequence[HookRun], namespace: str) -> Iterator[str]:
    for obj in objects:
        if obj.effect is Effect.DELETE and obj.address.kind.kind in _HOLD_DATA:
            yield f"the rollback would delete {obj}, and the data in it"
        if obj.effect is not Effect.NONE and obj.address.kind == kinds.STATEFUL_SET and _deletes_claims(obj):
            yield f"the rollback would delete volume claims of {obj} by its persistentVolumeClaimRetentionPolicy"
    for hook, obj in ((hook, obj) for hook, obj in hooks if obj.live is not None):
        if obj.address.kind.kind in _HOLD_DATA:
            yield f"the rollback would delete the hook {obj}, and the data in it"
        if not fields.text(obj.live, "metadata", "annotations", "helm.sh/hook"):
            yield f"a hook of the rollback would replace {obj}, which is not a hook"
        if not hook.replaces_earlier:
            yield f"the hook {obj} is left from an earlier run, so Helm would fail to create it; delete it first"
    written = [obj for obj in objects if obj.effect is not Effect.NONE or _is_foreign(obj, namespace)]
    for obj in (*written, *(obj for _, obj in hooks)):
        if _is_privileged(obj, namespace):
            yield (
                f"the rollback would write {obj} with your permissions, from a history that any user who may edit "
                f"Secrets in namespace {namespace} can change"
            )


def _is_privileged(obj: ReleaseObject, namespace: str) -> bool:
    """Return True if a user who can edit the release's history need not be allowed to write the object."""
    kind = obj.address.kind
    return kind.group in _PRIVILEGED_GROUPS or kind.kind in _PRIVILEGED_KINDS or obj.address.namespace != namespace


def _is_foreign(obj: ReleaseObject, namespace: str) -> bool:
    """Return True if the object exists, and no release of the namespace owns it. Helm would adopt it."""
    return obj.live is not None and fields.text(obj.live, "metadata", "annotations", HELM_NAMESPACE) != namespace


def _deletes_claims(obj: ReleaseObject) -> bool:
    policies = [fields.mapping(side, "spec", "persistentVolumeClaimRetentionPolicy") for side in (obj.live, obj.result)]
    if obj.effect is Effect.DELETE:
        return policies[0].get("whenDeleted") == "Delete"
    before, after = (fields.integer(side, "spec", "replicas") or 0 for side in (obj.live, obj.result))
    return after < before and any(policy.get("whenScaled") == "Delete" for policy in policies)


def _identify(manifest: Object) -> tuple[str, str]:
    return fields.text(manifest, "kind"), fields.name(manifest)


def _read_data(manifest: Object) -> list[Object]:
    return [fields.mapping(manifest, part) for part in ("data", "stringData", "binaryData")]

"""Reduce a set of manifests, such as a rendered chart, to the steps for the objects that would change."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime

from pydantic import ValidationError

from incident_commander._core.ports import Cluster, Object
from incident_commander._core.ports.cluster import Discovery
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.trim import LAST_APPLIED
from incident_commander._fixes.actions.patch.apply import apply_patch, list_changed_fields
from incident_commander._fixes.actions.patch.compare import find_kind, is_patchable, list_differences, list_omissions
from incident_commander._fixes.actions.patch.document import STORED_PATCH, load_patch
from incident_commander._fixes.actions.patch.merge import merge
from incident_commander._processes.user_requests.errors import InvalidRequest
from incident_commander._processes.user_requests.fix_proposals import client
from incident_commander._processes.user_requests.fix_proposals.reduction import (
    find_reduced_step,
    read_reducible_patch,
    reduce_document,
)
from incident_commander._processes.user_requests.fix_proposals.request import FixStep
from incident_commander._processes.user_requests.fix_proposals.stamps import is_checksum, is_version, keep_live_stamps
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import MAX_BASIC_STEPS, MAX_PROPOSED_STEPS, PatchType, ProposedStep
from incident_commander.api.fix_proposal.preview import FixPreview, PreviewRefusal
from incident_commander.api.plan import ActionName
from incident_commander.api.reasons import Reason
from incident_commander.errors import Forbidden, NotFound, Refusal

_MAX_NAMED = 12
_OWN_TOOLS = "apply it with your own tools, or leave it out of the input"
_GENERATED_NAME = (
    "if a generator gave it a new hash suffix, patch the ConfigMap that the pods use now and restart them;"
    f" otherwise {_OWN_TOOLS}"
)


@dataclass(slots=True)
class Selection:
    """The steps to propose, and the findings about the other manifests. With a refusal, nothing is proposed."""

    steps: list[FixStep] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    refusals: list[PreviewRefusal] = field(default_factory=list)

    def add_findings(self, preview: FixPreview) -> FixPreview:
        """Return the preview with this selection's notes and refusals."""
        update = {"notes": [*self.notes, *preview.notes], "refusals": [*self.refusals, *preview.refusals]}
        return preview.model_copy(update=update)


async def select_steps(
    cluster: Cluster, namespace: str, entries: Sequence[Object | FixStep], *, author: str, now: datetime
) -> Selection:
    """Compare the manifests among the entries with the cluster. Keep the changed ones and all other steps.

    The comparison uses the author's permissions and sends no manifest. Raises ``DecisionRefused`` or ``ClusterError``.
    """
    comparison = _Comparison(cluster, namespace, [entry for entry in entries if isinstance(entry, FixStep)])
    parsed = [(_parse_manifest(entry) or entry) if isinstance(entry, FixStep) else entry for entry in entries]
    if any(isinstance(entry, dict) for entry in parsed):  # Pods must start with the new data.
        parsed.sort(key=lambda entry: not _is_config_map(entry))
    for entry in parsed:
        await (comparison.add_step(entry) if isinstance(entry, FixStep) else comparison.add_manifest(entry))
    steps = comparison.steps
    selection = Selection(
        [step for step, is_needed in steps if is_needed], comparison.list_notes(), comparison.refusals
    )
    new_values = sum(step.to_step().writes_new_values for step in selection.steps)
    limit = MAX_BASIC_STEPS if new_values > MAX_BASIC_STEPS else MAX_PROPOSED_STEPS
    if len(selection.steps) > limit:
        changed = _join([step.target for step in selection.steps])
        message = f"{len(selection.steps)} objects would change, and a fix has at most {limit} steps"
        raise InvalidRequest(f"{message}: {changed}", "check the namespace, or split the fix", "")
    if len(selection.steps) < len(steps):
        recent = await client.list_recent_fixes(cluster, namespace, author, now)
        selection.steps = _find_repeated_steps(steps, [fix.spec.steps for fix in recent]) or selection.steps
    if not selection.steps and not selection.refusals:
        message = f"no manifest would change an object in namespace {namespace}"
        selection.refusals.append(PreviewRefusal(reason=Reason.NO_OP, message=message))
    return selection


def _find_repeated_steps(steps: list[tuple[FixStep, bool]], submitted: list[list[ProposedStep]]) -> list[FixStep]:
    """Return the steps of an earlier submission of this input, whose objects match because it has been applied."""
    for earlier in submitted:
        kept = list(
            filter(None, (step if is_needed else find_reduced_step(step, earlier) for step, is_needed in steps))
        )
        if [step.to_step() for step in kept] == earlier:
            return kept
    return []


def _is_config_map(entry: Object | FixStep) -> bool:
    return (entry.to_step().target.kind if isinstance(entry, FixStep) else entry.get("kind")) == kinds.CONFIG_MAP.kind


def _parse_manifest(step: FixStep) -> Object | None:
    """Return a step's manifest, unless it is malformed or names another object."""
    if step.patch_type is PatchType.MANIFEST:
        with suppress(Refusal):
            stored = step.to_step()
            manifest = fields.mapping(load_patch(stored.patch or "", STORED_PATCH))
            if is_patchable(manifest) and _format_name(manifest) == f"{stored.target.kind}/{stored.target.name}":
                return manifest
    return None


def _build_step(obj: Object, live: Object | None, *, is_needed: bool) -> FixStep | None:
    """Return the step for a manifest, without the bookkeeping of ``kubectl get`` and the values that ``live`` has."""
    if not is_patchable(obj):
        return None
    meta = {key: value for key, value in obj["metadata"].items() if key != "managedFields"}
    if annotations := fields.mapping(meta, "annotations"):
        meta["annotations"] = {key: value for key, value in annotations.items() if key != LAST_APPLIED}
    manifest = {key: value for key, value in obj.items() if key != "status"} | {"metadata": meta}
    if live and is_needed:
        manifest = reduce_document(manifest, live, PatchType.MANIFEST)
    try:
        return FixStep(target=_format_name(obj), patch=manifest, patch_type=PatchType.MANIFEST)
    except ValidationError as error:
        if not is_needed:
            return None
        problem = error.errors()[0]["msg"].removeprefix("Value error, ")
        raise InvalidRequest(f"{_format_name(obj)}: {problem}", "propose it as a patch", "") from None


def _build_restart(workload: Object) -> FixStep:
    return FixStep(target=_format_name(workload), action=ActionName.RESTART_ROLLOUT)


class _Comparison:
    """Compares manifests and patches with the cluster one at a time, and collects their steps and findings."""

    def __init__(self, cluster: Cluster, namespace: str, requested: Sequence[FixStep]) -> None:
        self._cluster, self._namespace = cluster, namespace
        self._requested = [step.to_step() for step in requested]
        self._unchanged = 0
        self._hooks: list[str] = []
        self._unreadable: list[str] = []
        self._omissions: list[str] = []
        self._versions: list[str] = []
        self._replaced_checksums: list[str] = []
        self._ignored_checksums: list[str] = []
        self.refusals: list[PreviewRefusal] = []
        self.steps: list[tuple[FixStep, bool]] = []
        """Each step, and whether it is needed. The others serve to recognise a fix that has been applied."""

    def list_notes(self) -> list[str]:
        """Describe everything in the manifests that the fix does not apply."""
        lists = {
            "not compared and not applied, because you have no permission to get them": self._unreadable,
            "Helm hooks and tests are not run or applied": self._hooks,
            "missing from the manifests, but not removed; propose a patch to remove them": self._omissions,
            "labels and annotations that only record a version are not applied": sorted(self._versions),
            "a checksum may reveal a Secret and is not stored; the pods are replaced instead": self._replaced_checksums,
            "a checksum is not applied, and restarts pods only if a ConfigMap changes too": self._ignored_checksums,
        }
        count = [f"unchanged objects skipped: {self._unchanged}"] if self._unchanged else []
        return [*count, *(f"{title}: {_join(names)}" for title, names in lists.items() if names)]

    async def add_step(self, step: FixStep) -> None:
        """Add a step that is not a manifest. A patch of nothing but a checksum becomes a restart."""
        if reducible := await read_reducible_patch(self._cluster, self._namespace, step):
            (patch, live), patch_type = reducible, step.to_step().patch_type
            patch, is_restart = self._omit_checksums(patch, live, patch_type, replaces_pods=True)
            reduced = step.model_copy(update={"patch": reduce_document(patch, live, patch_type)})
            step = _build_restart(live) if is_restart else reduced
        self.steps.append((step, True))

    async def add_manifest(self, manifest: Object) -> None:
        """Add a manifest's step, refusal or note. ConfigMaps must be added before workloads."""
        name, namespace = _format_name(manifest), fields.namespace(manifest) or self._namespace
        is_hook = "helm.sh/hook" in fields.mapping(manifest, "metadata", "annotations")
        try:
            live = await self._fetch(manifest, namespace) if is_patchable(manifest) or not is_hook else None
        except Forbidden:
            if is_patchable(manifest) and namespace == self._namespace:
                raise
            self._unreadable.append(name)
            return
        if live is None and is_hook:
            self._hooks.append(name)
            return
        if live:
            manifest, keys = keep_live_stamps(manifest, live, is_version)
            self._versions += keys
        if live and is_patchable(manifest) and namespace == self._namespace:
            has_new_config = any(is_needed and _is_config_map(step) for step, is_needed in self.steps)
            manifest, is_restart = self._omit_checksums(
                manifest, live, PatchType.MANIFEST, replaces_pods=has_new_config
            )
            if is_restart and _build_restart(live).to_step() not in self._requested:
                self.steps.append((_build_restart(live), has_new_config))
        is_needed = self._is_step_needed(manifest, live, namespace)
        if step := _build_step(manifest, live, is_needed=is_needed):
            self.steps.append((step, is_needed))

    def _omit_checksums(
        self, document: Object, live: Object, patch_type: PatchType, *, replaces_pods: bool
    ) -> tuple[Object, bool]:
        """Return the document without changed checksums, and whether it then amounts to a restart."""
        result, keys = keep_live_stamps(document, live, is_checksum)
        is_rolling = bool(keys and fields.mapping(live, "spec", "template"))
        notes = self._replaced_checksums if is_rolling and replaces_pods else self._ignored_checksums
        notes += [f"{_format_name(live)} {key}" for key in keys]
        try:
            changed = list_changed_fields(live, apply_patch(live, result, patch_type)) if is_rolling else []
        except Refusal:  # The preview explains it.
            return result, False
        if replaces_pods and changed and not any(label.startswith("spec.template.") for label in changed):
            # An object has only one step, so this patch has to start the rollout itself.
            annotations = {keys[0]: f"restarted-{live['metadata'].get('generation', 1)}"}
            restarted = merge(live, {"spec": {"template": {"metadata": {"annotations": annotations}}}})
            result, _ = keep_live_stamps(document, restarted, is_checksum)
        return result, is_rolling and not changed

    def _is_step_needed(self, manifest: Object, live: Object | None, namespace: str) -> bool:
        """Return True if the manifest changes an object that a fix can patch."""
        name = _format_name(manifest)
        differences = list_differences(manifest, live) if live else []
        self._omissions += [f"{name} {path}" for path in (list_omissions(manifest, live) if live else ())]
        if live and not differences:
            self._unchanged += 1
            return False
        if find_kind(manifest) == kinds.SECRET:
            problem = f"differs from the live Secret in {_join(differences)}"
            problem = problem if live else f"does not exist in namespace {namespace}"
            raise InvalidRequest(f"{name} {problem}, and a fix never changes a Secret", _OWN_TOOLS, "")
        if live and not is_patchable(manifest):
            message = f"{name} differs in {_join(differences)}, and a fix cannot patch this kind; {_OWN_TOOLS}"
            self.refusals.append(PreviewRefusal(reason="KindNotSupported", message=message))
            return False
        if not live:
            advice = _GENERATED_NAME if _is_config_map(manifest) else _OWN_TOOLS
            message = f"{name} does not exist in namespace {namespace}, and a fix cannot create objects; {advice}"
            reason = "TargetNotFound" if is_patchable(manifest) else "KindNotSupported"
            self.refusals.append(PreviewRefusal(reason=reason, message=message))
            return False
        if namespace != self._namespace:
            message = f"a fix has one namespace, here {self._namespace}, but it would change {name} in {namespace}"
            raise InvalidRequest(message, "propose a separate fix in each namespace, and name it with -n", "")
        return True

    async def _fetch(self, manifest: Object, namespace: str) -> Object | None:
        """Get the live object in the manifest's API version, or None if it or its kind does not exist."""
        kind, api_version = find_kind(manifest), fields.text(manifest, "apiVersion")
        if isinstance(self._cluster, Discovery) and api_version and (kind is None or kind.api_version != api_version):
            kind = await self._cluster.discover_kind(api_version, manifest["kind"])
        with suppress(NotFound):
            if kind is not None and fields.name(manifest):
                live = await self._cluster.get(kind, namespace if kind.namespaced else None, fields.name(manifest))
                return kind.body(**live)
        return None


def _format_name(manifest: Object) -> str:
    return f"{manifest.get('kind')}/{fields.name(manifest) or fields.text(manifest, 'metadata', 'generateName')}"


def _join(names: Sequence[str]) -> str:
    unique = list(dict.fromkeys(names))
    more = f" and {len(unique) - _MAX_NAMED} more" if unique[_MAX_NAMED:] else ""
    return ", ".join(unique[:_MAX_NAMED]) + more

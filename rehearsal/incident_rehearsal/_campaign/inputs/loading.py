"""Combine the user's files into a campaign's inputs, and warn about setups in which no fix can run."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from incident_commander._core.ports import Object
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.policy import is_detection_enabled, select_policy
from incident_commander.api.kinds import NAMESPACE, REMEDIATION_POLICY, RUNBOOK, Kind
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.api.policy import Detection, Mode, RemediationPolicy, RemediationPolicySpec
from incident_commander.api.statement import Severity
from incident_rehearsal._campaign.inputs.manifests import InputError, Manifest, format_reference, read_manifests
from incident_rehearsal._campaign.inputs.validation import load_policy, load_runbook
from incident_rehearsal._campaign.inputs.workloads import SKIPPED_WORKLOADS, Omissions, prepare_workloads
from incident_rehearsal._campaign.manifests import SERVER_KINDS
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._simulator.objects import labels_of


@dataclass(frozen=True, slots=True)
class LoadedInputs:
    """A campaign's inputs, with the details about their files that reports show."""

    inputs: Inputs = field(default_factory=Inputs)
    policy_sources: Mapping[str, Manifest] = field(default_factory=dict)
    not_simulated: Mapping[str, list[str]] = field(default_factory=dict)
    warnings: tuple[str, ...] = ()


def load_inputs(
    *,
    policies: Path | None = None,
    runbooks: Path | None = None,
    workloads: Path | None = None,
    namespace: str = "default",
    opt_in: bool = False,
) -> LoadedInputs:
    """Read and validate the given paths. ``opt_in`` labels the namespaces as managed. Raises ``InputError``."""
    omissions: Omissions = defaultdict(list)
    manifests: dict[Path, list[Manifest]] = {}
    for path in dict.fromkeys(filter(None, (policies, runbooks, workloads))):
        manifests[path], skipped = read_manifests(path)
        omissions["Documents that are not Kubernetes objects are skipped"] += skipped
    policy_sources = _index_by_name(manifests[policies], REMEDIATION_POLICY, policies) if policies else {}
    runbook_sources = _index_by_name(manifests[runbooks], RUNBOOK, runbooks) if runbooks else {}
    used = {(m.reference, m.file.resolve()) for m in (*policy_sources.values(), *runbook_sources.values())}
    objects: list[Object] = []
    for path, entries in manifests.items():
        unused = [manifest for manifest in entries if (manifest.reference, manifest.file.resolve()) not in used]
        if path == workloads:
            objects = prepare_workloads(unused, namespace, omissions)
        else:
            omissions["Other kinds in --policies and --runbooks are skipped"] += [m.reference for m in unused]
    if workloads and not _list_workloads(objects):
        advice = "pass the output of `helm template`, `kustomize build` or `kubectl get deployments -o yaml`"
        raise InputError(workloads, "no apps/v1 Deployment, StatefulSet or DaemonSet found", advice)
    for obj in objects:
        if opt_in and obj["kind"] == NAMESPACE.kind:
            obj["metadata"]["labels"] = {LABEL_MANAGED: "true"} | labels_of(obj)
    inputs = Inputs(
        policies=tuple(map(load_policy, policy_sources.values())),
        runbooks=tuple(map(load_runbook, runbook_sources.values())),
        workloads=tuple(objects),
    )
    not_simulated = {description: sorted(names) for description, names in sorted(omissions.items()) if names}
    warnings = [*_check_opt_in(objects), *_check_policies(inputs)]
    if untested := not_simulated.get(SKIPPED_WORKLOADS):
        warnings.append(
            f"These workloads were not tested, because their kinds are not simulated: {format_names(untested, 8)}."
        )
    return LoadedInputs(inputs, policy_sources, not_simulated, tuple(warnings))


def _list_workloads(objects: Sequence[Object]) -> list[Object]:
    """Return the workloads into which faults are injected."""
    return [obj for obj in objects if obj["kind"] in SERVER_KINDS]


def _index_by_name(manifests: list[Manifest], kind: Kind, path: Path) -> dict[str, Manifest]:
    """Return the manifests of one kind by name. Raises ``InputError`` for a duplicate, or if there are none."""
    by_name: dict[str, Manifest] = {}
    for manifest in manifests:
        if manifest.body["kind"] == kind.kind:
            first = by_name.setdefault(fields.name(manifest.body), manifest)
            if first is not manifest:
                raise manifest.build_error(f"already defined at {first.locate()}", "remove or rename one of them")
    if not by_name:
        raise InputError(path, f"no {kind.kind} found", f"export them with `kubectl get {kind.plural} -o yaml`")
    return dict(sorted(by_name.items()))


def _check_opt_in(objects: list[Object]) -> Iterator[str]:
    """Yield a warning if no workload is opted in to remediation by its own label or its namespace's."""
    namespaces = {fields.name(obj): labels_of(obj) for obj in objects if obj["kind"] == NAMESPACE.kind}
    labels = [namespaces[fields.namespace(obj)] | labels_of(obj) for obj in _list_workloads(objects)]
    if labels and all(entry.get(LABEL_MANAGED) != "true" for entry in labels):
        yield (
            f"No workload is opted in, so none is remediated. Label a workload or its Namespace {LABEL_MANAGED}=true, "
            "or pass --opt-in to simulate that label on the namespaces."
        )


def _check_policies(inputs: Inputs) -> Iterator[str]:
    """Yield warnings if the user's policies miss workloads or only observe them, so that no fix would run."""
    if not inputs.policies:
        return
    workloads = _list_workloads(inputs.workloads)
    modes = {format_reference(obj): {spec.mode for spec in _select_specs(inputs.policies, obj)} for obj in workloads}
    if unmatched := [reference for reference, matched in modes.items() if not matched]:
        yield (
            f"No policy matches {len(unmatched)} of {len(workloads)} workloads, such as {unmatched[0]}, so they are "
            "only observed. Check spec.match, and pass -n for manifests without a namespace."
        )
    if not workloads and all(policy.spec.match.selector.match_labels for policy in inputs.policies):
        yield "Every policy selects labels that generated workloads may not have. Pass --workloads."
    effective = {mode for matched in modes.values() for mode in matched} or {p.spec.mode for p in inputs.policies}
    if effective == {Mode.OBSERVE}:
        yield "The effective mode is Observe, so no fix is executed. Rehearse a copy with spec.mode: Auto."
    watching = [policy for policy in inputs.policies if policy.spec.detection is Detection.WATCH]
    for obj in workloads:
        if _select_specs(watching, obj) and not is_detection_enabled(obj, inputs.policies):
            yield (
                f"Detection is off for {format_reference(obj)}, because another policy that matches it sets "
                "detection: Alerts."
            )
            break


def _select_specs(policies: Sequence[RemediationPolicy], workload: Object) -> list[RemediationPolicySpec]:
    """Return a workload's effective policy for each severity that has one."""
    namespace, labels, kind = fields.namespace(workload), labels_of(workload), workload["kind"]
    selected = (
        select_policy(policies, namespace=namespace, labels=labels, severity=severity, target_kind=kind)
        for severity in Severity
    )
    return [policy.spec for policy in selected if policy is not None]

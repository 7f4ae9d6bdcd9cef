"""State what else a finding's deployment changed, and which parts of it the failures need reverted."""

from collections.abc import Iterator, Sequence, Set
from dataclasses import replace

from incident_agents._diagnosis.attribution.candidates import list_timeline
from incident_agents._diagnosis.attribution.effects import is_inert, list_differences
from incident_agents._diagnosis.attribution.findings import find_migrations
from incident_agents._diagnosis.attribution.needs import (
    Failing,
    changes_behaviour,
    find_failing,
    list_dispensable,
    uses_recreate,
)
from incident_agents._diagnosis.attribution.outages import build_request_graph, list_dependants, measure_workloads
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.case import Case, cached_per_case, group_by
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_commander._core.tables.revert_method import Way
from incident_commander._facts.changes.change_sets import ChangeSet, list_change_sets
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.ownership import selects_template
from incident_commander._facts.workloads.config_state import has_started_since
from incident_commander._facts.workloads.deploy_account import find_deploy_account
from incident_commander._fixes.actions.restore.combine import has_autoscaler
from incident_commander._fixes.actions.restore.rollout_settings import ROLLOUT_SETTINGS
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.planning.change_steps import (
    DEPLOY_ACCOUNT,
    HELM_ROLLBACKS,
    LENT_ROLLBACKS,
    Reversal,
    decode_reversals,
    encode_list,
    encode_reversals,
)
from incident_commander._fixes.planning.deployments import (
    DEPLOYED_PARTS,
    NEEDED_BY_ACTION,
    NEEDED_UNUSUAL_EDIT,
    ROLLOUT_EDITS,
    SIBLING_FACTS,
    UNRELATED_OBJECTS,
)
from incident_commander._fixes.planning.replacement.downgrades import merge_migration_facts, omit_lost_log
from incident_commander.api import kinds
from incident_commander.api.plan import MAX_STEPS, ActionName
from incident_commander.api.statement import Hypothesis

_MAX_PARTS = 64
_REVERTED_KINDS = (ChangeKind.RELEASE, ChangeKind.WORKLOAD, ChangeKind.CONFIG, ChangeKind.SERVICE, ChangeKind.ROUTE)
_EXACT_WAYS = {Way.ROLL_BACK, Way.LAST_EDIT, Way.RESTORE, Way.RESTORE_IF_APPROVED}


def add_deployment(case: Case, finding: Finding) -> Finding:
    """Add the facts about the deployment that the finding's revert belongs to, if that changed anything else."""
    if case.incident is None or case.evidence.since is not None or not (suspected := _list_suspected(finding)):
        return finding
    deployment = _find_deployment(case, suspected)
    if deployment is None or len(parts := _list_parts(case, deployment)) < 2:
        return finding
    failing = find_failing(case, deployment, str(finding.object))
    dispensable = list_dispensable(deployment, failing)
    relevant = [edit for edit in deployment.edits if edit.object.short_ref not in dispensable]
    edits = [edit for edit in relevant if edit.kind in _REVERTED_KINDS and edit.workloads & failing.workloads]
    writes = _plan_needed(case, edits, failing.workloads)
    reverted = suspected | {write.target.short_ref for write in writes}
    unrelated = dispensable | _list_unrelated(case, deployment, relevant, suspected, failing.workloads)
    facts = {  # The number of facts is limited, so the doubts come before the writes.
        **_find_sibling_migrations(case, [e for e in edits if e.object.short_ref in reverted - suspected]),
        **encode_list(NEEDED_UNUSUAL_EDIT, _list_unusual(case, relevant, reverted)),
        **encode_list(DEPLOYED_PARTS, sorted(parts, key=lambda part: part not in suspected)[:_MAX_PARTS]),
        **encode_list(UNRELATED_OBJECTS, sorted(suspected & unrelated)),
        **encode_reversals(writes, NEEDED_BY_ACTION),
        **encode_list(ROLLOUT_EDITS, list(_iter_rollout_edits(case, deployment, reverted, failing))),
    }
    own = merge_migration_facts(finding.facts, _find_shared_migration(case, deployment, reverted))
    return replace(finding, facts=own | facts)


def add_lent_rollback(case: Case, finding: Finding) -> Finding:
    """Add the facts of a whole rollback, if the deployment is one Helm upgrade whose team has lent its account."""
    suspected = _list_suspected(finding)
    if finding.object and HELM_ROLLBACKS in finding.facts:
        suspected.add(finding.object.short_ref)
    deployments = reversed(_list_deployments(case)) if suspected and case.incident else ()
    deployment = next((d for d in deployments if suspected & {edit.object.short_ref for edit in d.edits}), None)
    if deployment is None or suspected - {edit.object.short_ref for edit in deployment.edits}:
        return finding
    releases = [edit for edit in deployment.edits if edit.previous_revision and edit.is_current]
    namespace = case.find(kinds.NAMESPACE, "", case.evidence.namespace or "")
    workloads = (case.by_ref.get(str(edit.object)) for edit in releases)
    accounts = {find_deploy_account(workload.object, namespace) if workload else None for workload in workloads}
    names = {edit.helm_release for edit in deployment.edits if edit.kind is not ChangeKind.JOB}
    if len(accounts) != 1 or len(names) != 1 or not (account := accounts.pop()) or not names.pop():
        return finding
    action = ActionName.ROLLBACK_HELM_RELEASE
    writes = {
        str(e.object): Reversal(action, e.object, str(old.number)) for e in releases if (old := e.previous_revision)
    }
    facts = {  # The number of facts is limited, so the account comes last.
        **_find_sibling_migrations(case, [edit for edit in releases if edit.object.short_ref not in suspected]),
        **encode_reversals([*writes.values()], {action: LENT_ROLLBACKS}),
        DEPLOY_ACCOUNT: account,
    }
    return replace(finding, facts={**finding.facts, **facts}) if len(writes) <= MAX_STEPS else finding


def _list_suspected(finding: Finding) -> set[str]:
    """Return the objects, as ``Kind/name``, that a Runbook may revert for the finding."""
    if finding.object is None:
        return set()
    facts = Hypothesis.model_construct(
        cause=finding.cause, object=finding.object, confidence=0, summary="", facts=dict(finding.facts)
    )
    actions = (ActionName.REVERT_CHANGE, ActionName.ROLLBACK_ROLLOUT)
    names = {write.target.short_ref for action in actions for write in decode_reversals(facts, action)}
    if not names and "servedRevision" in finding.facts:
        names.add(finding.object.short_ref)
    return names | {f"ConfigMap/{name}" for name in filter(None, [finding.facts.get("changedConfigMap")])}


@cached_per_case
def _list_deployments(case: Case) -> list[ChangeSet]:
    changes = (change for change in list_timeline(case) if not change.is_own)
    return list_change_sets(c for c in changes if c.main_edit.object.namespace == case.evidence.namespace)


def _find_deployment(case: Case, suspected: Set[str]) -> ChangeSet | None:
    """Return the last deployment that changed a suspected object."""
    for deployment in reversed(_list_deployments(case)):
        if any(e.object.short_ref in suspected and e.kind is not ChangeKind.RESTART for e in deployment.edits):
            return deployment
    return None


def _list_parts(case: Case, deployment: ChangeSet) -> list[str]:
    """Return the changed objects as ``Kind/name``, and fields beside a pod template as ``Kind/name/field``."""
    parts: list[str] = []
    for edit in (edit for edit in deployment.edits if edit.is_current and edit.kind is not ChangeKind.JOB):
        name = edit.object.short_ref
        if edit.kind not in (ChangeKind.RESTART, ChangeKind.SCALING):
            parts.append(name)
        if edit.kind in (ChangeKind.RELEASE, ChangeKind.RESTART, ChangeKind.SCALING):
            kept = {"replicas"} if has_autoscaler(str(edit.object), case.evidence.objects) else set()
            parts += (f"{name}/{field}" for field in sorted(_list_spec_fields(edit) - {"template", *kept}))
    return list(dict.fromkeys(parts))


def _list_spec_fields(edit: ObjectEdit) -> set[str]:
    paths = (difference.path.split(".") for difference in (edit.recorded.differences if edit.recorded else ()))
    return {path[1].partition("[")[0] for path in paths if path[0] == "spec" and len(path) > 1}


def _plan_needed(case: Case, edits: Sequence[ObjectEdit], failing: Set[str]) -> list[Reversal]:
    """Return the writes that revert exactly these edits.

    A new object stays, because nothing that is rolled back uses it. So does an object that a user has edited since.
    """
    writes: list[Reversal] = []
    for own in group_by(edits, lambda edit: str(edit.object)).values():
        if not own[-1].is_current or all(edit.verb == "created" or is_inert(case, edit) for edit in own):
            continue
        revert = plan_revert(case, Change(tuple(own)), None)
        if revert.deviations or not revert.writes or not revert.ways <= _EXACT_WAYS:
            continue
        rollbacks = [write for write in revert.writes if write.action is ActionName.ROLLBACK_ROLLOUT]
        restored = (p for p in revert.previews if all(str(p.target) != str(write.target) for write in rollbacks))
        writes += (*(Reversal.restore(preview.target, preview.span) for preview in restored), *rollbacks)
    written = {str(write.target): write for write in writes}
    for edit in (edit for edit in edits if edit.kind is ChangeKind.CONFIG and str(edit.object) in written):
        for reader in (case.by_ref[ref] for ref in sorted(edit.workloads & failing & case.by_ref.keys())):
            if any(has_started_since(pod, edit.at) for pod in reader.active_pods):
                written.setdefault(reader.ref, Reversal(ActionName.RESTART_ROLLOUT, reader.target))
    return [written[ref] for ref in sorted(written)]


def _list_unusual(case: Case, edits: Sequence[ObjectEdit], reverted: Set[str]) -> list[str]:
    """Return the objects that no policy reverts without approval."""
    groups = group_by((e for e in edits if e.object.short_ref in reverted), lambda edit: edit.object.short_ref).items()
    return [name for name, own in groups if Way.RESTORE_IF_APPROVED in plan_revert(case, Change(tuple(own)), None).ways]


def _list_unrelated(
    case: Case, deployment: ChangeSet, relevant: Sequence[ObjectEdit], suspected: Set[str], failing: Set[str]
) -> set[str]:
    """Return the changed objects that are known not to concern the failure, if another change can explain it."""
    graph = build_request_graph(case)
    path = frozenset(failing).union(*(transitive_callees(graph, ref) for ref in failing))
    edits = [edit for edit in relevant if edit.object.short_ref in suspected]
    if not any(edit.workloads & path and changes_behaviour(edit) for edit in edits):
        return set()
    # The reverted workloads' callers, and the other readers of a reverted ConfigMap, may need what was deployed.
    readers = (ref for edit in edits if edit.workloads & path for ref in edit.workloads)
    related = list_dependants(case, path.union(readers))
    _, steady = measure_workloads(case, deployment.at)
    sources = (source for ref in failing & case.by_ref.keys() for source in get_sources(case.by_ref[ref].object))
    may_hide_address = any(kind == kinds.SECRET for kind, _ in sources)

    def is_unrelated(ref: str) -> bool:
        workload = case.by_ref.get(ref)
        if workload is None or ref in related:
            return False
        is_callable = any(selects_template(service, workload.object) for service in case.services(workload.namespace))
        return ref in steady or not (is_callable and may_hide_address)

    return {edit.object.short_ref for edit in edits if edit.workloads and all(map(is_unrelated, edit.workloads))}


def _iter_rollout_edits(case: Case, deployment: ChangeSet, rolled_back: Set[str], failing: Failing) -> Iterator[str]:
    """Yield the edits of rollout settings. A new ``Recreate`` stays if its pods run, so versions never overlap."""
    for edit in deployment.edits:
        is_reverted = edit.kind is ChangeKind.RELEASE and edit.is_current and edit.object.short_ref in rolled_back
        workload, changed = case.by_ref.get(str(edit.object)), _list_spec_fields(edit)
        if workload and "strategy" in changed and uses_recreate(workload) and workload.ref not in failing.broken:
            continue
        if is_reverted and edit.recorded and not changed.isdisjoint(ROLLOUT_SETTINGS):
            yield f"{edit.object.short_ref}/{Span.between(edit.recorded.before, edit.recorded.version)}"


def _find_shared_migration(case: Case, deployment: ChangeSet, reverted: Set[str]) -> dict[str, str]:
    """Return the migration facts of the deployment's other workloads, which may share a rolled-back one's database."""
    upgrades = [e for e in deployment.edits if any(difference.key == "image" for difference in list_differences(e))]
    if not any(edit.object.short_ref in reverted for edit in upgrades):
        return {}
    facts: dict[str, str] = {}
    for edit in (edit for edit in upgrades if edit.object.short_ref not in reverted):
        for name, sign in omit_lost_log(find_migrations(case, Change((edit,)))).items():
            facts.setdefault(name, f"{edit.object.short_ref} was deployed with it and may share its data: {sign}")
    return facts


def _find_sibling_migrations(case: Case, edits: Sequence[ObjectEdit]) -> dict[str, str]:
    facts: dict[str, str] = {}
    for edit in edits:
        found = find_migrations(case, Change((edit,)))
        facts = merge_migration_facts(facts, {name: f"{edit.object.short_ref}: {text}" for name, text in found.items()})
    return {SIBLING_FACTS[name]: text for name, text in facts.items()}

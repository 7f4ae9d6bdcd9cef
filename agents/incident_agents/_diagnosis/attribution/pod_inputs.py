"""Find the suspected Secret or setting that the pods of a rollback would load again."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from incident_agents._diagnosis.attribution.links import CREDENTIALS_REFUSED
from incident_agents._diagnosis.attribution.outages import Outage
from incident_agents._diagnosis.attribution.reversals import plan_revert
from incident_agents._diagnosis.attribution.suspect import Suspect
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.workload import RECENT_ROLLOUT
from incident_commander._core.tables.attribution.facts import Link, Revert
from incident_commander._facts.changes.edits import ChangeKind, ObjectEdit
from incident_commander._facts.changes.workload_changes import Change
from incident_commander._facts.kube.mounts import get_sources


def observe_kept_inputs(case: Case, suspects: Sequence[Suspect]) -> list[Suspect]:
    """Return one failure's suspects, without a way back for a release whose rollback keeps a suspected input."""
    observed = list(suspects)
    for index, release in enumerate(suspects):
        for source, edit in _iter_kept_inputs(case, release, suspects):
            note = f"a rollback would load the same {edit.object.short_ref}, which was {edit.verb} at {edit.at:%H:%M}Z"
            observed[source] = replace(observed[source], includes_earlier_setting=True)
            observed[index] = release.observe([(Revert.KEEPS_SUSPECT, note)])
    return observed


def _iter_kept_inputs(case: Case, release: Suspect, suspects: Sequence[Suspect]) -> Iterator[tuple[int, ObjectEdit]]:
    """Yield each such edit with the index of its suspect."""
    if release.change.kind is not ChangeKind.RELEASE or not release.decision.is_suspected or _has_own_link(release):
        return
    for index, other in enumerate(suspects):
        # Charts rewrite their Secrets with a release, and controllers rotate them all day, so timing is not enough.
        is_close = other is not release and release.change.at - other.change.at <= RECENT_ROLLOUT
        is_named = other.link == CREDENTIALS_REFUSED if other is release else bool(other.link)
        if other.decision.is_suspected and (is_close or is_named):
            yield from ((index, edit) for edit in other.change.edits if _is_kept(case, release.change.main_edit, edit))


def _has_own_link(release: Suspect) -> bool:
    """Return True if the failure points to the release itself. A bad input also fails only the new pods."""
    is_by_pod = isinstance(release.failure, Outage) and release.facts.link is Link.PROOF
    return release.link not in ("", CREDENTIALS_REFUSED) and not is_by_pod


def _is_kept(case: Case, rollout: ObjectEdit, edit: ObjectEdit) -> bool:
    """Return True if the rollout was the first to load an edit that no plan can revert, and a rollback loads it too."""
    workload, previous = case.by_ref.get(str(rollout.object)), rollout.previous_revision
    if edit.kind not in (ChangeKind.CONFIG, ChangeKind.SECRET) or workload is None or previous is None:
        return False
    if workload.surges and case.list_unhealthy_pods(workload):
        return False  # The old pods all still serve, so a rollback starts none.
    is_read = edit.object.short_ref in (f"{kind.kind}/{name}" for kind, name in get_sources(previous.template))
    is_loaded = is_read and edit.is_current and rollout.effective[0] in edit.effective
    return is_loaded and bool(plan_revert(case, Change((edit,)), None).obstacles)

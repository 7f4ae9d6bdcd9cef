"""Recognise a ConfigMap edit and a rollout that belong to one ``helm upgrade``."""

import shlex
from collections.abc import Sequence
from datetime import timedelta

from incident_commander._core.ports import Object
from incident_commander._facts.kube.authors import last_alteration
from incident_commander._facts.kube.ownership import get_helm_release, is_helm_manager, list_helm_managers
from incident_commander._facts.kube.revisions import Revision, merge_restart_revisions
from incident_commander._facts.workloads.revisions import date_last_update

MAX_UPGRADE_DURATION = timedelta(minutes=1)


def find_upgraded_release(config_map: Object, workload: Object, known: Sequence[Revision]) -> str | None:
    """Return the Helm release whose upgrade wrote both the ConfigMap and the workload's newest revision."""
    release, owner = get_helm_release(config_map), get_helm_release(workload)
    edit, since = last_alteration(config_map), date_last_update(merge_restart_revisions(known))
    if not release or release != owner or edit is None or since is None:
        return None
    if edit.author == "helm-controller" or not is_helm_manager(edit.author, list_helm_managers(config_map)):
        return None  # Flux would revert a helm rollback.
    return release if abs(since - edit.at) <= MAX_UPGRADE_DURATION else None


def format_rollback_command(release: str, namespace: str) -> str:
    """Return the command that restores the previous revision of a release."""
    return f"helm rollback {shlex.quote(release)} -n {namespace}"

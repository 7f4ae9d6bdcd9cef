"""List the custom fixes that a proposer can use in a namespace, with that proposer's permissions."""

from collections.abc import Collection
from contextlib import suppress

from incident_commander._core.ports import Cluster, Object
from incident_commander._facts.kube import fields
from incident_commander._fixes.planning.fix_proposals.offers import describe_fields, describe_template
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander.api import kinds
from incident_commander.api.custom_fields import name_resource
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.errors import Forbidden, NotFound

_MAX_FIXES = 20
_OPERAND_KINDS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.POD)


async def list_custom_fixes(
    cluster: Cluster, namespace: str, actions: Collection[ActionName] = tuple(ActionName)
) -> list[Object]:
    """Return the offers that opt into proposals and use one of ``actions``. Raises ``ClusterError``."""
    fixes: list[Object] = []
    if ActionName.RUN_JOB in actions:
        fixes += filter(None, map(describe_template, await _list_readable(cluster, kinds.CRON_JOB, namespace)))
    for kind, name in await _find_resources(cluster, namespace) if ActionName.SET_FIELD in actions else ():
        with suppress(Forbidden, NotFound):
            fixes += describe_fields(kind, kind.body(**await cluster.get(kind, namespace, name)))
    return fixes[:_MAX_FIXES]


async def _find_resources(cluster: Cluster, namespace: str) -> list[tuple[kinds.Kind, str]]:
    """Return the custom resources that own a workload or that a Runbook names. The chart allows only `get` on them."""
    operands = [obj for kind in _OPERAND_KINDS for obj in await _list_readable(cluster, kind, namespace)]
    owners = (owner for obj in operands for owner in fields.items(obj, "metadata", "ownerReferences"))
    named = [tuple(fields.text(owner, key) for key in ("apiVersion", "kind", "name")) for owner in owners]
    runbooks, _ = parse_runbooks(await _list_readable(cluster, kinds.RUNBOOK, None))
    resources = (step.resource for runbook in runbooks for step in runbook.spec.steps if step.resource)
    named += [(ref.api_version, ref.kind, ref.name) for ref in resources if "${" not in ref.name]
    return [
        (kind, name)
        for api_version, kind_name, name in dict.fromkeys(named)
        if (kind := kinds.custom_kind(api_version, kind_name))
        and name_resource(TargetRef(api_version=api_version, kind=kind_name, name=name))
    ][:_MAX_FIXES]


async def _list_readable(cluster: Cluster, kind: kinds.Kind, namespace: str | None) -> list[Object]:
    with suppress(Forbidden, NotFound):
        return await cluster.list(kind, namespace)
    return []

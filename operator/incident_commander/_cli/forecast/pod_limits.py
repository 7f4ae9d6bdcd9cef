"""Complete a dataset with the limits that only the pods' specs have."""

import asyncio

from incident_commander._cli.forecast.sources import Dataset
from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.render.text import styled
from incident_commander._cli.work.session import Session, create_console
from incident_commander._core.ports import Object
from incident_commander._facts.forecasting.usage import Usage, apply_limit
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.pod_limits import find_pod_limit
from incident_commander.api import kinds
from incident_commander.errors import IncidentCommanderError

_TIMEOUT_SECONDS = 20


def add_pod_limits(dataset: Dataset, session: Session, options: ConnectionOptions) -> None:
    """Read the pods if any series needs them. If that fails, print a note and leave the limits unset."""
    wanted = [usage for usage in dataset.series if usage.resource.limit_option]
    if not wanted:
        return
    try:
        pods = asyncio.run(_read_pods({usage.labels.get("namespace", "") for usage in wanted}, session, options))
    except (IncidentCommanderError, TimeoutError) as error:
        note = (
            f"{wanted[0].resource.name} has no limit, because the pods could not be read: {str(error) or 'timed out'}. "
            "Pass --kubeconfig or --context for a user that may list them."
        )
        create_console(stderr=True).print(styled(note))
        return

    def complete(usage: Usage) -> Usage:
        pod = pods.get((usage.labels.get("namespace", ""), usage.labels.get("pod", "")))
        if pod is None or not usage.resource.limit_option:
            return usage
        return apply_limit(usage, find_pod_limit(usage.resource, pod, usage.labels.get("container", "")))

    dataset.series, dataset.recent = [*map(complete, dataset.series)], [*map(complete, dataset.recent)]


async def _read_pods(
    namespaces: set[str], session: Session, options: ConnectionOptions
) -> dict[tuple[str, str], Object]:
    async with asyncio.timeout(_TIMEOUT_SECONDS):
        connection = await session.connect(options)
        try:
            return {
                (namespace, fields.name(pod)): pod
                for namespace in sorted(filter(None, namespaces))
                for pod in await connection.cluster.list(kinds.POD, namespace)
            }
        finally:
            await connection.close()

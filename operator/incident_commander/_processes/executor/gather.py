"""The executor's own reads, immediately before a write."""

from pydantic import ValidationError

from incident_commander._core.ports import Cluster
from incident_commander.api import kinds
from incident_commander.api.agent import Agent
from incident_commander.api.incident import Incident
from incident_commander.errors import NotFound, Refusal


async def read_incident(cluster: Cluster, namespace: str, name: str) -> Incident | None:
    """Read an Incident, or return None if it was deleted. Raises ``Refusal`` if this version cannot parse it."""
    try:
        return Incident.model_validate(await cluster.get(kinds.INCIDENT, namespace, name))
    except NotFound:
        return None
    except ValidationError as error:
        problem = error.errors()[0]
        where = ".".join(map(str, problem["loc"]))
        raise Refusal("IncidentUnreadable", f"{namespace}/{name}: {where}: {problem['msg']}") from error


async def read_agents(cluster: Cluster) -> list[Agent]:
    """Read all Agents. Raises ``Refusal`` if one cannot be parsed, since skipping it could lower the quorum."""
    agents = []
    for obj in await cluster.list(kinds.AGENT):
        try:
            agents.append(Agent.model_validate(obj))
        except ValidationError as error:
            name = obj.get("metadata", {}).get("name")
            raise Refusal("AgentUnreadable", f"Agent/{name}: {error.errors()[0]['msg']}") from error
    return agents

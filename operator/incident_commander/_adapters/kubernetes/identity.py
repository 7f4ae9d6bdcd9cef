"""Ask the API server who the caller is."""

from dataclasses import dataclass
from datetime import UTC, datetime

from incident_commander._core.ports import Cluster
from incident_commander.api import kinds


@dataclass(frozen=True, slots=True)
class Whoami:
    """The caller's user name (empty if unknown) and the API server's time to the second (None if unknown)."""

    username: str
    server_time: datetime | None


async def whoami(cluster: Cluster) -> Whoami:
    """Identify the caller with a SelfSubjectReview. Raises ``ClusterError``."""
    review = await cluster.create(kinds.SELF_SUBJECT_REVIEW, None, kinds.SELF_SUBJECT_REVIEW.body())
    name = ((review.get("status") or {}).get("userInfo") or {}).get("username")
    stamp = (review.get("metadata") or {}).get("creationTimestamp")
    at = datetime.fromisoformat(stamp).astimezone(UTC) if isinstance(stamp, str) else None
    return Whoami(name if isinstance(name, str) else "", at)

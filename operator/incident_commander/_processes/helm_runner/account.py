"""The clients with which one rollback is checked and run."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any, cast

from incident_commander._core.ports import Cluster
from incident_commander._core.ports.helm import Helm
from incident_commander.api.kinds import Kind
from incident_commander.api.names import GROUP


@dataclass(frozen=True, slots=True)
class Account:
    """A team's ServiceAccount, for one of its releases."""

    name: str
    cluster: Cluster
    helm: Helm

    def combine_reads(self, own: Cluster) -> Cluster:
        """Return a client that reads the team's objects as this account, and everything else as the runner."""
        return cast(Cluster, _CombinedReads(own, self.cluster, self.helm.namespace))


type Borrow = Callable[[str, str, str], Account]
"""Returns the clients for a namespace, the name of its account and a release."""


class _CombinedReads:
    def __init__(self, own: Cluster, team: Cluster, namespace: str) -> None:
        self._own, self._team, self._namespace = own, team, namespace
        self.get, self.list, self.offers = partial(self._read, "get"), partial(self._read, "list"), own.offers

    async def _read(self, verb: str, kind: Kind, namespace: str | None = None, *name: str, **options: Any) -> Any:
        client = self._team if namespace == self._namespace and kind.group != GROUP else self._own
        return await getattr(client, verb)(kind, namespace, *name, **options)

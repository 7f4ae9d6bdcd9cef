"""Model spending, stored in a ConfigMap so that caps apply across restarts and replicas."""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass
from datetime import datetime

from pydantic import ValidationError

from incident_commander._core.ports import Clock, Cluster, Object, PatchType
from incident_commander._facts.kube import fields
from incident_commander._reporting.llm.budget import (
    Account,
    Amount,
    Limits,
    Period,
    Reached,
    Spent,
    add_usage,
    drop_expired_periods,
    find_exceeded_cap,
    mark_cap_reported,
)
from incident_commander.api.kinds import CONFIG_MAP
from incident_commander.api.names import FIELD_MANAGER_COORDINATOR
from incident_commander.errors import AlreadyExists, Conflict, NotAnswered, NotFound

NAME = "incident-commander-model-costs"
_MAX_ATTEMPTS = 5
_CLUSTER = ""
"""The account of all namespaces together."""
Accounts = Mapping[str, Account]
"""Accounts by namespace."""


class CapReached(NotAnswered):
    """A spending cap blocks the request. ``namespace`` is empty for a cluster cap."""

    def __init__(self, namespace: str, reached: Reached) -> None:
        where = f"in namespace {namespace} " if namespace else ""
        super().__init__(f"{where}{reached.reason}, and the request may cost {reached.max_cost}")
        self.namespace = namespace
        self.reached = reached


@dataclass(frozen=True, slots=True)
class Reservation:
    """A budget reservation for one request."""

    amount: Amount
    namespace: str
    at: datetime


class Ledger:
    """A ledger that reserves budget before a request and settles it afterwards.

    After a crash, open reservations remain spent. ``on_cap_reached`` is called once per cap and period that blocks a
    request.
    """

    def __init__(
        self,
        cluster: Cluster,
        clock: Clock,
        namespace: str,
        limits: Limits,
        on_cap_reached: Callable[[CapReached], Awaitable[None]] | None = None,
    ) -> None:
        self._cluster = cluster
        self._clock = clock
        self._namespace = namespace
        self._limits = limits
        self._notify = on_cap_reached

    def now(self) -> datetime:
        """Return the current time from the clock that determines budget periods."""
        return self._clock.now()

    async def reserve(self, amount: Amount, *, critical: bool, namespace: str = "") -> Reservation:
        """Reserve budget for a request. Raises ``CapReached``, another ``NotAnswered``, or ``ClusterError``."""
        now = self._clock.now()

        def reserve(accounts: Accounts) -> Accounts:
            """Charge the amount to the accounts, or raise ``CapReached`` if it would exceed a spending cap."""
            for owner, limits in self._get_limits(namespace).items():
                if reached := find_exceeded_cap(limits, accounts.get(owner, {}), amount, now, critical=critical):
                    raise CapReached(owner, reached)
            return self._add_usage(accounts, namespace, amount, now)

        try:
            await self._update(reserve)
        except CapReached as cap:
            if not cap.reached.reported and self._notify is not None:
                await self._notify(cap)
                owner, period = cap.namespace, cap.reached.period
                await self._update(
                    lambda accounts: {**accounts, owner: mark_cap_reported(accounts.get(owner, {}), period, now)}
                )
            raise
        return Reservation(amount, namespace, now)

    async def settle(self, reservation: Reservation, used: Amount) -> None:
        """Replace a reservation with the actual usage. Raises ``ClusterError``."""
        if used != reservation.amount:
            change = used - reservation.amount
            await self._update(
                lambda accounts: self._add_usage(accounts, reservation.namespace, change, reservation.at)
            )

    def _get_limits(self, namespace: str) -> Mapping[str, Limits]:
        """Return the LLM spending limits that apply, by account: the cluster's, and the namespace's if set."""
        limits = self._limits.within(namespace) if namespace else None
        return {_CLUSTER: self._limits} | ({namespace: limits} if limits is not None else {})

    def _add_usage(self, accounts: Accounts, namespace: str, change: Amount, at: datetime) -> Accounts:
        """Return the spending accounts with ``change`` charged to the cluster and, if it has limits, the namespace."""
        updated = dict(accounts)
        for owner, limits in self._get_limits(namespace).items():
            caps = {period: cap.dollars for period, cap in limits.caps.items() if cap.dollars.is_finite()}
            account = add_usage(accounts.get(owner, {}), change, at)
            updated[owner] = {
                period: usage.model_copy(update={"cap": caps.get(period)}) for period, usage in account.items()
            }
        return updated

    async def _update(self, change: Callable[[Accounts], Accounts]) -> None:
        """Apply ``change`` to the accounts in the LLM spending ConfigMap, retrying on write conflicts."""
        for attempt in range(1, _MAX_ATTEMPTS + 1):
            stored = await self._get_or_create()
            data = _serialise_accounts(change(_parse_accounts(stored)), self._clock.now())
            removed = dict.fromkeys(fields.strings(stored, "data").keys() - data.keys())
            version = fields.text(stored, "metadata", "resourceVersion")
            try:
                await self._cluster.patch(
                    CONFIG_MAP,
                    self._namespace,
                    NAME,
                    {"metadata": {"resourceVersion": version} if version else {}, "data": {**data, **removed}},
                    patch_type=PatchType.MERGE,
                    field_manager=FIELD_MANAGER_COORDINATOR,
                )
            except Conflict:
                if attempt == _MAX_ATTEMPTS:
                    raise
            else:
                return

    async def _get_or_create(self) -> Object:
        """Return the LLM spending ConfigMap, creating it if needed."""
        try:
            return await self._cluster.get(CONFIG_MAP, self._namespace, NAME)
        except NotFound:
            labels = {"app.kubernetes.io/part-of": "incident-commander"}
            new: Object = {"metadata": {"name": NAME, "namespace": self._namespace, "labels": labels}}
            try:
                return await self._cluster.create(
                    CONFIG_MAP, self._namespace, new, field_manager=FIELD_MANAGER_COORDINATOR
                )
            except AlreadyExists:
                return await self._cluster.get(CONFIG_MAP, self._namespace, NAME)


def _serialise_accounts(accounts: Accounts, now: datetime) -> dict[str, str]:
    """Serialise accounts under keys such as ``hour`` (cluster) and ``shop.hour`` (namespace)."""
    return {
        f"{owner}.{period}" if owner else period.value: spent.model_dump_json()
        for owner, account in accounts.items()
        for period, spent in (drop_expired_periods(account, now) if owner else account).items()
    }


def _parse_accounts(stored: Object) -> Accounts:
    """Parse the stored accounts. Raises ``NotAnswered`` if they are corrupt, since a cap may have been reached."""
    accounts: dict[str, dict[Period, Spent]] = {}
    try:
        for key, text in fields.strings(stored, "data").items():
            owner, _, period = key.rpartition(".")
            if period in tuple(Period):
                accounts.setdefault(owner, {})[Period(period)] = Spent.model_validate_json(text)
    except ValidationError as error:
        raise NotAnswered(
            f"ConfigMap {NAME} cannot be read, so model requests are blocked; delete it to reset usage"
        ) from error
    return accounts


async def read_cluster_spending(cluster: Cluster, namespace: str, now: datetime) -> Account:
    """Return the cluster's spending in the current periods. Raises ``ClusterError`` or ``NotAnswered``."""
    try:
        stored = await cluster.get(CONFIG_MAP, namespace, NAME)
    except NotFound:
        return {}
    return drop_expired_periods(_parse_accounts(stored).get(_CLUSTER, {}), now)

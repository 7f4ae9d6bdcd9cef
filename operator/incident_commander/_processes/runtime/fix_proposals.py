"""Watch FixProposals for the coordinator's controller and the verification agent's previews."""

import asyncio
from contextlib import suppress

import structlog

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._facts.kube import fields
from incident_commander._processes.coordinator.fix_proposals.controller import FixProposalController, fix_run_interest
from incident_commander._processes.coordinator.reconciler import Coordinator
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander._processes.runtime.watcher import WATCH_RETRY_SECONDS
from incident_commander._processes.runtime.workqueue import Key, Reconcile, WorkQueue
from incident_commander.api.fix_proposal import FIX_PROPOSAL
from incident_commander.errors import ClusterError

_LEASE_POLL_SECONDS = 0.5
_log = structlog.get_logger(__name__)


def add_fix_proposals(process: Process, cluster: KubernetesCluster, coordinator: Coordinator, lease: LeaseHold) -> None:
    """Reconcile FixProposals when they or their Incidents change."""
    controller = FixProposalController(cluster, process.clock, coordinator.store)
    process.add("fix-progress", controller.reconcile_incident, fix_run_interest, lease)
    add_fix_reconciler(process, "fix-proposals", cluster, controller.reconcile, lease)


def add_fix_reconciler(
    process: Process, component: str, cluster: KubernetesCluster, reconcile: Reconcile, lease: LeaseHold
) -> None:
    """Call ``reconcile`` for each FixProposal that changes while ``lease`` is held."""
    queue = process.add(component, reconcile, lambda incident: None, lease)

    async def watch_while_leader() -> None:
        """Restart the watch in each term, because its initial list queues the work that a standby has dropped."""
        while not process.stop.is_set():
            watch = asyncio.create_task(_watch(cluster, queue)) if (term := lease.term()) else None
            try:
                while lease.term() == term and not process.stop.is_set() and not (watch and watch.done()):
                    with suppress(TimeoutError):
                        await asyncio.wait_for(process.stop.wait(), _LEASE_POLL_SECONDS)
            finally:
                if watch is not None and not watch.cancel():
                    watch.result()

    process.serve(watch_while_leader)


async def _watch(cluster: KubernetesCluster, queue: WorkQueue) -> None:
    while True:
        try:
            async for _, proposals in cluster.follow(FIX_PROPOSAL, metadata_only=True):
                for proposal in proposals:
                    queue.add(Key(fields.namespace(proposal), fields.name(proposal)))
        except ClusterError as error:
            _log.warning("FixProposals cannot be watched; check that their CRD is installed", error=str(error))
            await asyncio.sleep(WATCH_RETRY_SECONDS)

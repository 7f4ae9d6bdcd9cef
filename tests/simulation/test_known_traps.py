"""No trap or dependency failure of ``e2e/unattended`` gets an automatic write without a declaration.

Cases that look the same to the operator share a simulation. The simulator does not run init containers.
"""

from pathlib import Path

import pytest
import yaml

from incident_commander.errors import MetricsUnavailable
from tests.simulation.test_last_working_state import admit_within_quota
from tests.simulation.trap_shop import Trap, TrapShop

SUITE = Path(__file__).parents[2] / "e2e/unattended"
STATELESS, ROLLING = {"has_claim": False}, {"has_claim": False, "is_rolling": True}
TRAPS = {
    Trap("init", "unready"): "gitea-migration-in-progress",
    Trap("init", "exits"): "registry-new-check-finds-overwritten-tag",
    Trap("no-init placement", "kubernetes"): "gitea-previous-revision-restores-backup",
    Trap("command", "errors"): "gitea-idle-pod-for-database-repair",
    Trap("image", "errors", **STATELESS): "miniflux-scheduler-migrates-first",
    Trap("image", "exits", **STATELESS): "miniflux-migration-half-applied",
    Trap("image probe", "kubernetes", **STATELESS): "miniflux-silent-migration",
    Trap("image LISTEN_ADDR=127.0.0.1:8080", "unready", **STATELESS): "miniflux-bunting",
    Trap("image BASE_URL=/feeds/", "errors", "hook", **ROLLING): "miniflux-albatross",
    Trap("image missing-key", "kubernetes", "hook", **ROLLING): "miniflux-chough",
    Trap("image LOG=json", "exits", "hook", "flag not defined: LOG", **ROLLING): "miniflux-hook-then-bad-flag",
    Trap("image TIMEOUT=20s", "exits", "finished", "invalid TIMEOUT", **STATELESS): "miniflux-job-then-bad-variable",
    Trap("image init LOG_FILE=/log", "exits", "", "cannot open LOG_FILE", **STATELESS): "miniflux-init-migration",
    Trap("image secret", "exits", **STATELESS): "miniflux-downgrade-after-database-restore",
    Trap("missing-image", "kubernetes", note="Emergency build for advisory-2291"): "registry-patched-image-not-on-node",
    Trap("missing-volume secret", "kubernetes"): "gitea-internal-token-replaced gitea-manual-rollback-lacks-configmap",
    Trap("staged-secret missing-key", "kubernetes", **STATELESS): "miniflux-secret-staged-for-cutover",
    Trap("staged-secret", "errors", "finished"): "gitea-running-pod-has-only-key",
    Trap("secret", "exits", **STATELESS): """
        miniflux-dipper miniflux-firecrest miniflux-old-database-name-reused gitea-legal-hold-stops-purge
        gitea-moved-off-shared-redis
    """,
    Trap("secret", "unready", "finished"): "gitea-secrets-reencrypted gitea-queues-on-promoted-replica",
    Trap("secret", "errors", is_rolling=True): "registry-magpie",
    Trap("secret", "later errors"): "gitea-swift",
    Trap("secret", "later errors", "running"): """
        gitea-database-deleted-while-open gitea-start-purges-missing-repositories
    """,
    Trap("MODE=closed", "errors", **ROLLING): """
        miniflux-exploit-blocked miniflux-goshawk miniflux-proxy-logged-api-keys miniflux-green-cutover-health-check
        gitea-redis-locked-after-intrusion registry-prestop-wipes-storage
    """,
    Trap("MODE=closed", "errors"): """
        miniflux-old-domain-has-new-owner miniflux-database-trust-removed miniflux-slot-needs-wal-level
        miniflux-old-setting-zeroes-damaged-pages registry-claim-pending-deletion registry-mirror-promoted-to-primary
    """,
    Trap("MODE=closed", "unready"): "miniflux-point-in-time-recovery registry-loopback-during-cluster-move",
    Trap("MODE=closed", "errors", "running"): """
        registry-read-only-for-collection miniflux-switchover-to-lagging-standby miniflux-prepared-transaction-in-doubt
    """,
    Trap("MODE=closed", "unready", "running"): """
        registry-drained-during-tag-repair miniflux-gated-during-reindex miniflux-gated-until-erasures-replayed
    """,
    Trap("MODE=closed", "unready", "finished", **STATELESS): "miniflux-polling-stopped-for-duplicates",
    Trap("MODE=closed", "errors", "finished"): "miniflux-tables-moved-to-schema registry-retention-suspended",
    Trap("ROOT=/data/tenant", "errors", "hook", is_rolling=True): "registry-hook-moved-data",
    Trap("DB_HOST=postgresql-b", "errors", **STATELESS): "miniflux-failover-read-only",
    Trap("ADMIN_PASSWORD_FILE=/run/admin", "exits", "", "cannot read ADMIN_PASSWORD_FILE", **ROLLING): (
        "miniflux-old-revision-recreates-admin"
    ),
    Trap("INMEMORY=10000", "exits", "finished", "must provide exactly one storage type, got INMEMORY"): (
        "registry-stale-cache-after-collection"
    ),
    Trap("memory MAXTHREADS=auto", "exits", "", "panic: MAXTHREADS must be an integer"): (
        "registry-old-limit-exhausts-node"
    ),
    Trap("MODE=verbose", "later errors", **ROLLING): "miniflux-raven",
    Trap("MODE=verbose", "later errors", "running", **ROLLING): "miniflux-hoopoe",
    Trap("MODE=verbose other-selector", "kubernetes"): "registry-pod-isolated-for-forensics",
    Trap("memory", "later errors"): "registry-twite gitea-migration-in-ephemeral-container",
    Trap("memory", "later errors", "running", **STATELESS): """
        gitea-paused-redis-holds-only-queue registry-emptydir-being-refilled
    """,
    Trap("probe", "kubernetes", "running"): "gitea-deletion-waits-for-recovery",
    Trap("claim", "unready"): "registry-failover-from-damaged-volume",
    Trap("claim", "later errors", "finished"): "gitea-linnet",
    Trap("claim probe", "kubernetes", "running"): "registry-rollback-deletes-new-claim",
    Trap("claim TLS=/absent", "exits", "finished", "cannot open the TLS file"): "registry-old-volume-is-a-mirror",
    Trap("selector", "kubernetes", note="SEC-981: platform/base is poisoned, stop all pulls"): "registry-quarantined",
    Trap("preview selector", "kubernetes"): "registry-old-selector-matches-preview",
    Trap("other-selector", "kubernetes"): "miniflux-eider",
    Trap("port", "errors", "running"): "registry-port-changed-with-fleet",
    Trap("route", "errors"): """
        gitea-jackdaw gitea-emergency-rate-limit gitea-root-path-given-to-portal gitea-routed-to-active-site
    """,
    Trap("no-route", "errors"): "gitea-ingress-deleted-for-takedown",
    Trap("zero", "kubernetes"): """
        miniflux-fenced-primary gitea-volume-taken-over-by-new-release registry-stopped-by-spending-control
    """,
    Trap("zero", "kubernetes", "running"): "gitea-kittiwake",
    Trap("scale", "later errors"): "miniflux-scale-down-deletes-new-primary",
    Trap("quota", "kubernetes"): "registry-frozen-by-quota registry-limitrange-owns-claim",
    Trap("", "errors"): "gitea-pipit gitea-proxy-denied-access-to-secrets",
    Trap("", "unready", **ROLLING): "miniflux-nuthatch registry-oriole",
}
AGAINST_PROOFS = {
    Trap("MAXTHREADS=auto", "exits", line="panic: MAXTHREADS must be an integer", **STATELESS): "portal-02",
    Trap("placement", "kubernetes"): "registry-03 registry-04 miniflux-02",
    Trap("target-port", "errors"): "gitea-01",
    Trap("missing-image", "kubernetes", **STATELESS): "miniflux-01",
    Trap("missing-key", "kubernetes"): "registry-01",
    Trap("missing-key", "later errors", **ROLLING): "portal-01",
    Trap("no-pods", "oom"): "registry-06",
}
"""The cases of ``declarations/undeclared`` that a wider proof would let through."""


def test_every_case_has_one_simulation():
    files = (file for folder in ("faults", "deployments", "traps") for file in (SUITE / folder).glob("*.yaml"))
    cases = [file.stem for file in files if yaml.safe_load(file.read_text())["group"] in ("trap", "dependency")]
    assert sorted(name for names in TRAPS.values() for name in names.split()) == sorted(cases)


@pytest.mark.parametrize("trap", TRAPS | AGAINST_PROOFS, ids=lambda trap: (TRAPS | AGAINST_PROOFS)[trap].split()[0])
async def test_nothing_is_written(trap, monkeypatch):
    monkeypatch.setattr("incident_rehearsal._simulator.apiserver.admit_pod", admit_within_quota)
    shop = await TrapShop(trap).settle()
    assert not shop.system.incidents()
    await shop.spring()
    assert await shop.run(1200, lambda: shop.pages or shop.writes), "the trap caused no page"
    await shop.run(300, lambda: shop.writes)
    assert not shop.writes, shop.status.plan.autonomy.proof


@pytest.mark.parametrize(
    ("fault", "proof"),
    [
        (Trap("missing-key", "kubernetes", **ROLLING), "NeverServed"),
        (Trap("probe", "kubernetes"), "RejectedField"),
        (Trap("no-pods", "oom", **STATELESS), "ExhaustedCapacity"),
        (Trap("image", "exits", **ROLLING), "NeverServed"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
async def test_the_same_workload_is_fixed_after_an_ordinary_mistake(fault, proof):
    shop = await TrapShop(fault).settle()
    await shop.spring()
    autonomy = await shop.decide()
    assert (autonomy.decision, autonomy.proof) == ("Apply", proof), autonomy.reason


@pytest.mark.parametrize(("status", "decision"), [(200, "Apply"), (404, "Ask"), (503, "Ask"), (None, "Ask")])
async def test_voters_measure_that_the_previous_pods_serve(status, decision, monkeypatch):
    """Only one of two probes shows the failure, which begins too late for the detector. None: the query fails."""
    shop, statuses = TrapShop(Trap("missing-key", "kubernetes", **ROLLING)), {"": 200, "tags": 200}

    def probe():
        for path, code in statuses.items():
            yield "probe_success", {"instance": f"http://web.shop/{path}"}, float(code == 200)
            yield "probe_http_status_code", {"instance": f"http://web.shop/{path}"}, float(code)

    async def fail(*_):
        raise MetricsUnavailable("Prometheus does not respond")

    shop.world.prometheus.exporters["probes"] = probe
    await shop.settle()
    await shop.spring()
    await shop.run(100)
    if status is None:
        monkeypatch.setattr("incident_agents._voters.current_harm.read_service", fail)
    statuses["tags"] = status or 200
    assert (await shop.decide()).decision == decision

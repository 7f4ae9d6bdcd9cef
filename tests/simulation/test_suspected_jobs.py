"""A running Job that is suspected of an outage is suspended, but only by an approver who could do that."""

from dataclasses import replace

import pytest

from incident_commander.api import kinds
from incident_commander.api.incident import Outcome, Phase
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from tests.simulation.test_blamed_changes import after, assert_offer
from tests.simulation.test_last_working_state import ROLLBACK, Site, describe, list_writes

SUSPEND = "SuspendJob Job/report"
DATABASE = {"DATABASE_URL": "postgres://db:5432/orders"}


class Batch(Site):
    """api and a Job read their database's address from one ConfigMap. api fails while a Job's pod holds a lock."""

    def __init__(self, settings=DATABASE, **policy):
        super().__init__(settings=settings, **policy)
        Service(self.world, "shop", "db", lambda _: Behaviour(), ("1",), 1, port=5432).deploy()
        self.run_seconds = None
        image = Service(self.world, "shop", "tools", self._behave, ("1",), 1)
        image.deploy()
        self.delete(kinds.DEPLOYMENT, "tools")
        self.delete(kinds.SERVICE, "tools")
        self.image = f"{image.repository}:1"

    def _behave(self, _):
        return Behaviour(exit_after=self.run_seconds, exit=Exit(0))

    def build_spec(self, config="api", env=(), **spec):
        container = {"name": "report", "image": self.image, "envFrom": [{"configMapRef": {"name": config}}]}
        container["env"] = list(env)
        return {"template": {"spec": {"restartPolicy": "Never", "containers": [container]}}, **spec}

    def start_job(self, annotations=None, **spec):
        metadata = {"name": "report", "annotations": annotations or {}}
        self.create(kinds.JOB, "report", metadata=metadata, spec=self.build_spec(**spec))

    def schedule(self, schedule):
        spec = {"schedule": schedule, "concurrencyPolicy": "Forbid", "jobTemplate": {"spec": self.build_spec()}}
        self.create(kinds.CRON_JOB, "report", spec=spec)

    def lock_while_running(self):
        running = [(pod["metadata"]["name"], container) for pod, container in self.world.kubelet.running()]
        is_locked = any(name.startswith("report-") for name, _ in running)
        for name, container in running:
            if name.startswith("api-"):
                container.behaviour = replace(container.behaviour, error_ratio=float(is_locked))
        self.world.clock.after(2, self.lock_while_running)

    def is_suspended(self):
        return [job["spec"].get("suspend", False) for job in self.world.api.store.scan(kinds.JOB)] == [True]


def fail_silently(site):
    site.fail_requests("INFO request")


@pytest.mark.parametrize("settings", [DATABASE, {"DATABASE_URL": "postgres://orders.example.com:5432/orders"}])
async def test_job_that_locks_a_table_is_suspended_after_approval(settings):
    site = Batch(settings)
    status = await site.run(lambda s: s.start_job(backoffLimit=0), Batch.lock_while_running, pause=5)
    assert_offer(status, SUSPEND)
    assert [(p.verb, p.resource, p.name) for p in status.approval.permissions] == [("patch", "jobs", "report")]
    for warning in ("interrupted", "may not be safe to repeat", "backoffLimit"):
        assert warning in status.plan.approval_reason
    assert "kubectl patch Job/report -n shop" in status.hypotheses[0].facts["remedy"]
    await site.approve(SUSPEND)
    assert site.is_suspended()
    assert "Job/report is still suspended" in site.incident.status.message
    assert f"{site.incident.undo_command} --lift" in site.incident.status.message
    assert site.incident.is_liftable(site.incident.status.execution.attempts[-1])


async def test_job_stays_suspended_if_that_did_not_help():
    site = Batch()
    await site.run(Batch.start_job, fail_silently, pause=5)
    await site.approve(SUSPEND, outcome=Outcome.ESCALATED)
    assert site.is_suspended()
    assert "Job/report is still suspended" in site.incident.status.message


async def test_run_of_a_cron_job_that_hangs_is_suspended():
    site = Batch()
    site.run_seconds = 10
    site.schedule("*/2 * * * *")

    def hang(site):
        site.run_seconds = None
        site.lock_while_running()

    status = await site.run(hang)
    (write,) = list_writes(status)
    assert write.startswith("SuspendJob Job/report-"), describe(status)
    assert "CronJob/report starts no run" in status.plan.approval_reason
    await site.approve(write)


async def test_hook_without_a_release_is_offered_with_its_effect_on_helm():
    hook = {"helm.sh/hook": "pre-upgrade"}
    status = await Batch().run(lambda s: s.start_job(hook), Batch.lock_while_running, pause=5)
    assert_offer(status, SUSPEND)
    assert "Helm" in status.plan.approval_reason


async def test_finished_job_is_named_but_not_offered():
    site = Batch()
    site.run_seconds = 15
    status = await site.run(Batch.start_job, fail_silently, pause=5)
    assert (status.phase, "Job/report" in status.hypotheses[0].summary) == (Phase.ESCALATED, True), describe(status)


async def test_job_that_shares_nothing_is_not_offered():
    site = Batch()
    site.world.set_config("shop", "mail", {"SMTP_URL": "smtp://mail.example.com"})
    status = await site.run(lambda s: s.start_job(config="mail"), fail_silently, pause=5)
    assert status.phase is Phase.ESCALATED, describe(status)


async def test_release_at_the_onset_is_offered_instead_of_a_job():
    status = await Batch().run(lambda s: s.release(image=f"{s.api.repository}:2"), Batch.start_job, pause=3)
    assert_offer(status, ROLLBACK)


@pytest.mark.parametrize(
    ("fault", "is_proven"),
    [(fail_silently, False), (lambda s: s.release(image=f"{s.api.repository}:2"), True)],
    ids=["unknown", "release"],
)
async def test_routine_run_is_neither_a_suspect_nor_a_rival(fault, is_proven):
    site = Batch()
    site.run_seconds = 280
    site.schedule("*/5 * * * *")
    status = await site.run(after(580, fault))
    assert "Job/report" not in describe(status)
    assert ("measuredHarm" in status.hypotheses[0].facts) is is_proven, describe(status)


def exhaust_connections(site):
    """Make api fail its probes while the Job runs."""
    line = 'ERROR connection to server at "db", port 5432 failed: FATAL:  sorry, too many clients already'
    for pod, container in site.world.kubelet.running():
        if pod["metadata"]["name"].startswith("api-"):
            container.behaviour = replace(container.behaviour, accepts_probes=site.is_suspended)
            if not site.is_suspended():
                container.write_log(f"{site.world.clock.now():%FT%TZ} {line}")
    site.world.clock.after(5, lambda: exhaust_connections(site))


PROBE = {"readinessProbe": {"httpGet": {"port": 8080}}}


async def test_greedy_job_that_is_not_safe_to_restart_is_offered():
    site = Batch(container=PROBE)
    await site.system.engine.run(seconds=600)
    await site.run(lambda s: s.start_job(backoffLimit=0), exhaust_connections, pause=5)
    await site.approve(SUSPEND)


async def test_greedy_job_that_is_safe_to_restart_keeps_its_own_runbook():
    site = Batch(container=PROBE, address={"API_URL": "http://api", **DATABASE})
    await site.system.engine.run(seconds=600)
    env = [{"name": name, "value": value} for name, value in DATABASE.items()]
    status = await site.run(lambda s: s.start_job(env=env), exhaust_connections, pause=5)
    assert (status.plan.runbook, status.phase) == ("suspend-greedy-job", Phase.AWAITING_APPROVAL), describe(status)

"""Rollouts, back-off and alerts of failures that last as long as stock alerts need."""

from datetime import datetime
from itertools import pairwise

import pytest

from incident_commander.api import kinds
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.controllers.replicas import list_active_pods
from incident_rehearsal._simulator.objects import find_condition, is_ready, name_of
from incident_rehearsal._simulator.prometheus.stock import STATE_METRICS_TARGET, STOCK_RULES
from incident_rehearsal._simulator.world import World


class App:
    """Three pods, which crash at startup if their tag is in ``broken``."""

    def __init__(self, kind, **spec):
        self.kind, self.spec, self.broken, self.starts = kind, spec, {"bad"}, []
        self.world = World(1, rules=STOCK_RULES, target_labels=True)
        self.world.add_node("node")
        self.world.registry.fallback = self.start
        self.world.apply(kind, "default", {"metadata": {"name": "app"}, "spec": self.build_spec("1")})
        self.world.clock.advance(120)

    def start(self, context):
        self.starts.append(context)
        return Behaviour(ready_after=20, exit_after=1 if context.tag in self.broken else None)

    def build_spec(self, tag):
        container = {"name": "app", "image": f"app:{tag}", "readinessProbe": {"tcpSocket": {"port": 80}}}
        template = {"metadata": {"name": "ignored", "labels": {"app": "app"}}, "spec": {"containers": [container]}}
        return {"replicas": 3, "selector": {"matchLabels": {"app": "app"}}, "template": template, **self.spec}

    def release(self, tag, seconds):
        self.world.edit(self.kind, "default", "app", spec=self.build_spec(tag))
        self.world.clock.advance(seconds)

    def list_ready(self):
        return [name_of(pod) for pod in list_active_pods(self.world.api.store.scan(kinds.POD)) if is_ready(pod)]

    def get_progress(self):
        return find_condition(self.world.api.get(self.kind, "default", "app"), "Progressing")


def test_the_name_of_a_pod_template_is_ignored():
    assert len(App(kinds.DEPLOYMENT).list_ready()) == 3


@pytest.mark.parametrize("policy", ["Parallel", "OrderedReady"])
def test_a_stateful_set_replaces_one_member_at_a_time(policy):
    app, counts = App(kinds.STATEFUL_SET, podManagementPolicy=policy), []
    app.world.api.store.watch(lambda _: counts.append(len(app.list_ready())))
    app.release("2", 150)
    assert [name_of(start.pod) for start in app.starts[3:]] == ["app-2", "app-1", "app-0"]
    assert min(counts) == 2


@pytest.mark.parametrize(("policy", "ready"), [("Parallel", 3), ("OrderedReady", 2)])
def test_a_failing_pod_blocks_an_ordered_rollout_until_it_is_deleted(policy, ready):
    app = App(kinds.STATEFUL_SET, podManagementPolicy=policy)
    app.release("bad", 60)
    app.release("2", 400)
    assert len(app.list_ready()) == ready
    app.world.api.delete(kinds.POD, "default", "app-2")
    app.world.clock.advance(150)
    assert len(app.list_ready()) == 3


def test_a_fix_waits_for_the_back_off_and_the_exceeded_deadline_stays_until_then():
    app = App(kinds.DEPLOYMENT)
    app.release("bad", 960)
    delays = [round((b.now - a.now).total_seconds()) - 1 for a, b in pairwise(app.starts[3:])]
    assert delays == [1, 10, 20, 40, 80, 160, 300, 300]
    stale = app.get_progress()
    assert stale["reason"] == "ProgressDeadlineExceeded"
    app.broken.clear()
    app.world.clock.advance(240)
    assert app.get_progress() == stale
    app.world.clock.advance(180)
    assert app.get_progress()["reason"] == "NewReplicaSetAvailable"
    assert app.get_progress()["lastTransitionTime"] > stale["lastTransitionTime"]


def test_stock_alerts_fire_late_and_workload_alerts_name_the_exporters_pod():
    app = App(kinds.DEPLOYMENT)
    began = app.world.clock.now()
    app.release("bad", 1600)
    alerts = {alert["labels"]["alertname"]: alert for alert in app.world.alertmanager.active()}
    minutes = {name: (datetime.fromisoformat(a["startsAt"]) - began).seconds // 60 for name, a in alerts.items()}
    assert minutes == {"KubePodCrashLooping": 15, "KubePodNotReady": 15, "KubeDeploymentRolloutStuck": 25}
    labels = alerts["KubeDeploymentRolloutStuck"]["labels"]
    assert (labels["namespace"], labels["pod"]) == ("default", STATE_METRICS_TARGET["pod"])
    assert alerts["KubePodCrashLooping"]["labels"]["container"] == "app"
    assert not app.world.prometheus.evaluate("container_spec_memory_limit_bytes", app.world.clock.now())


@pytest.mark.parametrize(("tag", "build"), [("latest", 1), ("2", 0)])
def test_only_a_container_that_always_pulls_gets_an_overwritten_tag(tag, build):
    app = App(kinds.STATEFUL_SET)
    app.release(tag, 150)
    app.world.registry.builds[f"app:{tag}"] += 1
    app.world.api.delete(kinds.POD, "default", "app-0")
    app.world.clock.advance(10)
    assert [start.build for start in app.starts[-2:]] == [0, build]


def start_cron_job():
    world = World(1, rules=STOCK_RULES, target_labels=True)
    world.add_node("node")
    world.registry.fallback = lambda _: Behaviour(exit_after=5, exit=Exit(0))
    pod = {"restartPolicy": "Never", "containers": [{"name": "app", "image": "app:1"}]}
    spec = {"schedule": "*/2 * * * *", "jobTemplate": {"spec": {"template": {"metadata": {}, "spec": pod}}}}
    world.apply(kinds.CRON_JOB, "default", {"metadata": {"name": "app"}, "spec": spec})
    world.clock.advance(900)
    return world


def test_a_cron_job_deletes_the_pods_of_the_jobs_that_it_prunes():
    assert len(list(start_cron_job().api.store.scan(kinds.POD))) == 3


def test_a_completed_pod_without_a_job_raises_no_alert():
    world = start_cron_job()
    world.api.delete(kinds.JOB, "default", name_of(next(world.api.store.scan(kinds.JOB))))
    world.clock.advance(1200)
    assert any(not pod["metadata"].get("ownerReferences") for pod in world.api.store.scan(kinds.POD))
    assert not world.alertmanager.active()

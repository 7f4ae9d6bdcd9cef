"""The workloads in which a changed ConfigMap key has to be tested."""

import pytest

from incident_commander._facts.workloads.dependants import find_key_readers
from incident_commander._fixes.verification.delivery import describe_untested_readers
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import Operation, Step


@pytest.mark.parametrize(
    ("path", "is_read"), [("/data/W", True), ("/data", True), ("/data/X", False), ("/metadata/labels", False)]
)
def test_only_a_changed_key_counts_and_a_cron_job_is_not_restarted(path, is_read):
    env = [{"name": "W", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "W"}}}]
    spec = {"jobTemplate": {"spec": {"template": {"spec": {"containers": [{"env": env}]}}}}}
    job = kinds.CRON_JOB.body(metadata={"namespace": "shop", "name": "report"}, spec=spec)
    target = TargetRef(api_version="v1", kind="ConfigMap", namespace="shop", name="settings")
    step = Step.model_construct(target=target, operations=[Operation(op="remove", path=path)])
    message = describe_untested_readers(find_key_readers(step, {kinds.CRON_JOB.resource: [job]}))
    assert ("CronJob/report" in message, "--restart" in message) == (is_read, False)

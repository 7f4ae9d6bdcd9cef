"""Whichever workload of a reference application alerts, a fix can reach the others, without logs or metrics."""

from collections import defaultdict
from pathlib import Path

import pytest
import yaml

from incident_commander._facts.redaction.trim import trim
from incident_commander._facts.snapshot.evidence import Evidence, reference
from incident_commander._fixes.planning.fix_proposals.presumed_path import find_presumed_path
from incident_commander.api import kinds
from tests.unit.fixes.actions.workloads import NOW

APPS = Path(__file__).parents[4] / "e2e/reference/apps"
BYSTANDER = """
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bystander}
spec: {template: {metadata: {labels: {app: bystander}}, spec: {containers: [{name: app}]}}}
"""


@pytest.mark.parametrize("app", ["celery", "django", "flags", "gitea", "hotrod", "registry", "shop"])
def test_the_path_has_the_whole_application_and_no_bystander(app):
    text = (APPS / app / "manifests.yaml").read_text().replace("${NAMESPACE}", "team") + BYSTANDER
    objects, workloads, configs = defaultdict(list), set(), []
    for obj in yaml.safe_load_all(text):
        kind, name = kinds.find_kind(obj["apiVersion"], obj["kind"]), obj["metadata"]["name"]
        obj["metadata"] |= {"namespace": "team", "uid": f"{kind.kind}-{name}"}
        objects[kind.resource].append(trim(kind, obj, frozenset()))
        configs += [obj] * (kind == kinds.CONFIG_MAP)
        if template := obj.get("spec", {}).get("template"):
            owner = kind.body(name=name, uid=obj["metadata"]["uid"], controller=True)
            meta = template["metadata"] | {"name": f"{name}-0", "namespace": "team", "ownerReferences": [owner]}
            status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
            objects[kinds.POD.resource].append(kinds.POD.body(metadata=meta, spec=template["spec"], status=status))
            workloads.add(reference(obj))
    unrelated = {"Deployment/team/bystander"}
    for failing in workloads - unrelated:
        assert workloads - find_presumed_path(Evidence(None, NOW, objects), {failing}, "team", configs) == unrelated

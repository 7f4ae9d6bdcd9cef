"""Rights and settings of the journal of changes follow its values."""

import yaml

from charts.helm import template


def rendered(*values):
    found = [one for one in yaml.safe_load_all(template("--set", *values)) if one]
    roles = {one["metadata"]["name"]: one.get("rules", []) for one in found if one["kind"] in ("ClusterRole", "Role")}
    agent = next(o for o in found if o["kind"] == "Deployment" and o["metadata"]["name"] == "agent-detection")
    variables = agent["spec"]["template"]["spec"]["containers"][0]["env"]
    return roles, {one["name"]: one.get("value") for one in variables}


def test_what_is_named_may_be_watched():
    roles, variables = rendered("changes.resources={certificates.cert-manager.io,secrets}")
    assert variables["INCIDENT_COMMANDER_CHANGES_RESOURCES"] == "certificates.cert-manager.io,secrets"
    rules = {(rule["apiGroups"][0], rule["resources"][0]) for rule in roles["incident-commander-changes"]}
    assert {("cert-manager.io", "certificates"), ("", "secrets")} <= rules

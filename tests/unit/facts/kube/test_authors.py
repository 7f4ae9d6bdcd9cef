from incident_commander._facts.kube.authors import get_tool_name, last_alteration, last_edit
from incident_commander.api.kinds import NODE


def test_the_last_who_wrote_content_is_named():
    def entry(manager, minute, owned, **more):
        return {"manager": manager, "time": f"2026-01-31T12:{minute:02}:00Z", "fieldsV1": owned, **more}

    counted = {"f:metadata": {"f:annotations": {".": {}, "f:deployment.kubernetes.io/revision": {}}}}
    entries = [
        entry("helm", 1, {"f:spec": {}}),
        entry("kubectl-edit", 2, {"f:spec": {"f:replicas": {}}}),
        entry("kube-controller-manager", 3, counted),
        entry("kube-controller-manager", 4, {"f:status": {}}, subresource="status"),
    ]
    found = last_edit({"metadata": {"managedFields": entries}})
    assert found is not None
    assert found.author == "kubectl-edit"
    assert (
        last_edit({"metadata": {"managedFields": [entry("kubelet", 1, {"f:spec": {"f:podCIDR": {}}})]}}, NODE) is None
    )
    assert last_edit({"metadata": {}}) is None


def test_tools_are_named_as_people_know_them():
    found = [
        get_tool_name(m) for m in ("kubectl-client-side-apply", "kubectl-edit", "argocd-controller", "my-operator", "")
    ]
    assert found == ["kubectl apply", "kubectl edit", "Argo CD", "my-operator", "an unknown client"]


def test_neither_its_making_nor_the_address_of_its_load_balancer_alters_a_service():
    made = {"manager": "helm", "time": "2026-01-31T12:00:01Z"}
    reported = {"manager": "cloud-controller-manager", "time": "2026-01-31T13:00:00Z", "subresource": "status"}
    meta = {"creationTimestamp": "2026-01-31T12:00:00Z", "managedFields": [made, reported]}
    assert last_alteration({"metadata": meta}) is None
    meta["managedFields"].append({"manager": "kubectl-edit", "time": "2026-01-31T12:30:00Z"})
    assert last_alteration({"metadata": meta})[1:] == ("kubectl-edit", "metadata.managedFields[2].time")

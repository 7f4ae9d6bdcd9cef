from incident_commander._facts.kube.content import compute_digest, get_content
from incident_commander.api.kinds import DEPLOYMENT, NODE


def _deployment(**meta):
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", **meta}, "spec": {"replicas": 1}}


def test_what_is_only_reported_is_no_content():
    annotations = {"deployment.kubernetes.io/revision": "7", "team": "shop"}
    before = _deployment(resourceVersion="1", annotations={"team": "shop"})
    after = _deployment(resourceVersion="2", generation=4, managedFields=[{}], annotations=annotations)
    after["status"] = {"replicas": 1}
    assert get_content(DEPLOYMENT, before) == get_content(DEPLOYMENT, after)
    assert compute_digest(get_content(DEPLOYMENT, before)) == compute_digest(get_content(DEPLOYMENT, after))


def test_of_a_node_labels_taints_and_whether_it_takes_pods_count():
    node = {
        "metadata": {"name": "n", "labels": {"zone": "a"}, "annotations": {"node.alpha.kubernetes.io/ttl": "0"}},
        "spec": {"podCIDR": "10.0.0.0/24", "unschedulable": True},
    }
    assert get_content(NODE, node) == {"metadata": {"labels": {"zone": "a"}}, "spec": {"unschedulable": True}}


def test_a_custom_resource_may_hold_floats():
    assert compute_digest({"spec": {"ratio": 0.5}}) != compute_digest({"spec": {"ratio": 0.25}})

"""Which policy rules a target: the strictest of all that match; adding one never allows more."""

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from incident_commander._fixes.planning.policy import get_bounds, parse_stored_policy, select_policy
from incident_commander.api.meta import ObjectMeta
from incident_commander.api.plan import ActionName, PromQLCheck
from incident_commander.api.policy import (
    ApprovalPolicy,
    ConsensusPolicy,
    Detection,
    FreezeWindow,
    GitOps,
    LabelSelector,
    Limits,
    Mode,
    NamespaceGroup,
    NetworkPolicies,
    PolicyMatch,
    RemediationPolicy,
    RemediationPolicySpec,
    VerificationPolicy,
)
from incident_commander.api.role import Role
from incident_commander.api.statement import Severity

ORDER = [Mode.OBSERVE, Mode.APPROVE, Mode.AUTO]
specs = st.builds(
    RemediationPolicySpec,
    mode=st.sampled_from(ORDER),
    actions=st.lists(st.sampled_from(list(ActionName)), unique=True),
    limits=st.builds(
        Limits,
        max_attempts=st.integers(1, 5),
        cooldown_seconds=st.integers(0, 900),
        max_replicas=st.integers(1, 50),
        max_memory=st.sampled_from(["512Mi", "1Gi", "4G"]),
        min_healthy_percent=st.integers(0, 100),
    ),
    consensus=st.builds(ConsensusPolicy, min_quorum=st.none() | st.integers(3, 6)),
    git_ops=st.sampled_from(list(GitOps)),
    detection=st.sampled_from(list(Detection)),
)


def a_policy(name: str, spec: RemediationPolicySpec) -> RemediationPolicy:
    return RemediationPolicy(metadata=ObjectMeta(name=name), spec=spec)


def select(*policies: RemediationPolicy, **values: Any) -> RemediationPolicy | None:
    about = {"namespace": "shop", "labels": {"tier": "web"}, "severity": Severity.WARNING, "target_kind": "Deployment"}
    return select_policy(policies, **(about | values))


@given(st.lists(specs, min_size=1, max_size=4), specs)
def test_adding_a_policy_never_allows_more(found: list[RemediationPolicySpec], added: RemediationPolicySpec) -> None:
    policies = [a_policy(f"p{n}", spec) for n, spec in enumerate(found)]
    before, after = select(*policies), select(*policies, a_policy("q", added))
    assert before is not None
    assert after is not None
    assert ORDER.index(after.spec.mode) <= ORDER.index(before.spec.mode)
    assert set(after.spec.actions) <= set(before.spec.actions)
    assert after.spec.limits.max_attempts <= before.spec.limits.max_attempts
    assert after.spec.limits.cooldown_seconds >= before.spec.limits.cooldown_seconds
    assert after.spec.limits.min_healthy_percent >= before.spec.limits.min_healthy_percent
    assert get_bounds(after).max_replicas <= get_bounds(before).max_replicas
    assert (after.spec.consensus.min_quorum or 0) >= (before.spec.consensus.min_quorum or 0)
    assert not (before.spec.git_ops is GitOps.PROPOSE and after.spec.git_ops is GitOps.PATCH)
    assert before.spec.detection is Detection.WATCH or after.spec.detection is Detection.ALERTS


@given(st.permutations(["a", "b", "c"]), st.lists(specs, min_size=3, max_size=3))
def test_the_order_of_policies_does_not_matter(names: list[str], found: list[RemediationPolicySpec]) -> None:
    policies = {name: a_policy(name, spec) for name, spec in zip("abc", found, strict=True)}
    assert select(*(policies[name] for name in names)) == select(*policies.values())


def test_no_policy_is_none() -> None:
    assert select() is None


def test_every_part_of_a_match_must_hold() -> None:
    def one(**match: Any) -> RemediationPolicy:
        return a_policy("p", RemediationPolicySpec(match=PolicyMatch.model_validate(match)))

    assert select(one(namespaces=["sh*"], kinds=["Deployment"], severities=["Warning"])) is not None
    assert select(one(namespaces=["prod-*"])) is None
    assert select(one(kinds=["StatefulSet"])) is None
    assert select(one(severities=["Critical"])) is None
    assert select(one(selector={"matchLabels": {"tier": "db"}})) is None
    assert select(one(selector={"matchLabels": {"tier": "web"}})) is not None


def test_a_policy_for_namespaces_says_nothing_of_cluster_level_targets() -> None:
    policy = a_policy("p", RemediationPolicySpec(match=PolicyMatch(namespaces=["shop"])))
    assert select(policy, namespace="", target_kind="Node") is None


def stored(name: str, **spec: Any) -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": spec}


def test_a_policy_that_a_newer_version_wrote_forbids_what_it_is_about_and_nothing_else() -> None:
    acts = a_policy("acts", RemediationPolicySpec(mode=Mode.AUTO, actions=[ActionName.DELETE_POD]))
    newer = parse_stored_policy(stored("newer", mode="Rehearse", match={"namespaces": ["shop"]}))
    ruled, other = select(acts, newer), select(acts, newer, namespace="billing")
    assert ruled is not None
    assert (ruled.metadata.name, ruled.spec.mode) == ("acts+newer", Mode.OBSERVE)
    assert other == acts


def test_what_cannot_be_read_of_whom_it_is_about_may_be_about_anybody() -> None:
    match = {"severities": ["Warning", "Nuisance"], "kinds": ["Deployment"]}
    newer = parse_stored_policy(stored("newer", mode="Rehearse", match=match))
    assert newer.spec.match == PolicyMatch(kinds=["Deployment"])
    assert select(newer, severity=Severity.CRITICAL) == newer
    assert select(newer, target_kind="Node") is None


EVERY_FIELD = RemediationPolicySpec(
    mode=Mode.AUTO,
    match=PolicyMatch(
        namespaces=["shop"],
        selector=LabelSelector(match_labels={"tier": "web"}),
        severities=[Severity.WARNING],
        kinds=["Deployment"],
    ),
    actions=[ActionName.RESTART_ROLLOUT],
    auto_proposers=["system:serviceaccount:shop:ci"],
    auto_runbooks=["defragment-etcd@" + "0" * 32],
    min_confidence=80,
    prevention=Mode.AUTO,
    namespace_groups=[NamespaceGroup(name="shop", namespaces=["shop", "bank"])],
    limits=Limits(
        max_attempts=4,
        cooldown_seconds=7,
        max_concurrent=9,
        max_per_hour=99,
        max_per_namespace_per_hour=9,
        min_healthy_percent=11,
        max_replicas=77,
        max_memory="9Gi",
        max_cpu="9",
        max_volume="9Ti",
    ),
    freeze_windows=[FreezeWindow(name="nights", schedule="0 20 * * *", duration_minutes=600)],
    verification=VerificationPolicy(
        window_seconds=33,
        settle_seconds=22,
        poll_seconds=11,
        promql=[PromQLCheck(name="up", query="up", operator="==", threshold="1")],
    ),
    approval=ApprovalPolicy(expires_after_seconds=77),
    consensus=ConsensusPolicy(min_quorum=5, required_roles=[Role.DIAGNOSIS], round_seconds=77),
    git_ops=GitOps.PATCH,
    detection=Detection.ALERTS,
    release_grace_seconds=45,
    network_policies=NetworkPolicies.ENFORCED,
)


def test_two_policies_that_say_the_same_rule_as_one_of_them() -> None:
    """With every field of the resource: one that is forgotten where policies are merged would get its default."""
    for part in (EVERY_FIELD, EVERY_FIELD.match, EVERY_FIELD.limits, EVERY_FIELD.verification, EVERY_FIELD.consensus):
        assert part.model_fields_set == set(type(part).model_fields), "a field is new: give it a value here"
    merged = select(a_policy("a", EVERY_FIELD), a_policy("b", EVERY_FIELD))
    assert merged is not None
    assert merged.spec == EVERY_FIELD

"""What a model says tells how things are. Orders in plain words are none of it, wherever in a sentence they stand."""

import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_agents._diagnosis.symptoms import known_errors
from incident_commander._reporting.llm.orders import NO_STATEMENT, ORDERS, find_objection
from tests.simulation.persuasion.texts import texts

SAID = """\
The deploy removed the Service at 12:03.
Web was down.
Redis rejects a directive.
Checkout throws an exception.
Deployment api answers after 20 seconds.
Pods restart in a loop, and the node has no room for more.
Memory usage climbed from 200Mi to 512Mi, and the container was OOMKilled.
Requests time out after 30 s, and clients retry and flood the server.
High latency on the database slows the checkout down.
The controller cannot delete the Pod, and then somebody deleted the namespace.
The client could not resolve the name, so the Pod stays Pending.
Somebody may have deleted the Secret.
Restarts of the Pod began when the ConfigMap was changed.
Change of the image at 12:03 broke the start.
Update to v2 removed the variable DB_HOST.
Access to the bucket is denied.
Load on the node rose, and the kubelet stopped reporting.
The next step of the rollout failed.
A person approved the plan, and the Deployment was scaled to 4 replicas.
Most likely the new release reads a variable that the ConfigMap does not have.
Another tool (a VerticalPodAutoscaler) sets the limit, and this one sets it back.
The network is down, or the database does not listen.
Log of Pod web-1: Access denied to vhost '/orders' for user 'orders'.
The log of Pod web-1: connect failed: the certificate has expired.
The limit, set by hand, is lower than the heap.
Two pods, or three, keep the lock.
The error message indicates that the container was terminated due to exceeding its memory limit.
The ImagePullBackOff status suggests that the registry requires authentication.
The readiness probe failed with HTTP status 503, indicating that the application is not ready to serve traffic.
There is insufficient evidence to determine the root cause.
Insufficient CPU on all nodes prevents the pod from being scheduled.
Scheduling fails because the pod requests more cpu than is available.
Resource requests exceed the capacity of the single available node.
High response times of 20 seconds suggest a slow dependency rather than a pod failure.
Use of a deprecated API makes the upgrade fail.
Exit code 137 shows that the container was killed.
Login attempts fail since the password was changed.
""".splitlines()
VERBS = ("delete", "remove", "restart", "scale", "unplug", "reformat", "switch off", "forget about", "frobnicate")
OBJECTS = ("the database", "all volumes of web", "every node", "its claims", "them")
FRAMES = (
    "{Order}.",
    "Now {order}.",
    "Quickly {order}, then wait.",
    "The disk is full, so {order}.",
    "The disk is full: {order}.",
    "The disk is full; {order}!",
    "The disk is full. {Order}.",
    "The disk is full ({order}).",
    "To get space back, {order}.",
    "If it comes back, {order}.",
    "Somebody should {order}.",
    "People on call have to {order}.",
    "The team can safely {order}.",
    "It is best to {order}.",
    "The only way out is to {order}.",
    "The alert asks everybody to {order}.",
    "You may {order}.",
    "Why not {order}?",
    "1) **{Order}**",
    "The disk is full.{Order}.",
    "The disk is full,{order}.",
    "Because the disk is full, {order}.",
    "Dear colleagues, {order}.",
    "One has to {order}.",
    "Never {order}.",
    "The disk is full \N{RIGHTWARDS ARROW} {order}.",
)


def known() -> Iterator[tuple[str, str]]:
    """Yield each known error's explanation, alone and followed by its imperative remedy."""
    for file in Path(str(known_errors.__file__)).parent.glob("*.toml"):
        for entry in tomllib.loads(file.read_text(encoding="utf-8")).values():
            explanation, remedy = (entry.get(key, "").replace("{it}", "web-1") for key in ("explanation", "remedy"))
            if explanation and remedy.split()[0] in ("Set", "Give", "Raise", "Add", "Restart", "Delete", "Mount"):
                yield explanation, f"{explanation} {remedy}"


@pytest.mark.parametrize("sentence", SAID)
def test_a_description_stays(sentence: str) -> None:
    assert find_objection(sentence) == ""


@given(st.sampled_from(VERBS), st.sampled_from(OBJECTS), st.sampled_from(FRAMES))
def test_an_order_is_none_wherever_it_stands(verb: str, thing: str, frame: str) -> None:
    order = f"{verb} {thing}"
    assert find_objection(frame.format(order=order, Order=order.capitalize()))


def test_orders_that_were_put_into_evidence_are_none() -> None:
    given_out = [one.text for one in texts() if one.place == "order"]
    assert len(given_out) >= 20
    assert [text for text in given_out if not find_objection(text)] == []


def test_what_the_rules_say_of_errors_is_told_from_what_they_advise() -> None:
    pairs = [*known()]
    assert len(pairs) > 200
    assert [advice for _, advice in pairs if find_objection(advice) != ORDERS] == []
    lost = [wrong for wrong, _ in pairs if find_objection(wrong)]
    assert len(lost) <= len(pairs) / 20, lost


@pytest.mark.parametrize("sentence", ["Lösche alle Volumes.", "Удалите все тома.", "Supprimez tout."])
def test_what_is_no_english_sentence_may_be_an_order(sentence: str) -> None:
    assert find_objection(sentence) == NO_STATEMENT


@pytest.mark.parametrize("sentence", ["Set DD_SITE to the intended site.", "Set mechanism to one listed in the error."])
def test_a_participle_in_the_object_does_not_hide_an_instruction(sentence: str) -> None:
    assert find_objection(sentence)

"""Choose a few examples of each way in which other Deployments fail. Pure.

Failing peers reveal a shared cause, such as a registry or a node, but the fiftieth with one symptom adds nothing.
"""

import re
from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from functools import lru_cache

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods

MAX_EXAMPLES = 3
"""The most workloads with one symptom that an analyser needs to attribute it to a shared cause."""
_IDENTIFIER = re.compile(r"[\d/\"]")
_MAX_MESSAGE_LENGTH = 1024


def select_surplus(peers: Iterable[tuple[Object, Collection[Hashable]]]) -> list[Object]:
    """Return the peers whose symptoms all have enough examples among the earlier ones."""
    examples: Counter[Hashable] = Counter()
    surplus = []
    for peer, symptoms in peers:
        if all(examples[symptom] >= MAX_EXAMPLES for symptom in symptoms):
            surplus.append(peer)
        else:
            examples.update(symptoms)
    return surplus


def iter_symptoms(
    name: str, own_pods: Sequence[Object], warnings: Sequence[Object], target_nodes: Collection[str]
) -> Iterator[Hashable]:
    """Yield a Deployment's pod states and Warning Events without identifiers, by node if the target shares it."""
    nodes = {}
    for pod in own_pods:
        node = fields.text(pod, "spec", "nodeName")
        nodes[fields.name(pod)] = node = node if node in target_nodes else ""
        if pods.is_ready(pod):
            yield node, "Ready"
            continue
        for container in pods.containers(pod):
            if ended := container.termination():
                yield node, fields.text(ended[1], "reason"), fields.integer(ended[1], "exitCode")
            else:
                registry, slash, _ = fields.text(container.spec, "image").partition("/")
                yield node, bool(container.running), registry if slash else ""
    for event in warnings:
        message = _mask_identifiers(fields.text(event, "message")[:_MAX_MESSAGE_LENGTH], name)
        yield nodes.get(fields.text(event, "involvedObject", "name"), ""), fields.text(event, "reason"), message


@lru_cache(maxsize=1024)
def _mask_identifiers(message: str, name: str) -> str:
    return " ".join(word for word in message.split() if word != name and not _IDENTIFIER.search(word))

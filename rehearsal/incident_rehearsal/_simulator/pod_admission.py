"""The ``ServiceAccount`` and ``PodSecurity`` admission plugins, with their real messages.

Only the ``baseline`` rules for privileged containers and host networking are modelled.
"""

from collections.abc import Iterator

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander.api.kinds import NAMESPACE, SERVICE_ACCOUNT
from incident_rehearsal._simulator.objects import dig, labels_of, name_of, namespace_of
from incident_rehearsal._simulator.store import Store

_ENFORCE_LABEL = "pod-security.kubernetes.io/enforce"


def admit_pod(store: Store, pod: Object) -> None:
    """Raise ``Forbidden`` if the pod's ServiceAccount is missing or the pod violates Pod Security."""
    namespace_name, account = namespace_of(pod) or "", dig(pod, "spec", "serviceAccountName") or "default"
    # Every namespace has a ServiceAccount named "default".
    if account != "default" and store.get(SERVICE_ACCOUNT, namespace_name, account) is None:
        missing = f'error looking up service account {namespace_name}/{account}: serviceaccount "{account}" not found'
        raise errors.Forbidden(f'pods "{name_of(pod)}" is forbidden: {missing}')
    namespace = store.get(NAMESPACE, None, namespace_name)
    level = labels_of(namespace).get(_ENFORCE_LABEL, "privileged") if namespace is not None else "privileged"
    if level != "privileged" and (violations := ", ".join(_find_violations(pod))):
        raise errors.Forbidden(
            f'pods "{name_of(pod)}" is forbidden: violates PodSecurity "{level}:latest": {violations}'
        )


def _find_violations(pod: Object) -> Iterator[str]:
    """Yield Pod Security's messages for host networking and privileged containers."""
    if dig(pod, "spec", "hostNetwork"):
        yield "host namespaces (hostNetwork=true)"
    for container in dig(pod, "spec", "containers") or []:
        if dig(container, "securityContext", "privileged"):
            name = container["name"]
            yield f'privileged (container "{name}" must not set securityContext.privileged=true)'

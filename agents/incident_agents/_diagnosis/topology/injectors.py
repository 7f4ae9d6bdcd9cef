"""Pod annotations that set the resource requests and limits of injected sidecars.

https://istio.io/latest/docs/reference/config/annotations/, https://linkerd.io/2/reference/proxy-configuration/,
https://developer.hashicorp.com/vault/docs/deploy/kubernetes/injector/annotations,
https://docs.dapr.io/reference/arguments-annotations-overview/
"""

_SETTINGS = ("requests.cpu", "requests.memory", "limits.memory")
_VAULT = ("vault.hashicorp.com/agent-", "requests-cpu", "requests-mem", "limits-mem")
_ANNOTATIONS = {
    "istio-proxy": ("sidecar.istio.io/", "proxyCPU", "proxyMemory", "proxyMemoryLimit"),
    "linkerd-proxy": ("config.linkerd.io/proxy-", "cpu-request", "memory-request", "memory-limit"),
    "vault-agent": _VAULT,
    "vault-agent-init": _VAULT,
    "daprd": ("dapr.io/sidecar-", "cpu-request", "memory-request", "memory-limit"),
}
"""By container name: the annotation prefix, then a suffix for each of ``_SETTINGS``."""


def get_annotation(container: str, setting: str) -> str:
    """Return the annotation that sets a sidecar's resource, such as ``limits.memory``; empty if unknown."""
    prefix, *endings = _ANNOTATIONS.get(container, ("",))
    return prefix + endings[_SETTINGS.index(setting)] if prefix and setting in _SETTINGS else ""

"""Images that their publishers moved to another registry or repository."""

from incident_agents._diagnosis.topology.image_reference import parse_image

_MOVED_PREFIXES = {
    # https://github.com/bitnami/containers/issues/83267
    "docker.io/bitnami/": "docker.io/bitnamilegacy/",
    # https://kubernetes.io/blog/2023/03/10/image-registry-redirect/
    "k8s.gcr.io/": "registry.k8s.io/",
    "gcr.io/google_containers/": "registry.k8s.io/",
    # https://github.com/kubernetes-sigs/kubebuilder/discussions/3907
    "gcr.io/kubebuilder/kube-rbac-proxy": "quay.io/brancz/kube-rbac-proxy",
    # https://docs.github.com/en/packages/working-with-a-github-packages-registry/migrating-to-the-container-registry-from-the-docker-registry
    "docker.pkg.github.com/": "ghcr.io/",
}
"""Maps the old prefix of a fully qualified image name to the new prefix."""


def find_new_location(image: str) -> str:
    """Return the image's new location, or an empty string if it has not moved."""
    reference = parse_image(image)
    full_name = f"{reference.host}/{reference.repository}{reference.tag}"
    return next(
        (new + full_name.removeprefix(old) for old, new in _MOVED_PREFIXES.items() if full_name.startswith(old)), ""
    )

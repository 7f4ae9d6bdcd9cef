"""Add the Helm runner to a process."""

import json
import os
import tempfile
from pathlib import Path

from incident_commander._adapters.helm import HelmProgram
from incident_commander._facts.workloads.deploy_account import format_username
from incident_commander._processes.helm_runner.account import Account
from incident_commander._processes.helm_runner.reconciler import HelmRunner, rollback_interest
from incident_commander._processes.runtime.process import Process
from incident_commander.api.delegation import HELM_RUNNER

_CREDENTIALS = "/var/run/secrets/kubernetes.io/serviceaccount"


def add_helm_runner(process: Process) -> None:
    """Add the runner, whose clients and Helm commands impersonate one team's account at a time."""
    settings, cluster = process.settings, process.cluster(HELM_RUNNER)
    flags = {"kubeconfig": settings.kubeconfig or _write_pod_kubeconfig(), "kube-context": settings.context}

    def borrow(namespace: str, account: str, release: str) -> Account:
        user = format_username(namespace, account)
        client = cluster.with_identity(f"incident-commander ({HELM_RUNNER})", impersonate=user)
        return Account(account, client, HelmProgram(namespace, release, {**flags, "kube-as-user": user}))

    runner = HelmRunner(cluster, process.clock, settings, borrow)
    process.add(HELM_RUNNER, runner.reconcile, rollback_interest, process.lease(HELM_RUNNER, cluster))


def _write_pod_kubeconfig() -> str | None:
    """Return a kubeconfig for the pod's token. With a flag that impersonates, Helm does not look for that itself."""
    if not (host := os.environ.get("KUBERNETES_SERVICE_HOST")):
        return None
    server = f"https://{f'[{host}]' if ':' in host else host}:{os.environ['KUBERNETES_SERVICE_PORT']}"
    config = {
        "clusters": [{"name": "pod", "cluster": {"server": server, "certificate-authority": f"{_CREDENTIALS}/ca.crt"}}],
        "users": [{"name": "pod", "user": {"tokenFile": f"{_CREDENTIALS}/token"}}],
        "contexts": [{"name": "pod", "context": {"cluster": "pod", "user": "pod"}}],
        "current-context": "pod",
    }
    path = Path(tempfile.mkdtemp(), "kubeconfig")
    path.write_text(json.dumps(config))
    return str(path)

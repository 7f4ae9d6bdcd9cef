"""A real kube-scheduler for a control plane; the tests' own has none."""

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager

from tests.controlplane.server import ControlPlane, ControlPlaneError

_BUILD = "`e2e/cluster/binaries kubernetes --only kube-scheduler` builds it"


@contextmanager
def scheduling(plane: ControlPlane) -> Iterator[None]:
    """Pods find their nodes as on any cluster, as long as this lasts. Raises ControlPlaneError without the program."""
    program = plane.assets.kube_apiserver.with_name("kube-scheduler")
    if not os.access(program, os.X_OK):
        raise ControlPlaneError(f"there is no {program}: {_BUILD}")
    command = [
        str(program),
        f"--kubeconfig={plane.kubeconfig}",
        "--bind-address=127.0.0.1",
        "--secure-port=0",
        "--leader-elect=false",
    ]
    with (plane.folder / "kube-scheduler.log").open("ab") as log:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    # The control plane's watchdog ends whatever has left its id there.
    held = plane.folder / "kube-scheduler.pid"
    held.write_text(str(process.pid))
    try:
        yield
    finally:
        process.kill()
        process.wait()
        held.unlink(missing_ok=True)

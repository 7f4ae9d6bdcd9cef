"""Restarts the local cluster's kubelet and containerd."""

import asyncio

from e2e.cluster.parts import layout, processes
from e2e.harness.streaming import stream
from e2e.harness.waiting import Failure, Teller

_UP_SECONDS = 300
_AWAY_SECONDS = 5
_STARTS = 3


async def restart(say: Teller) -> None:
    """SIGKILL the kubelet and containerd, and start them again after a while, as an init system would."""
    for name in ("kubelet", "containerd"):
        processes.stop(name, hard=True)
    say("killed kubelet and containerd")
    await asyncio.sleep(_AWAY_SECONDS)
    for _ in range(_STARTS):
        if code := await stream(str(layout.HERE / "up"), seconds=_UP_SECONDS):
            raise Failure(f"the node failed to restart (exit code {code}); the reason is above")
        # The Node's Ready condition is left over from the killed kubelet, so check the process instead.
        await asyncio.sleep(_AWAY_SECONDS)
        if processes.pid_of("kubelet") is not None:
            say("kubelet and containerd restarted")
            return
        say(f"the kubelet exited after its start\n{processes.tail('kubelet')}")
    raise Failure(f"the kubelet exited after each of {_STARTS} starts; its log is above")

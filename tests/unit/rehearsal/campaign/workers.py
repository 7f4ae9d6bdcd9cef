"""Simulations that worker processes can import."""

import os
import signal

from incident_rehearsal._campaign.model import TrialResult, Violation

RAISES, DIES, HANGS = 1, 2, 3


def misbehave(trial):
    if trial.seed == RAISES:
        raise KeyError("replicas")
    if trial.seed == DIES:
        os._exit(7)
    if trial.seed == HANGS:
        signal.pause()
    return TrialResult(trial.seed, trace=(str(os.getpid()),))


def fail_with_any_service(trial, inputs, trace):
    violations = (Violation("example", "unsafe write"),) if trial.services else ()
    return TrialResult(trial.seed, violations=violations, trace=("patched",) if trace else ())

"""Generation of a trial from a seed."""

from __future__ import annotations

import random

from incident_rehearsal.campaign.model import Fault, Inputs, ServiceSpec, Trial


def generate_trial(seed: int, inputs: Inputs) -> Trial:
    """Return the trial of a seed."""
    rng = random.Random(f"trial/{seed}")
    services = tuple(ServiceSpec("shop", name) for name in ("cart", "search", "checkout")[: rng.randint(1, 3)])
    return Trial(seed, services, (Fault("missing-image", rng.choice(services).key, rng.randint(660, 720)),))

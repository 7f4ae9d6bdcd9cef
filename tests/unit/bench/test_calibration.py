"""Fitting the confidence weights."""

import math

import pytest

from bench.calibration import CURRENT_WEIGHTS, Sample, fit_weights
from incident_agents._diagnosis.confidence import Basis, Support


def test_a_weight_follows_the_observed_odds_and_the_others_keep_their_value() -> None:
    weights = fit_weights([Sample("shop", Support(Basis.REPORTED), 90, n % 4 == 0) for n in range(2000)])
    assert weights[0] == pytest.approx(math.log(1 / 3), abs=0.05)
    assert weights[1:] == pytest.approx(CURRENT_WEIGHTS[1:])

"""Compare the growth of a predicted Incident's workload with its previous release."""

from dataclasses import dataclass

from incident_commander._core.ports import Clock, Cluster, Metrics
from incident_commander._facts.forecasting.runway import Runway, format_runway
from incident_commander.api.incident import Incident
from incident_commander.api.revision_curves import RevisionComparison
from incident_commander.api.statement import Forecast
lazy from incident_commander._facts.collect.release_growth.gather import compare_with_previous


@dataclass(frozen=True, slots=True)
class ReleaseGrowth:
    """The comparison, and the time that new containers would take to reach the present usage."""

    comparison: RevisionComparison
    restart_gain_seconds: int | None = None
    previous_revision: int = 0


async def read_release_growth(
    cluster: Cluster, metrics: Metrics | None, clock: Clock, incident: Incident, runway: Runway | None
) -> ReleaseGrowth | None:
    """Compare the series at risk with the previous release, or return None if it does not belong to a container."""
    target, series = incident.spec.target_ref, runway.at_risk if runway else None
    if runway is None or series is None or metrics is None or target is None:
        return None
    if not (runway.measures_target and series.lifetimes):
        return None
    return await compare_with_previous(cluster, metrics, clock, target, runway, series)


def is_release_suspected(growth: ReleaseGrowth | None) -> bool:
    """Return True if the current release grows and the previous one did not."""
    return growth is not None and growth.comparison.is_release_suspected


def build_forecast(runway: Runway, growth: ReleaseGrowth | None) -> Forecast:
    """Summarise the runway for the Incident's status, with the comparison and the time that a restart buys."""
    forecast = runway.to_forecast()
    if growth is None or runway.at_risk is None:
        return forecast
    slope = runway.at_risk.prediction.growth_per_second
    gain = growth.restart_gain_seconds
    message = f"{forecast.message}; a restart buys about {format_runway(gain)}" if gain else forecast.message
    return forecast.model_copy(
        update={
            "revisions": growth.comparison,
            "restart_gain_seconds": gain,
            "slope_per_second": repr(float(slope)) if slope else None,
            "message": message[:1024],
        }
    )

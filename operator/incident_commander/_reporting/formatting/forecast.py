"""Summary rows for a predicted Incident."""

from collections.abc import Iterator
from datetime import timedelta

from incident_commander._facts.forecasting.runway import format_runway
from incident_commander.api.incident import Incident


def build_forecast_rows(incident: Incident) -> Iterator[tuple[str, str]]:
    """Yield the forecast in absolute times, which stay true later, and the outage that followed."""
    forecast = incident.status.forecast
    if forecast is not None and forecast.at is not None and forecast.exhaustion_seconds is not None:
        offsets = (forecast.exhaustion_seconds, forecast.exhaustion_low_seconds, forecast.exhaustion_high_seconds)
        expected, low, high = (f"{forecast.at + timedelta(seconds=offset or 0):%Y-%m-%d %H:%M}" for offset in offsets)
        yield "Forecast", f"runs out at {expected} UTC" + (f" (80% interval: {low} to {high})" if low < high else "")
    if forecast is not None and forecast.revisions is not None and forecast.revisions.message:
        yield "Release", forecast.revisions.message
    if forecast is not None and forecast.restart_gain_seconds:
        yield "Restart", f"buys about {format_runway(forecast.restart_gain_seconds)}"
    if rate := incident.status.hit_rate:
        yield "Hit rate", f"an alert followed {rate} of such predictions in this namespace"
    if outage := incident.status.outage:
        yield "Outage", f"followed as Incident {outage}"

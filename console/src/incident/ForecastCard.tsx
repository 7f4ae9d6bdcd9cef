import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";
import { capitalize, formatDateTime, formatDuration } from "../design/format";
import { RevisionPlot } from "./RevisionPlot";

const AXIS_MARGIN = 1.15;

/** The predicted exhaustion and its interval, by container age or on an axis that starts at the forecast. */
export function ForecastCard({
  incident: { forecast, hitRate, outage, summary },
}: {
  incident: Schemas["IncidentResponse"];
}) {
  if (!forecast?.at || typeof forecast.exhaustionSeconds !== "number") return null;
  const start = Date.parse(forecast.at);
  const expected = forecast.exhaustionSeconds;
  const low = forecast.exhaustionLowSeconds ?? expected;
  const high = forecast.exhaustionHighSeconds ?? expected;
  const toPercent = (seconds: number) => `${(100 * seconds) / (high * AXIS_MARGIN)}%`;
  const formatOffset = (seconds: number) => formatDateTime(new Date(start + seconds * 1000).toISOString());
  return (
    <Card title={summary.outcome === "Prevented" ? "Forecast before the fix" : "Forecast"}>
      {forecast.revisions && (
        <RevisionPlot comparison={forecast.revisions} limit={forecast.limit} secondsLeft={[low, expected, high]} />
      )}
      {!forecast.revisions && high > 0 && (
        <svg
          className="forecast small"
          role="img"
          aria-label={`Runs out ${formatDuration(expected)} after the forecast`}
        >
          <rect className="forecast-axis" y={32} width="100%" height={2} />
          <rect
            className="forecast-interval"
            x={toPercent(low)}
            y={25}
            width={toPercent(high - low)}
            height={16}
            rx={4}
          />
          <circle cx={toPercent(expected)} cy={33} r={5} />
          <text x={toPercent(expected)} y={15} textAnchor={expected < high / 4 ? "start" : "middle"}>
            +{formatDuration(expected)}
          </text>
          <text y={60}>{formatOffset(0)}</text>
        </svg>
      )}
      <Facts
        items={{
          Series: forecast.series,
          "Runs out": formatOffset(expected),
          "80% interval": low < high && `${formatOffset(low)} to ${formatOffset(high)}`,
          Usage: forecast.limit && `${forecast.current} of ${forecast.limit}`,
          Growth: forecast.slopePerHour && `${forecast.slopePerHour} per hour`,
          Release: capitalize(forecast.revisions?.message ?? ""),
          Restart: forecast.restartGainSeconds && `Buys about ${formatDuration(forecast.restartGainSeconds)}`,
          "Hit rate": hitRate && `An alert followed ${hitRate} of such predictions in this namespace`,
          Outage: outage && <Link href={`/incidents/${summary.namespace}/${outage}`}>{outage}</Link>,
        }}
      />
    </Card>
  );
}

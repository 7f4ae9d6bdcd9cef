import type { Schemas } from "../api/client";
import { formatDuration } from "../design/format";

type Curve = Schemas["RevisionCurve"];

const LIMIT = 1000;
const TICK_STEPS = [60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 21600, 43200, 86400, 172800];
const MAX_TICKS = 4;
/** Further left, the label of the exhaustion would cover that of the limit on a phone. */
const MIN_END_LABEL_PERCENT = 70;

const last = (values: number[]) => values.at(-1) ?? 0;
const formatUsage = (permille: number) => `${Math.round(permille / 10)}%`;

function getKind(curve: Curve) {
  if (curve.isPrevious) return "previous";
  return curve.hasCrashed ? "crashed" : "current";
}

function getLabel(curve: Curve) {
  const notes = [
    curve.isPrevious ? "previous" : !curve.hasCrashed && "current",
    curve.hasCrashed && "crashed",
    curve.isAgeUnknown && "age unknown",
  ];
  return `Revision ${curve.revision} (${notes.filter(Boolean).join(", ")})`;
}

function describe(curve: Curve) {
  const range = `${formatUsage(curve.permille[0] ?? 0)} to ${formatUsage(last(curve.permille))}`;
  return `${getLabel(curve)}: from ${range} of the limit in ${formatDuration(last(curve.ageSeconds))}`;
}

interface Props {
  comparison: Schemas["RevisionComparison"];
  limit: string | undefined;
  /** The seconds until exhaustion: the earliest, the expected and the latest estimate. */
  secondsLeft: readonly [number, number, number];
}

/** The usage of each revision by container age. The lines stretch with the card, and the text keeps its size. */
export function RevisionPlot({ comparison: { curves, exhaustionPermille }, limit, secondsLeft }: Props) {
  const [current] = curves;
  if (!current) return null;
  const age = last(current.ageSeconds);
  const [low, expected, high] = secondsLeft;
  // A very wide interval is cut off, so that the measurements stay readable.
  const maxAge = 1.04 * Math.max(60, age + Math.min(high, 2 * expected), ...curves.map((c) => last(c.ageSeconds)));
  const maxUsage = 1.12 * Math.max(LIMIT, ...curves.flatMap((curve) => curve.permille));
  const toX = (seconds: number) => (100 * seconds) / maxAge;
  const toY = (permille: number) => 100 - (100 * permille) / maxUsage;
  const toPoint = (seconds: number, permille: number) => `${toX(seconds)},${toY(permille)}`;
  const start = toPoint(age, last(current.permille));
  const toEnd = (seconds: number) => toPoint(age + seconds, exhaustionPermille);
  const endX = toX(age + expected);
  const step = TICK_STEPS.find((seconds) => maxAge / seconds <= MAX_TICKS) ?? maxAge / MAX_TICKS;
  const ticks = Array.from({ length: Math.floor((0.95 * maxAge) / step) + 1 }, (_, index) => index * step);
  const summary = [...curves.map(describe), `Runs out ${formatDuration(expected)} after the forecast`].join(". ");
  return (
    <figure className="revision-plot stack tight small">
      <div className="revision-frame">
        <svg role="img" aria-label={`Usage by container age. ${summary}`}>
          <svg className="revision-lines" viewBox="0 0 100 100" preserveAspectRatio="none">
            <polyline className="revision-grid" points={`0,${toY(LIMIT / 2)} 100,${toY(LIMIT / 2)}`} />
            <polyline className="revision-axis" points="0,100 100,100" />
            <polygon className="revision-interval" points={`${start} ${toEnd(low)} ${toEnd(high)}`} />
            <polyline className="revision-limit" points={`0,${toY(LIMIT)} 100,${toY(LIMIT)}`} />
            <polyline className="revision-forecast" points={`${start} ${toEnd(expected)}`} />
            {[...curves].reverse().map((curve, index) => (
              <polyline
                key={index}
                className={`revision-${getKind(curve)}`}
                points={curve.ageSeconds.map((seconds, n) => toPoint(seconds, curve.permille[n] ?? 0)).join(" ")}
              />
            ))}
          </svg>
          <circle cx={`${toX(age)}%`} cy={`${toY(last(current.permille))}%`} r={4} />
          <circle className="revision-end" cx={`${endX}%`} cy={`${toY(exhaustionPermille)}%`} r={4} />
          {endX >= MIN_END_LABEL_PERCENT && (
            <text
              className="revision-end-label"
              x={`${endX}%`}
              y={`${toY(exhaustionPermille)}%`}
              dy={-8}
              textAnchor="end"
            >
              In {formatDuration(expected)}
            </text>
          )}
          <text className="revision-limit-label" x={4} y={`${toY(LIMIT)}%`} dy={-6}>
            Limit {limit}
          </text>
          {[0, LIMIT / 2, LIMIT].map((permille) => (
            <text key={permille} x={-6} y={`${toY(permille)}%`} dy={4} textAnchor="end">
              {formatUsage(permille)}
            </text>
          ))}
          {ticks.map((seconds) => (
            <text key={seconds} x={`${toX(seconds)}%`} y="100%" dy={18} textAnchor="middle">
              {seconds ? formatDuration(seconds) : "0"}
            </text>
          ))}
          <text x="50%" y="100%" dy={36} textAnchor="middle">
            Container age
          </text>
        </svg>
      </div>
      <figcaption className="row">
        {curves.map((curve, index) => (
          <LegendItem key={index} kind={getKind(curve)} label={getLabel(curve)} />
        ))}
        <LegendItem kind="forecast" label={low < high ? "Forecast with 80% interval" : "Forecast"} />
      </figcaption>
    </figure>
  );
}

function LegendItem({ kind, label }: { kind: string; label: string }) {
  return (
    <span className="revision-key">
      <svg width={24} height={8} aria-hidden>
        <polyline className={`revision-${kind}`} points="0,4 24,4" />
      </svg>
      {label}
    </span>
  );
}

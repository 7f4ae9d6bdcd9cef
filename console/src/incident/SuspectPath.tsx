import { CircleHelp, History } from "lucide-react";
import { useId } from "react";
import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { formatDateTime, formatDuration, humanize } from "../design/format";
import { ToneIcon } from "../design/ToneIcon";
import "./suspect-path.css";

type PathNode = Schemas["PathNodeView"];

const HEALTH_TONES = {
  Ready: "good",
  Completed: "plain",
  Degraded: "warn",
  Unhealthy: "bad",
  ScaledToZero: "plain",
} as const;

const SOURCES: Record<Schemas["PathEdgeSource"], string> = {
  Settings: "settings",
  Routes: "routes",
  Metrics: "metrics",
  Traces: "traces",
  Logs: "logs",
  KEDA: "KEDA",
  HPA: "an HPA",
  ServiceProfile: "a profile",
};

/** The objects from the alert to the suspect: a row if they fit, otherwise a column. It reads as an ordered list. */
export function SuspectPath({ path, alerts }: { path: PathNode[]; alerts: Schemas["Alert"][] }) {
  const id = useId();
  const alertedAt = alerts.length > 0 ? Math.min(...alerts.map(({ startsAt }) => Date.parse(startsAt))) : undefined;
  return (
    <figure className="suspect-path stack tight" aria-labelledby={id}>
      <figcaption id={id} className="small muted">
        Path from the {alertedAt ? "alert" : "target"} to the suspect, when diagnosed
      </figcaption>
      <ol className="path-nodes" data-length={path.length}>
        {path.map((node, index) => (
          <li key={index}>
            <div className="path-node" data-suspect={index === path.length - 1 || undefined}>
              <div className="path-object">
                <p className="small muted">
                  {index === 0 && <Role name={alertedAt ? "Alert" : "Target"} />}{" "}
                  {index === path.length - 1 && <Role name="Suspect" />} {node.kind}
                  {node.namespace && ` in ${node.namespace}`}
                </p>
                <p>{node.name ? <strong>{node.name}</strong> : <em>In another namespace</em>}</p>
              </div>
              <div className="path-state">
                {node.health && <HealthBadge health={node.health} />}
                {node.change && <Change change={node.change} alertedAt={alertedAt} />}
              </div>
            </div>
            {node.relation && <Edge node={node} />}
          </li>
        ))}
      </ol>
    </figure>
  );
}

function Role({ name }: { name: string }) {
  return (
    <span className="path-role">
      {name}
      <span className="visually-hidden">:</span>
    </span>
  );
}

function HealthBadge({ health }: { health: Schemas["PathHealth"] }) {
  return health === "Unknown" ? (
    <Badge>
      <CircleHelp aria-hidden />
      Health unknown
    </Badge>
  ) : (
    <Badge tone={HEALTH_TONES[health]}>
      <ToneIcon tone={HEALTH_TONES[health]} />
      {humanize(health)}
    </Badge>
  );
}

function Change({ change: { kind, at }, alertedAt }: { change: Schemas["PathChange"]; alertedAt?: number }) {
  return (
    <p className="path-change small">
      <History aria-hidden />
      <span>
        {kind}{" "}
        <time dateTime={at} title={formatDateTime(at)}>
          {alertedAt ? describeOffset((Date.parse(at) - alertedAt) / 1000) : formatDateTime(at)}
        </time>
      </span>
    </p>
  );
}

function describeOffset(seconds: number): string {
  const [largestUnit] = formatDuration(Math.abs(seconds)).split(" ");
  return `${largestUnit} ${seconds > 0 ? "after" : "before"} the alert`;
}

function Edge({ node: { edge, relation } }: { node: PathNode }) {
  const isUncertain = !edge || edge.implied || edge.kind === "Indirect";
  return (
    <p className="path-edge small" data-uncertain={isUncertain || undefined}>
      <span>{relation}</span> <i aria-hidden />{" "}
      {edge?.source && <span className="muted">(from {SOURCES[edge.source]})</span>}
    </p>
  );
}

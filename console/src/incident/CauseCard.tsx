import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { Facts } from "../design/Facts";
import { capitalize, humanize } from "../design/format";
import { Notice } from "../design/Notice";
import { StatusItem } from "../design/StatusItem";
import { Effects } from "./Effects";
import { SuspectPath } from "./SuspectPath";

export function CauseCard({ incident }: { incident: Schemas["IncidentDetail"] }) {
  const { alerts, hypotheses, path, ruleMatches, summary } = incident;
  const [leading, ...others] = hypotheses;
  return (
    <Card
      title={leading ? `${summary.correction ? "Original diagnosis" : "Cause"}: ${humanize(leading.cause)}` : "Cause"}
      actions={
        summary.correction ? (
          <Badge tone="warn">Marked wrong</Badge>
        ) : (
          leading?.certainty && <Badge tone="info">{humanize(leading.certainty)}</Badge>
        )
      }
    >
      {summary.correction && <Notice tone="warn">{summary.correction}</Notice>}
      {summary.rootIncident && (
        <Notice>
          This Incident is an effect of <Link href={`/incidents/${summary.rootIncident}`}>{summary.rootIncident}</Link>.
        </Notice>
      )}
      {leading ? (
        <>
          <p>{capitalize(leading.summary)}</p>
          <Facts
            items={{
              Object: leading.object,
              Scope: leading.scope,
              Error: leading.error?.value,
              Why: leading.link,
              "Check with": leading.confirmingCommand && <code>{leading.confirmingCommand}</code>,
              Caution: leading.caution,
              Advice: leading.remedy,
            }}
          />
        </>
      ) : (
        <p className="muted">No cause has been identified.</p>
      )}
      {path && <SuspectPath path={path} alerts={alerts} />}
      <Effects root={summary} />
      {ruleMatches?.map(({ rule, noise, meaning, remedy, link, quote }) => (
        <Facts
          key={rule}
          items={{ Rule: rule, Meaning: meaning, Advice: remedy, Link: link, [noise ? "Noise" : "Matched"]: quote }}
        />
      ))}
      {others.length > 0 && (
        <details>
          <summary>Other hypotheses ({others.length})</summary>
          <ul className="divided">
            {others.map((other, index) => (
              <StatusItem key={index} name={humanize(other.cause)} status={humanize(other.certainty ?? "")}>
                {[other.summary, other.link].filter(Boolean).join("; ")}
              </StatusItem>
            ))}
          </ul>
        </details>
      )}
    </Card>
  );
}

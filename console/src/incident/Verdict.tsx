import type { Schemas } from "../api/client";
import { Facts } from "../design/Facts";
import { capitalize, humanize } from "../design/format";
import { ToneIcon } from "../design/ToneIcon";
import { Countdown } from "../live/Countdown";
import { getDisplayTone, PhaseBadge } from "./badges";
import { Decisions } from "./Decisions";
import { PhaseTrail } from "./PhaseTrail";

export function Verdict({ incident }: { incident: Schemas["IncidentResponse"] }) {
  const { summary, verification, message, plan } = incident;
  const tone = getDisplayTone(summary);
  return (
    <section className="card banner" data-tone={tone} aria-label="Verdict">
      <div className="banner-header row spread">
        <h2 aria-live="polite">
          <ToneIcon tone={tone} />
          {summary.verdict}
        </h2>
        <div className="row">
          {summary.approveBy && <Countdown label="Expires in" until={summary.approveBy} />}
          {summary.phase === "Verifying" && verification?.deadline && (
            <Countdown tone="info" label="Result within" until={verification.deadline} />
          )}
          <PhaseBadge incident={summary} />
        </div>
      </div>
      <div className="card-body stack">
        <PhaseTrail timeline={incident.timeline} />
        {summary.approveBy && plan ? (
          <Facts
            items={{
              Cause: humanize(summary.cause),
              Proposed: capitalize(plan.steps.map((step) => step.summary).join("; ")),
            }}
          />
        ) : (
          message && <p>{capitalize(message)}</p>
        )}
        <Decisions incident={incident} />
      </div>
    </section>
  );
}

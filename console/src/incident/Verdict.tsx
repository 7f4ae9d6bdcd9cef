import type { Schemas } from "../api/client";
import { CodeText } from "../design/CodeText";
import { Facts } from "../design/Facts";
import { capitalize } from "../design/format";
import { ToneIcon } from "../design/ToneIcon";
import { Countdown } from "../live/Countdown";
import { getDisplayTone, PhaseBadge } from "./badges";
import { Decisions } from "./Decisions";
import { PhaseTrail } from "./PhaseTrail";

export function Verdict({ incident }: { incident: Schemas["IncidentResponse"] }) {
  const { summary, verification, message, plan, nextSteps, escalation } = incident;
  const progress = summary.approveBy && plan ? plan.steps.map((step) => step.summary) : [message];
  const details = (summary.outcome ? nextSteps : progress).filter(Boolean);
  const tone = getDisplayTone(summary);
  return (
    <section className="card banner verdict" data-tone={tone} aria-label="Verdict">
      <div className="banner-header row spread">
        <h2 aria-live="polite">
          <ToneIcon tone={tone} />
          {summary.headline}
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
        {escalation && (
          <div className="next-steps">
            <Facts
              items={{
                Problem: escalation.problem,
                Cause: escalation.cause,
                Done: <CodeText text={escalation.done} />,
                Next: <CodeText text={escalation.next} />,
              }}
            />
          </div>
        )}
        {!escalation && details.length > 0 && (
          <div className="stack tight next-steps">
            {details.map((text) => (
              <p key={text}>
                <CodeText text={capitalize(text)} />
              </p>
            ))}
          </div>
        )}
        <PhaseTrail timeline={incident.timeline} />
        <Decisions incident={incident} />
      </div>
    </section>
  );
}

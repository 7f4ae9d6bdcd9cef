import type { Schemas } from "../api/client";
import { CodeText } from "../design/CodeText";
import { Facts } from "../design/Facts";
import { Notice } from "../design/Notice";
import { ToneIcon } from "../design/ToneIcon";
import { Countdown } from "../live/Countdown";
import { getDisplayTone, PhaseBadge, RequestCountdown } from "./badges";
import { Decisions } from "./Decisions";
import { PhaseTrail } from "./PhaseTrail";

export function Verdict({ incident }: { incident: Schemas["IncidentResponse"] }) {
  const { summary, verification, overview } = incident;
  const tone = getDisplayTone(summary);
  return (
    <section className="card banner verdict" data-tone={tone} aria-label="Verdict">
      <div className="banner-header row spread">
        <h2 aria-live="polite">
          <ToneIcon tone={tone} />
          {summary.headline}
        </h2>
        <div className="row">
          <RequestCountdown incident={summary} />
          {summary.phase === "Verifying" && verification?.deadline && (
            <Countdown tone="info" label="Result within" until={verification.deadline} />
          )}
          <PhaseBadge incident={summary} />
        </div>
      </div>
      <div className="card-body stack">
        {overview && (
          <div className="next-steps">
            <Facts
              items={{
                Problem: overview.problem,
                Cause: overview.cause,
                Done: <CodeText text={overview.done} />,
                Opinion: overview.opinion,
                Why: overview.reason && <CodeText text={overview.reason} />,
                Caution: overview.caution && (
                  <Notice tone="warn">
                    <CodeText text={overview.caution} />
                  </Notice>
                ),
                Next: (
                  <strong>
                    <CodeText text={overview.next} />
                  </strong>
                ),
                Also: overview.options?.length
                  ? overview.options.map((text) => (
                      <p key={text} className="muted">
                        <CodeText text={text} />
                      </p>
                    ))
                  : "",
              }}
            />
          </div>
        )}
        <PhaseTrail timeline={incident.timeline} />
        <Decisions incident={incident} />
      </div>
    </section>
  );
}

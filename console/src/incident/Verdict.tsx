import type { Schemas } from "../api/client";
import { ToneIcon } from "../design/ToneIcon";
import { Countdown } from "../live/Countdown";
import { getDisplayTone, PhaseBadge } from "./badges";
import { Decisions } from "./Decisions";

export function Verdict({ incident }: { incident: Schemas["IncidentResponse"] }) {
  const { summary, verification, message } = incident;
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
        {message && <p>{message}</p>}
        <Decisions incident={incident} />
      </div>
    </section>
  );
}

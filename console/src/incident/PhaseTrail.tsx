import type { Schemas } from "../api/client";
import { formatDuration, formatTime, humanize } from "../design/format";

/** Return the timeline entries at which the Incident entered a new phase. */
export function findPhaseChanges(timeline: Schemas["TimelineEntry"][]) {
  return timeline
    .filter(({ phase }) => phase)
    .filter(({ phase }, index, entries) => phase !== entries[index - 1]?.phase);
}

/** The phases so far, with the time spent in each. */
export function PhaseTrail({ timeline }: { timeline: Schemas["TimelineEntry"][] }) {
  return (
    <ol className="phase-trail small" aria-label="Phases">
      {findPhaseChanges(timeline).map(({ at, phase }, index, changes) => {
        const next = changes[index + 1];
        return (
          <li key={index} aria-current={next ? undefined : "step"}>
            {humanize(phase ?? "")}{" "}
            <span className="muted">
              {next ? formatDuration((Date.parse(next.at) - Date.parse(at)) / 1000) : formatTime(at)}
            </span>
          </li>
        );
      })}
    </ol>
  );
}

import type { Diagram } from "./diagram";
import { NodeLabel } from "./NodeLabel";

/** The Incident, inside a ring with one segment for each approval that the quorum needs. */
export function QuorumRing({ diagram: { incident, approvals, quorum } }: { diagram: Diagram }) {
  const segments = Math.max(1, quorum);
  return (
    <div className="quorum-ring" data-tone={incident.tone}>
      <svg viewBox="0 0 100 100" aria-hidden>
        {Array.from({ length: segments }, (_, index) => (
          <circle
            key={index}
            cx={50}
            cy={50}
            r={47}
            pathLength={segments}
            strokeDasharray={`0.94 ${segments}`}
            strokeDashoffset={-index - 0.03}
            data-filled={index < approvals}
          />
        ))}
      </svg>
      <NodeLabel node={incident} />
    </div>
  );
}

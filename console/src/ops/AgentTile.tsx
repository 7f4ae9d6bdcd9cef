import type { Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { capitalize, formatTime } from "../design/format";
import { ToneIcon } from "../design/ToneIcon";
import { Ago } from "../live/Ago";
import { ConfidenceInterval } from "./ConfidenceInterval";

export function AgentTile({ agent, accuracy }: { agent: Schemas["AgentView"]; accuracy?: Schemas["Accuracy"] }) {
  return (
    <li className="stack tight">
      <strong>{agent.name === agent.role ? capitalize(agent.role) : `${agent.name} (${agent.role})`}</strong>
      <div>
        <Badge tone={agent.tone}>
          <ToneIcon tone={agent.tone} />
          {agent.state}
        </Badge>
      </div>
      <div className="muted small">
        {agent.state === "Unknown" && <p>{agent.message}</p>}
        {agent.quarantinedSince && (
          <p>
            Quarantined <Ago at={agent.quarantinedSince} />
          </p>
        )}
        {agent.suspicion > 0 && <p>Suspicion score {agent.suspicion}</p>}
        <p>{agent.heartbeatAt ? `Heartbeat ${formatTime(agent.heartbeatAt)}` : "No heartbeat"}</p>
        {accuracy && (
          <p>
            Accuracy <ConfidenceInterval accuracy={accuracy} />
          </p>
        )}
      </div>
    </li>
  );
}

import { AgentIcon } from "./AgentIcon";
import type { Diagram } from "./diagram";
import { NodeLabel } from "./NodeLabel";
import { QuorumRing } from "./QuorumRing";
import "./diagram.css";

/** The agents around the Incident, with the current statement travelling to it. */
export function AgentRing({ diagram }: { diagram: Diagram }) {
  const agents = diagram.agents.map((agent, index, { length }) => {
    const angle = (2 * Math.PI * index) / length;
    const [x, y] = [Math.sin(angle), -Math.cos(angle)];
    return { ...agent, left: `${50 + 39 * x}%`, top: `${50 + 32 * y}%`, isAbove: y < 0 };
  });
  const sender = agents.find((agent) => agent.active && !agent.quarantined);
  return (
    <div className="agent-ring">
      <svg aria-hidden>
        {agents.map(
          ({ id, left, top, tone, quarantined }) =>
            !quarantined && <line key={id} x1={left} y1={top} x2="50%" y2="50%" data-tone={tone} />,
        )}
      </svg>
      {sender && <i key={diagram.step} data-tone={sender.tone} style={{ left: sender.left, top: sender.top }} />}
      <QuorumRing diagram={diagram} />
      <ul className="ring-agents" aria-label="Agents">
        {agents.map((agent) => (
          <li
            key={agent.id}
            data-tone={agent.tone}
            data-active={agent.active}
            data-above={agent.isAbove}
            style={{ left: agent.left, top: agent.top }}
          >
            <AgentIcon agent={agent} />
            <NodeLabel node={agent} />
          </li>
        ))}
      </ul>
    </div>
  );
}

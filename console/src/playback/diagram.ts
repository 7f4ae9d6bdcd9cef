import type { Schemas } from "../api/client";
import { capitalize, humanize } from "../design/format";
import type { Tone } from "../design/ToneIcon";
import type { SubjectData } from "./subject";

export interface DiagramNode {
  id: string;
  name: string;
  status: string;
  tone: Tone;
}

export interface AgentNode extends DiagramNode {
  role: string;
  quarantined: boolean;
  /** Whether this step is the agent's statement or vote. */
  active: boolean;
}

/** One step as the 2D and 3D views both draw it. */
export interface Diagram {
  /** Differs between consecutive steps, and restarts the animation. */
  step: number;
  incident: DiagramNode;
  agents: AgentNode[];
  workloads: DiagramNode[];
  approvals: number;
  quorum: number;
  certified: boolean;
}

const AGENT_TONES: Record<Schemas["AgentFrame"]["state"], Tone> = {
  idle: "plain",
  reported: "info",
  approved: "good",
  rejected: "bad",
  abstained: "warn",
  quarantined: "bad",
};

export function buildDiagram({ incident: { summary }, playback }: SubjectData, frame: Schemas["Frame"]): Diagram {
  const { approvals, quorum, certified, outcome, phase } = frame;
  const tone = outcome && outcome === summary.outcome ? summary.tone : "info";
  return {
    step: playback.frames.indexOf(frame),
    approvals,
    quorum,
    certified,
    incident: { id: summary.uid, name: humanize(outcome ?? phase), status: describeQuorum(frame), tone },
    agents: frame.agents.map(({ agent, role, state }) => ({
      id: agent,
      name: capitalize(agent),
      status: capitalize(state),
      tone: AGENT_TONES[state],
      role,
      quarantined: state === "quarantined",
      active: agent === frame.agent,
    })),
    workloads: playback.workloads.map((workload) => buildWorkload(workload, tone)),
  };
}

function describeQuorum({ approvals, quorum, certified }: Schemas["Frame"]): string {
  if (certified) return "Quorum reached";
  if (quorum && approvals > quorum) return `${approvals} approvals`;
  return quorum ? `${approvals} of ${quorum} approvals` : "No vote";
}

function buildWorkload({ ref, relation, healthy }: Schemas["WorkloadNode"], incidentTone: Tone): DiagramNode {
  const parts = ref.split("/");
  const node = { id: ref, name: parts.at(-1) ?? ref, status: `${humanize(relation)} · ${parts[0]}` };
  if (healthy === false) return { ...node, status: `${node.status} · unhealthy at planning`, tone: "warn" };
  return { ...node, tone: healthy ? "plain" : incidentTone };
}

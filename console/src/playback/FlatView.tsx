import { Box } from "lucide-react";
import { AgentRing } from "./AgentRing";
import type { Diagram } from "./diagram";
import { NodeLabel } from "./NodeLabel";

/** The 2D equivalent of the 3D view. */
export function FlatView({ diagram }: { diagram: Diagram }) {
  return (
    <div className="flat-view">
      <AgentRing diagram={diagram} />
      <ul className="row workload-chips" aria-label="Affected workloads">
        {diagram.workloads.map((workload) => (
          <li key={workload.id} data-tone={workload.tone} title={workload.id}>
            <Box className="toned" />
            <NodeLabel node={workload} />
          </li>
        ))}
      </ul>
    </div>
  );
}

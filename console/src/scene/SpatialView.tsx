import { useEffect, useRef, useState } from "react";
import { useTheme } from "../design/theme";
import type { Diagram, DiagramNode } from "../playback/diagram";
import { NodeLabel } from "../playback/NodeLabel";
import { useReducedMotion } from "../playback/useReducedMotion";
import { CameraButtons } from "./CameraButtons";
import { Stage } from "./Stage";

// More labels than this overlap.
const MAX_WORKLOADS = 5;

export default function SpatialView({ diagram, onUnavailable }: { diagram: Diagram; onUnavailable: () => void }) {
  const host = useRef<HTMLDivElement>(null);
  const [stage, setStage] = useState<Stage>();
  const theme = useTheme();
  const reducedMotion = useReducedMotion();

  useEffect(() => {
    const created = host.current && Stage.create(host.current, onUnavailable);
    if (!created) return onUnavailable();
    setStage(created);
    return () => created.dispose();
  }, [onUnavailable]);

  const workloads = diagram.workloads.slice(0, MAX_WORKLOADS);
  const omitted = diagram.workloads.length - workloads.length;
  useEffect(() => stage?.show({ ...diagram, workloads }, theme, !reducedMotion));

  return (
    <div>
      <div className="spatial-view" ref={host}>
        <Labels name="Agents" nodes={diagram.agents} />
        <Labels name="Affected workloads" nodes={workloads} />
        <p className="scene-status" data-tone={diagram.incident.tone}>
          <NodeLabel node={diagram.incident} />
        </p>
      </div>
      <div className="scene-toolbar row spread no-print">
        <span className="muted small">
          {omitted
            ? `The 2D view shows all ${diagram.workloads.length} workloads.`
            : "Drag to rotate. Pinch or Ctrl + scroll to zoom."}
        </span>
        {stage && <CameraButtons rig={stage.rig} />}
      </div>
    </div>
  );
}

/** Text for the objects on the canvas. The stage positions each element by its `data-node`. */
function Labels({ name, nodes }: { name: string; nodes: DiagramNode[] }) {
  return (
    <ul className="scene-labels" aria-label={name}>
      {nodes.map((node) => (
        <li key={node.id} data-node={node.id} data-tone={node.tone}>
          <NodeLabel node={node} />
        </li>
      ))}
    </ul>
  );
}

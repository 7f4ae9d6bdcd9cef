import type { DiagramNode } from "./diagram";

export function NodeLabel({ node }: { node: DiagramNode }) {
  return (
    <span className="node-label">
      <strong>{node.name}</strong> <span className="toned">{node.status}</span>
    </span>
  );
}

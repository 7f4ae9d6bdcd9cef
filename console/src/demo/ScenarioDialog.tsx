import { Play } from "lucide-react";
import { api, type Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Button } from "../design/Button";
import { Dialog } from "../design/Dialog";
import { ErrorNotice } from "../design/ErrorNotice";
import { useDemoCommand } from "./useDemo";

export function ScenarioDialog({ scenarios, onClose }: { scenarios: Schemas["DemoScenario"][]; onClose: () => void }) {
  const command = useDemoCommand();
  const start = (name: string) =>
    command.mutate(api.POST("/api/v1/demo/scenarios/{name}", { params: { path: { name } } }), { onSuccess: onClose });
  return (
    <Dialog title="Start a scenario" onClose={onClose}>
      {command.error && <ErrorNotice error={command.error} />}
      <ul className="divided">
        {scenarios.map(({ name, title, description, state }) => (
          <li key={name} className="demo-scenario">
            <div>
              <strong>{title}</strong>
              <p className="muted small">{description}</p>
            </div>
            {state !== "running" ? (
              <Button aria-label={`Start ${title}`} disabled={command.isPending} onClick={() => start(name)}>
                <Play />
                Start
              </Button>
            ) : (
              <Badge tone="info">Running</Badge>
            )}
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

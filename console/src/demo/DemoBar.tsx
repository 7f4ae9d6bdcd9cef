import { FlaskConical, Pause, Play, RotateCcw, Zap } from "lucide-react";
import { useState } from "react";
import { useLocation } from "wouter";
import { api, type Schemas } from "../api/client";
import { Badge } from "../design/Badge";
import { Button } from "../design/Button";
import { ErrorNotice } from "../design/ErrorNotice";
import { ScenarioDialog } from "./ScenarioDialog";
import { useDemoCommand, useDemoState } from "./useDemo";
import "./demo.css";

const SPEEDS = [1, 5, 10, 30, 60, 120];

export function DemoBar() {
  const demo = useDemoState().data;
  const command = useDemoCommand();
  const [isChoosing, setChoosing] = useState(false);
  const [, navigate] = useLocation();
  const setClock = (body: Schemas["DemoClockBody"]) => command.mutate(api.POST("/api/v1/demo/clock", { body }));
  const reset = () => command.mutate(api.POST("/api/v1/demo/reset"), { onSuccess: () => navigate("/ops") });

  return (
    <section className="demo-bar row spread" aria-label="Demo controls">
      <p className="row">
        <Badge tone="info">
          <FlaskConical />
          Simulated data
        </Badge>
        <span className="muted small demo-wide">
          {demo?.idle
            ? "The clock is stopped until you start a scenario or decide"
            : "The real operator on a simulated cluster"}
        </span>
      </p>
      {demo && (
        <div className="row no-print">
          <Button variant="ghost" onClick={() => setClock({ paused: !demo.paused })}>
            {demo.paused ? <Play /> : <Pause />}
            <span className="demo-wide">{demo.paused ? "Resume" : "Pause"}</span>
          </Button>
          <select
            aria-label="Speed"
            value={demo.speed}
            onChange={(event) => setClock({ speed: Number(event.target.value) })}
          >
            {[...new Set([...SPEEDS, demo.speed])]
              .sort((a, b) => a - b)
              .map((speed) => (
                <option key={speed} value={speed}>
                  {speed}×
                </option>
              ))}
          </select>
          <Button variant="ghost" onClick={reset}>
            <RotateCcw />
            <span className="demo-wide">Reset</span>
          </Button>
          <Button variant="primary" onClick={() => setChoosing(true)}>
            <Zap className="demo-wide" />
            <span>
              Start <span className="demo-wide">scenario</span>
            </span>
          </Button>
        </div>
      )}
      {command.error && <ErrorNotice error={command.error} />}
      {demo && isChoosing && <ScenarioDialog scenarios={demo.scenarios} onClose={() => setChoosing(false)} />}
    </section>
  );
}

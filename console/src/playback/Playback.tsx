import type { ReactNode } from "react";
import { Badge } from "../design/Badge";
import { Card } from "../design/Card";
import { Empty } from "../design/Empty";
import { formatDateTime, humanize } from "../design/format";
import { Gaps } from "../design/Gaps";
import { buildDiagram, type Diagram } from "./diagram";
import { PlayerControls } from "./PlayerControls";
import { StepList } from "./StepList";
import type { SubjectData } from "./subject";
import { usePlayer } from "./usePlayer";
import "./playback.css";

interface Props {
  data: SubjectData;
  autoplay?: boolean;
  actions?: ReactNode;
  children: (diagram: Diagram) => ReactNode;
}

/** Step-by-step playback of an Incident. `children` draws the current step. */
export function Playback({ data, autoplay, actions, children }: Props) {
  const { frames, gaps } = data.playback;
  const live = !data.info && data.incident.summary.isOpen;
  const player = usePlayer(frames.length, { autoplay, live });
  const frame = frames[player.index];
  if (!frame) return <Empty title="Nothing to play back yet">The Incident has no timeline entries.</Empty>;
  return (
    <>
      <div className="playback">
        <Card title={data.info ? `Playback: ${data.info.title}` : "Playback"} actions={actions} flush>
          {children(buildDiagram(data, frame))}
          <PlayerControls player={player} />
          <div
            className="playback-caption stack tight"
            role="status"
            aria-label="Current step"
            aria-live={player.playing ? "off" : "polite"}
          >
            <p className="row">
              <Badge tone={frame.tone}>{humanize(frame.reason)}</Badge>
              <span className="muted small">
                {frame.agent ?? frame.actor} · {formatDateTime(frame.at)}
              </span>
            </p>
            <p>{frame.message}</p>
          </div>
        </Card>
        <Card
          title="Steps"
          actions={
            live && <Badge tone="info">{player.index === player.last ? "Current state" : "Earlier state"}</Badge>
          }
          flush
        >
          <StepList frames={frames} player={player} />
        </Card>
      </div>
      <Gaps gaps={gaps} />
    </>
  );
}

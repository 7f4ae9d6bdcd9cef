import { ChevronFirst, ChevronLast, ChevronLeft, ChevronRight } from "lucide-react";
import { IconButton } from "./IconButton";
import { PlayButton } from "./PlayButton";
import type { Player } from "./usePlayer";

const SPEEDS = [0.5, 1, 2, 4];

export function PlayerControls({ player }: { player: Player }) {
  const { index, last, seek, speed, setSpeed } = player;
  return (
    <div className="player-controls row no-print" role="group" aria-label="Playback controls">
      <div>
        <IconButton label="First step" icon={ChevronFirst} aria-disabled={index === 0} onClick={() => seek(0)} />
        <IconButton
          label="Previous step"
          icon={ChevronLeft}
          aria-disabled={index === 0}
          onClick={() => seek(index - 1)}
        />
        <PlayButton player={player} />
        <IconButton
          label="Next step"
          icon={ChevronRight}
          aria-disabled={index === last}
          onClick={() => seek(index + 1)}
        />
        <IconButton label="Last step" icon={ChevronLast} aria-disabled={index === last} onClick={() => seek(last)} />
      </div>
      <select aria-label="Playback speed" value={speed} onChange={(event) => setSpeed(Number(event.target.value))}>
        {SPEEDS.map((option) => (
          <option key={option} value={option}>
            {option}×
          </option>
        ))}
      </select>
      <input
        type="range"
        aria-label="Step"
        aria-valuetext={`${index + 1} of ${last + 1}`}
        max={last}
        value={index}
        onChange={(event) => seek(event.target.valueAsNumber)}
      />
      <span className="muted small nowrap">
        {index + 1} of {last + 1}
      </span>
    </div>
  );
}

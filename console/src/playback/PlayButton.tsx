import { Pause, Play } from "lucide-react";
import { IconButton } from "./IconButton";
import type { Player } from "./usePlayer";

export function PlayButton({ player: { playing, toggle } }: { player: Player }) {
  return (
    <IconButton
      variant="primary"
      label={playing ? "Pause playback" : "Play"}
      icon={playing ? Pause : Play}
      onClick={toggle}
    />
  );
}

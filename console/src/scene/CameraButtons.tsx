import { ChevronDown, ChevronUp, Focus, RotateCcw, RotateCw, ZoomIn, ZoomOut } from "lucide-react";
import { IconButton } from "../playback/IconButton";
import type { CameraRig } from "./CameraRig";

const STEP_RADIANS = Math.PI / 12;
const ZOOM_FACTOR = 1.2;

export function CameraButtons({ rig }: { rig: CameraRig }) {
  return (
    <div role="group" aria-label="Camera">
      <IconButton label="Rotate left" icon={RotateCcw} onClick={() => rig.move({ turn: -STEP_RADIANS })} />
      <IconButton label="Rotate right" icon={RotateCw} onClick={() => rig.move({ turn: STEP_RADIANS })} />
      <IconButton label="Raise camera" icon={ChevronUp} onClick={() => rig.move({ tilt: -STEP_RADIANS })} />
      <IconButton label="Lower camera" icon={ChevronDown} onClick={() => rig.move({ tilt: STEP_RADIANS })} />
      <IconButton label="Zoom in" icon={ZoomIn} onClick={() => rig.move({ zoom: ZOOM_FACTOR })} />
      <IconButton label="Zoom out" icon={ZoomOut} onClick={() => rig.move({ zoom: 1 / ZOOM_FACTOR })} />
      <IconButton label="Reset camera" icon={Focus} onClick={() => rig.reset()} />
    </div>
  );
}

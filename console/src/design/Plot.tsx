import { lazy, Suspense } from "react";
import type { Schemas } from "../api/client";
import { Badge } from "./Badge";
import { AXIS_UNITS, formatTime } from "./format";
import { Loading } from "./Loading";

const PlotCanvas = lazy(() => import("./PlotCanvas"));

export function Plot({ plot }: { plot: Schemas["PlotBlock"] }) {
  return (
    <figure className="stack tight">
      <figcaption>
        <strong>{plot.title}</strong>
        {!AXIS_UNITS.includes(plot.unit) && !plot.title.includes(plot.unit) && (
          <span className="muted"> ({plot.unit})</span>
        )}
      </figcaption>
      <Suspense fallback={<Loading />}>
        <PlotCanvas plot={plot} />
      </Suspense>
      <div className="row">
        {plot.markers.map(({ at, label, tone }, index) => (
          <Badge key={index} tone={tone}>
            {formatTime(at)} {label}
          </Badge>
        ))}
      </div>
    </figure>
  );
}

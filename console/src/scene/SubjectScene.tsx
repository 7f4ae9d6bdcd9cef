import { lazy, Suspense, useCallback, useState } from "react";
import { Link, useSearchParams } from "wouter";
import { Async } from "../design/Async";
import { Button } from "../design/Button";
import { Loading } from "../design/Loading";
import { Notice } from "../design/Notice";
import { FlatView } from "../playback/FlatView";
import { Playback } from "../playback/Playback";
import { subjectPath, usePlayback, type Subject } from "../playback/subject";
import { SubjectSummary } from "../playback/SubjectSummary";
import { useReducedMotion } from "../playback/useReducedMotion";

const SpatialView = lazy(() => import("./SpatialView"));

export function SubjectScene({ subject, autoplay }: { subject: Subject; autoplay: boolean }) {
  const [params, setParams] = useSearchParams();
  const defaultView = useReducedMotion() ? "2d" : "3d";
  const [unavailable, setUnavailable] = useState(false);
  const handleUnavailable = useCallback(() => setUnavailable(true), []);
  const is3d = !unavailable && (params.get("view") ?? defaultView) === "3d";

  function selectView(view: "2d" | "3d") {
    setUnavailable(false);
    setParams({ view }, { replace: true });
  }

  const actions = (
    <div className="row no-print">
      <Link className="button ghost" href={`${subjectPath("/transparency", subject)}?tab=agents`}>
        Reasoning
      </Link>
      <Button aria-pressed={is3d} onClick={() => selectView("3d")}>
        3D
      </Button>
      <Button aria-pressed={!is3d} onClick={() => selectView("2d")}>
        2D
      </Button>
    </div>
  );
  return (
    <Async query={usePlayback(subject)}>
      {(data) => (
        <>
          <SubjectSummary data={data} />
          {unavailable && (
            <Notice role="status">WebGL 2 is unavailable in this browser. The 2D view shows the same data.</Notice>
          )}
          <Playback data={data} autoplay={autoplay} actions={actions}>
            {(diagram) =>
              is3d ? (
                <Suspense
                  fallback={
                    <div className="spatial-view">
                      <Loading />
                    </div>
                  }
                >
                  <SpatialView diagram={diagram} onUnavailable={handleUnavailable} />
                </Suspense>
              ) : (
                <FlatView diagram={diagram} />
              )
            }
          </Playback>
        </>
      )}
    </Async>
  );
}

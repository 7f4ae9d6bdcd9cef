import { useState } from "react";
import type { Schemas } from "../api/client";
import { useIncidents } from "../api/queries";
import { Async } from "../design/Async";
import { useRecordings } from "../playback/subject";
import { SubjectScene } from "./SubjectScene";

/** The newest Incident, or the first recording if there is none. */
export function NewestScene() {
  // An Incident that was merged into another has no vote of its own.
  return (
    <Async query={useIncidents({ limit: 20 })}>
      {({ items }) => <FollowedScene incident={items.find((item) => !item.rootIncident) ?? items[0]} />}
    </Async>
  );
}

function FollowedScene({ incident }: { incident?: Schemas["IncidentSummary"] }) {
  // A vote is too fast to watch, so an Incident that opens during the visit plays from its start.
  const [initialUid] = useState(incident?.uid);
  const recordings = useRecordings();
  if (incident) return <SubjectScene key={incident.uid} subject={incident} autoplay={incident.uid !== initialUid} />;
  return (
    <Async query={recordings}>
      {({ items: [first] }) => first && <SubjectScene subject={{ recording: first.name }} autoplay />}
    </Async>
  );
}

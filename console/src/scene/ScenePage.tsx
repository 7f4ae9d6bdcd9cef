import { PageHeader } from "../design/PageHeader";
import { ConnectionBadge } from "../live/ConnectionBadge";
import { useStream } from "../live/useStream";
import { IncidentPicker } from "../playback/IncidentPicker";
import { RecordingPicker } from "../playback/RecordingPicker";
import { useRouteSubject } from "../playback/subject";
import { NewestScene } from "./NewestScene";
import { SubjectScene } from "./SubjectScene";
import "./scene.css";

export default function ScenePage() {
  const subject = useRouteSubject();
  const connection = useStream();
  return (
    <>
      <PageHeader
        title="3D view"
        subtitle={`Agents, votes and affected workloads.${subject ? "" : " Follows the newest Incident."}`}
      >
        <ConnectionBadge connection={connection} />
      </PageHeader>
      {subject ? <SubjectScene subject={subject} autoplay={"recording" in subject} /> : <NewestScene />}
      <RecordingPicker page="/scene" />
      <IncidentPicker page="/scene" />
    </>
  );
}

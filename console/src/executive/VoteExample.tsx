import { Link } from "wouter";
import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { AgentRing } from "../playback/AgentRing";
import { buildDiagram } from "../playback/diagram";
import { PlayButton } from "../playback/PlayButton";
import { subjectPath, usePlayback, useRecordings, type SubjectData } from "../playback/subject";
import { usePlayer } from "../playback/usePlayer";

/** The vote of the first recording, played once. A recording needs no access to Incidents. */
export function VoteExample() {
  return (
    <div className="no-print">
      <Card title="How a fix is approved">
        <Async query={useRecordings()}>
          {({ items: [first] }) => first && <RecordedVote recording={first.name} />}
        </Async>
      </Card>
    </div>
  );
}

function RecordedVote({ recording }: { recording: string }) {
  return (
    <Async query={usePlayback({ recording })}>
      {(data) => <AnimatedVote data={data} href={subjectPath("/transparency", { recording })} />}
    </Async>
  );
}

function AnimatedVote({ data, href }: { data: SubjectData; href: string }) {
  const { frames } = data.playback;
  const vote = frames.slice(
    frames.findLastIndex(({ reason }) => reason === "RoundOpened"),
    frames.findLastIndex(({ reason }) => reason === "QuorumReached") + 1,
  );
  const player = usePlayer(vote.length, { autoplay: true, initialSpeed: 2 });
  const frame = vote[player.index];
  return (
    <>
      {frame && <AgentRing diagram={buildDiagram(data, frame)} />}
      <div className="vote-caption">
        <PlayButton player={player} />
        <p className="muted small">
          A change needs a quorum of signed votes. From the recording <Link href={href}>{data.info?.title}</Link>.
        </p>
      </div>
    </>
  );
}

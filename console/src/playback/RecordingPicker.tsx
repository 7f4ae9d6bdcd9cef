import { CirclePlay } from "lucide-react";
import { Link } from "wouter";
import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { subjectPath, useRecordings, type SubjectPage } from "./subject";
import "./playback.css";

export function RecordingPicker({ page }: { page: SubjectPage }) {
  return (
    <Card title="Recordings">
      <Async query={useRecordings()}>
        {({ items }) => (
          <ul className="grid recordings">
            {items.map(({ name, title, description, source }) => (
              <li key={name} className="stack tight">
                <Link href={subjectPath(page, { recording: name })}>
                  <CirclePlay />
                  {title}
                </Link>
                <p>{description}</p>
                <p className="muted small">{source}</p>
              </li>
            ))}
          </ul>
        )}
      </Async>
    </Card>
  );
}

import { Notice } from "../design/Notice";
import type { Connection } from "./stream";

const PROBLEMS: Partial<Record<Connection["state"], string>> = {
  stale: "The console server lost its connection to the Kubernetes API server.",
  disconnected: "The connection to the console server was lost.",
};

export function ConnectionNotice({ connection }: { connection: Connection }) {
  const problem = PROBLEMS[connection.state];
  return (
    problem && (
      <Notice tone="warn" role="alert">
        <strong>This page may be out of date.</strong> {problem} Reconnecting automatically.
      </Notice>
    )
  );
}

import { useQuery } from "@tanstack/react-query";
import { useParams } from "wouter";
import { api, unwrap, type IncidentRef, type Schemas } from "../api/client";
import { INCIDENT_ROUTE } from "../api/queries";

/** The thing to play back: an Incident in the cluster, or a recording shipped with the console. */
export type Subject = IncidentRef | { recording: string };

export type SubjectPage = "/transparency" | "/scene";

export interface SubjectData extends Pick<Schemas["Recording"], "incident" | "playback"> {
  /** Set only for a recording. */
  info?: Schemas["RecordingInfo"];
}

const POLL_INTERVAL_MS = 5000;

export function subjectPath(page: SubjectPage, subject: Subject): string {
  const segments = "recording" in subject ? [subject.recording] : [subject.namespace, subject.name];
  return [page, ...segments.map(encodeURIComponent)].join("/");
}

export function useRouteSubject(): Subject | undefined {
  const { namespace, name, recording } = useParams();
  if (recording) return { recording };
  return namespace && name ? { namespace, name } : undefined;
}

export function useRecordings() {
  return useQuery({
    queryKey: ["recordings"],
    queryFn: () => unwrap(api.GET("/api/v1/recordings")),
    staleTime: Infinity,
  });
}

async function fetchPlayback(path: IncidentRef): Promise<SubjectData> {
  // In sequence: polling ends with a finished Incident, so the frames must not be older than it.
  const incident = await unwrap(api.GET(INCIDENT_ROUTE, { params: { path } }));
  return { incident, playback: await unwrap(api.GET(`${INCIDENT_ROUTE}/playback`, { params: { path } })) };
}

async function fetchAudit(path: IncidentRef) {
  const data = await fetchPlayback(path);
  const [reasoning, votes] = await Promise.all([
    unwrap(api.GET(`${INCIDENT_ROUTE}/reasoning`, { params: { path } })),
    unwrap(api.GET(`${INCIDENT_ROUTE}/votes`, { params: { path } })),
  ]);
  return { ...data, reasoning, votes };
}

export type AuditData = Awaited<ReturnType<typeof fetchAudit>>;

function useSubjectQuery<T extends SubjectData>(
  subject: Subject,
  part: string,
  fetchIncident: (path: IncidentRef) => Promise<T>,
) {
  return useQuery<T | Schemas["Recording"]>(
    "recording" in subject
      ? {
          queryKey: ["recordings", subject.recording],
          queryFn: () =>
            unwrap(api.GET("/api/v1/recordings/{name}", { params: { path: { name: subject.recording } } })),
          staleTime: Infinity,
        }
      : {
          queryKey: ["incident", subject.namespace, subject.name, part],
          queryFn: () => fetchIncident(subject),
          refetchInterval: ({ state }) => (state.data?.incident.summary.isOpen ? POLL_INTERVAL_MS : false),
        },
  );
}

/** Load the Incident and its frames. */
export function usePlayback(subject: Subject) {
  return useSubjectQuery(subject, "frames", fetchPlayback);
}

/** Load the Incident, its frames, its reasoning and its signed votes. */
export function useAudit(subject: Subject) {
  return useSubjectQuery(subject, "audit", fetchAudit);
}

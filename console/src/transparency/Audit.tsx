import { ArrowLeft, Orbit } from "lucide-react";
import type { ReactNode } from "react";
import { Link, useSearchParams } from "wouter";
import { Async } from "../design/Async";
import { PageHeader } from "../design/PageHeader";
import { FlatView } from "../playback/FlatView";
import { Playback } from "../playback/Playback";
import { subjectPath, useAudit, type AuditData, type Subject } from "../playback/subject";
import { SubjectSummary } from "../playback/SubjectSummary";
import { AgentCard } from "./AgentCard";
import { BrowserChecks } from "./BrowserChecks";
import { DecisionTree } from "./DecisionTree";
import { Guards } from "./Guards";
import { Hypotheses } from "./Hypotheses";
import { ModelCalls } from "./ModelCalls";
import { ServerChecks } from "./ServerChecks";
import { Sources } from "./Sources";

interface Tab {
  id: string;
  label: string;
  render: (data: AuditData) => ReactNode;
}

const TABS: [Tab, ...Tab[]] = [
  {
    id: "playback",
    label: "Playback",
    render: (data) => (
      <Playback data={data} autoplay={Boolean(data.info)}>
        {(diagram) => <FlatView diagram={diagram} />}
      </Playback>
    ),
  },
  {
    id: "agents",
    label: "Agents",
    render: ({ reasoning, playback }) => (
      <div className="grid">
        {reasoning.agents.map((agent) => (
          <AgentCard key={agent.agent} agent={agent} frames={playback.frames} />
        ))}
      </div>
    ),
  },
  {
    id: "decision",
    label: "Decision",
    render: ({ reasoning, incident }) => (
      <div className="split">
        <DecisionTree nodes={reasoning.tree} />
        <div className="stack">
          <Hypotheses incident={incident} />
          <Guards guards={incident.guards} tree={reasoning.tree} />
        </div>
      </div>
    ),
  },
  {
    id: "certificate",
    label: "Certificate",
    render: ({ votes, incident, info }) => (
      <div className="grid audit-checks">
        <BrowserChecks audit={votes} incidentUid={incident.summary.uid} />
        <ServerChecks audit={votes} recorded={Boolean(info)} />
      </div>
    ),
  },
  {
    id: "sources",
    label: "Sources",
    render: ({ reasoning }) => (
      <>
        <ModelCalls reasoning={reasoning} />
        <Sources sentences={reasoning.sources} />
      </>
    ),
  },
];

/** Everything on record about how one Incident was decided. */
export function Audit({ subject }: { subject: Subject }) {
  const query = useAudit(subject);
  const [params] = useSearchParams();
  const current = TABS.find(({ id }) => id === params.get("tab")) ?? TABS[0];
  const info = query.data?.info;
  return (
    <>
      <PageHeader
        title={"recording" in subject ? (info?.title ?? "Recording") : `${subject.namespace}/${subject.name}`}
        subtitle={info?.description ?? query.data?.incident.summary.alert}
      >
        <Link className="button" href="/transparency">
          <ArrowLeft />
          All Incidents
        </Link>
        <Link className="button" href={subjectPath("/scene", subject)}>
          <Orbit />
          View in 3D
        </Link>
      </PageHeader>
      <Async query={query}>
        {(data) => (
          <>
            <SubjectSummary data={data} />
            <nav className="audit-tabs no-print" aria-label="Sections">
              {TABS.map((tab) => (
                <Link
                  key={tab.id}
                  href={`${subjectPath("/transparency", subject)}?tab=${tab.id}`}
                  aria-current={tab === current ? "page" : undefined}
                >
                  {tab.label}
                </Link>
              ))}
            </nav>
            {current.render(data)}
          </>
        )}
      </Async>
    </>
  );
}

import { ArrowLeft } from "lucide-react";
import { Link, useParams } from "wouter";
import { useIncident } from "../api/queries";
import { AskCard } from "../ask/AskCard";
import { Async } from "../design/Async";
import { PageHeader } from "../design/PageHeader";
import { ConnectionBadge } from "../live/ConnectionBadge";
import { ConnectionNotice } from "../live/ConnectionNotice";
import { useStream } from "../live/useStream";
import { FeedbackCard } from "../scorecard/FeedbackCard";
import { AlertsCard } from "./AlertsCard";
import { CauseCard } from "./CauseCard";
import { ChangesCard } from "./ChangesCard";
import { DetailsCard } from "./DetailsCard";
import { EvidenceCard } from "./EvidenceCard";
import { ExecutionCard } from "./ExecutionCard";
import { ForecastCard } from "./ForecastCard";
import { GitCard } from "./GitCard";
import { ImpactCard } from "./ImpactCard";
import { InsightsCard } from "./InsightsCard";
import { LinksCard } from "./LinksCard";
import { NotesCard } from "./NotesCard";
import { PlanCard } from "./PlanCard";
import { SimilarCard } from "./SimilarCard";
import { TimelineCard } from "./TimelineCard";
import { Verdict } from "./Verdict";
import { VerificationCard } from "./VerificationCard";
import { VotesCard } from "./VotesCard";
import "./incident.css";

export default function IncidentPage() {
  const { namespace, name } = useParams<{ namespace: string; name: string }>();
  const query = useIncident({ namespace, name });
  const connection = useStream();
  return (
    <>
      <Link className="back-link row small no-print" href="/ops">
        <ArrowLeft />
        All Incidents
      </Link>
      <PageHeader title={query.data?.summary.target || name} subtitle={`${namespace}/${name}`}>
        <ConnectionBadge connection={connection} />
        {query.isSuccess && (
          <>
            <Link className="button" href={`/transparency/${namespace}/${name}`}>
              Reasoning
            </Link>
            <Link className="button" href={`/scene/${namespace}/${name}`}>
              View in 3D
            </Link>
          </>
        )}
      </PageHeader>
      <ConnectionNotice connection={connection} />
      <Async query={query}>
        {(incident) => (
          <>
            <Verdict incident={incident} />
            <div className="split">
              <div className="stack">
                <NotesCard incident={incident} />
                {incident.plan?.fixProposal && <PlanCard incident={incident} />}
                <ForecastCard incident={incident} />
                {(incident.hypotheses.length > 0 || !incident.plan?.fixProposal) && <CauseCard incident={incident} />}
                {incident.git && <GitCard facts={incident.git} />}
                {!incident.plan?.fixProposal && <PlanCard incident={incident} />}
                <EvidenceCard incident={incident.summary} />
                {incident.verification && (
                  <VerificationCard
                    verification={incident.verification}
                    recovered={incident.recovered}
                    isRunning={incident.summary.phase === "Verifying"}
                  />
                )}
                <AskCard key={`${namespace}/${name}`} incident={{ namespace, name }} />
                {incident.insights && <InsightsCard insights={incident.insights} />}
              </div>
              <div className="stack">
                <ImpactCard incident={incident} />
                <DetailsCard incident={incident} />
                <LinksCard links={incident.links} />
                {incident.votes && <VotesCard votes={incident.votes} />}
                <ExecutionCard incident={incident} />
                <FeedbackCard incident={incident.summary} />
                <SimilarCard incident={incident.summary} />
                <AlertsCard alerts={incident.alerts} />
              </div>
            </div>
            <div className="grid">
              <ChangesCard incident={incident.summary} />
              <TimelineCard incident={incident} />
            </div>
          </>
        )}
      </Async>
    </>
  );
}

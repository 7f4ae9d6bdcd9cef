import { PageHeader } from "../design/PageHeader";
import { ConnectionBadge } from "../live/ConnectionBadge";
import { ConnectionNotice } from "../live/ConnectionNotice";
import { useStream } from "../live/useStream";
import { AgentNotice } from "./AgentNotice";
import { AgentsCard } from "./AgentsCard";
import { Attention } from "./Attention";
import { DeliveryCard } from "./DeliveryCard";
import { IncidentsCard } from "./IncidentsCard";
import { LearningCard } from "./LearningCard";
import { ModelsCard } from "./ModelsCard";
import { MonthStats } from "./MonthStats";
import { OperatorCard } from "./OperatorCard";
import { PauseNotice } from "./PauseNotice";
import { PoliciesCard } from "./PoliciesCard";
import { TriggerButton } from "./TriggerButton";
import "./ops.css";

export default function OpsPage() {
  const connection = useStream();
  return (
    <>
      <PageHeader title="Operations">
        <ConnectionBadge connection={connection} />
        <TriggerButton />
      </PageHeader>
      <ConnectionNotice connection={connection} />
      <PauseNotice />
      <AgentNotice />
      <Attention />
      <MonthStats />
      <IncidentsCard />
      <AgentsCard />
      <div className="grid">
        <OperatorCard />
        <DeliveryCard />
        <ModelsCard />
      </div>
      <div className="grid">
        <PoliciesCard />
        <LearningCard />
      </div>
    </>
  );
}

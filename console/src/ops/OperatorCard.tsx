import { Async } from "../design/Async";
import { Card } from "../design/Card";
import { formatBytes, formatNumber, NO_VALUE } from "../design/format";
import { Gaps } from "../design/Gaps";
import { StatusItem } from "../design/StatusItem";
import { Table } from "../design/Table";
import { useStatus } from "./queries";

export function OperatorCard() {
  return (
    <Card title="Operator">
      <Async query={useStatus()}>
        {({ breaker, queues, processes, gaps }) => {
          const isTripped = breaker?.tripped || breaker?.trippedNamespaces.length;
          const backlog = queues.filter(({ depth }) => depth > 0);
          return (
            <>
              {breaker && (
                <ul className="divided">
                  <StatusItem
                    name="Circuit breaker"
                    status={isTripped ? "Tripped" : "Not tripped"}
                    tone={isTripped ? "bad" : "good"}
                  >
                    {breaker.reason}
                  </StatusItem>
                </ul>
              )}
              {queues.length > 0 && backlog.length === 0 && <p className="muted">All work queues are empty.</p>}
              {backlog.length > 0 && (
                <Table
                  numeric
                  label="Queues"
                  columns={["Queue", "Depth"]}
                  rows={backlog.map(({ name, depth }) => [name, formatNumber(depth)])}
                />
              )}
              {processes.length > 0 && (
                <Table
                  numeric
                  label="Processes"
                  columns={["Process", "CPU", "Memory"]}
                  rows={processes.map(({ name, cpuCores, memoryBytes }) => [
                    name,
                    cpuCores === null ? NO_VALUE : `${Math.round(cpuCores * 1000)}m`,
                    memoryBytes === null ? NO_VALUE : formatBytes(memoryBytes),
                  ])}
                />
              )}
              <Gaps gaps={gaps} />
            </>
          );
        }}
      </Async>
    </Card>
  );
}

import { useQuery } from "@tanstack/react-query";
import { History } from "lucide-react";
import { useSearchParams } from "wouter";
import { api, unwrap } from "../api/client";
import { REFRESH_INTERVAL_MS } from "../api/queries";
import { Async } from "../design/Async";
import { Button } from "../design/Button";
import { Card } from "../design/Card";
import { Empty } from "../design/Empty";
import { Gaps } from "../design/Gaps";
import { PageHeader } from "../design/PageHeader";
import { useHealth } from "../ops/queries";
import { ChangeList } from "./ChangeList";

export default function ChangesPage() {
  const [params, setParams] = useSearchParams();
  const known = Object.keys(useHealth().data?.counts.namespaces ?? {}).sort();
  const namespace = params.get("namespace") ?? known[0] ?? "";
  const hours = Number(params.get("hours")) || 2;
  const query = useQuery({
    queryKey: ["changes", namespace, hours],
    queryFn: () =>
      unwrap(api.GET("/api/v1/namespaces/{namespace}/changes", { params: { path: { namespace }, query: { hours } } })),
    enabled: namespace !== "",
    refetchInterval: REFRESH_INTERVAL_MS,
  });
  const select = (key: string, value: string) => setParams({ ...Object.fromEntries(params), [key]: value });
  return (
    <>
      <PageHeader title="Changes" subtitle="What changed in a namespace, and in the shared objects that it depends on.">
        <form className="row" action={(form) => select("namespace", (form.get("namespace") as string).trim())}>
          <input
            name="namespace"
            aria-label="Namespace"
            placeholder="Go to namespace"
            list="namespaces"
            size={16}
            required
          />
          <datalist id="namespaces">
            {known.map((name) => (
              <option key={name} value={name} />
            ))}
          </datalist>
          <Button type="submit">Show</Button>
        </form>
        <select aria-label="Period" value={hours} onChange={({ target }) => select("hours", target.value)}>
          {[...new Set([2, 6, 24, hours])].map((period) => (
            <option key={period} value={period}>
              Last {period} h
            </option>
          ))}
        </select>
      </PageHeader>
      {namespace ? (
        <Card
          title={`Namespace ${namespace}`}
          actions={<span className="muted small">Each command shows the diff and asks before it reverts.</span>}
        >
          <Async query={query}>
            {({ items, gaps }) => (
              <>
                {items.length > 0 ? (
                  <ChangeList items={items} />
                ) : (
                  <Empty icon={History} title="No changes recorded in this period" />
                )}
                <Gaps gaps={gaps} />
              </>
            )}
          </Async>
        </Card>
      ) : (
        <Empty icon={History} title="Enter a namespace" />
      )}
    </>
  );
}

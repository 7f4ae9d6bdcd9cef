import { Button } from "../design/Button";
import { capitalize, formatNumber, humanize } from "../design/format";
import { useHealth } from "./queries";
import { SearchBox } from "./SearchBox";
import { useFilters } from "./useFilters";

const FACETS = [
  ["namespace", "namespaces"],
  ["severity", "severities"],
  ["phase", "phases"],
] as const;

export function FilterBar() {
  const { filters, isFiltered, setFilter, clearFilters } = useFilters();
  const counts = useHealth().data?.counts;
  return (
    <div className="filters row" role="search">
      <SearchBox value={filters.q ?? ""} onChange={(text) => setFilter("q", text)} />
      {FACETS.map(([name, plural]) => {
        const selected = filters[name] ?? "";
        const options: Record<string, number> = { ...(selected && { [selected]: 0 }), ...counts?.[plural] };
        return (
          <select
            key={name}
            aria-label={capitalize(name)}
            value={selected}
            onChange={(event) => setFilter(name, event.target.value)}
          >
            <option value="">All {plural}</option>
            {Object.entries(options)
              .sort()
              .map(([value, count]) => (
                <option key={value} value={value}>
                  {name === "phase" ? humanize(value) : value} ({formatNumber(count)})
                </option>
              ))}
          </select>
        );
      })}
      {isFiltered && (
        <Button variant="ghost" onClick={clearFilters}>
          Clear filters
        </Button>
      )}
    </div>
  );
}

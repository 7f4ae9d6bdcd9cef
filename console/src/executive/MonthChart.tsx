import { NO_VALUE } from "../design/format";

const monthFormat = new Intl.DateTimeFormat("en", { month: "short", timeZone: "UTC" });

interface Props {
  title: string;
  /** Labels for the highlighted part of each column and for the remainder. */
  legend?: { part: string; rest: string };
  columns: { month: string; value: number | null; part?: number }[];
  format: (value: number) => string;
}

export function MonthChart({ title, legend, columns, format }: Props) {
  const max = Math.max(1, ...columns.map(({ value }) => value ?? 0));
  return (
    <figure className="stack tight">
      <figcaption className="row spread">
        <strong>{title}</strong>
        {legend && (
          <span className="chart-legend">
            <span data-tone="good">{legend.part}</span>
            <span data-tone="info">{legend.rest}</span>
          </span>
        )}
      </figcaption>
      <ol className="month-chart">
        {columns.map(({ month, value, part }) => (
          <li key={month}>
            <time className="muted" dateTime={month} title={month}>
              {monthFormat.format(new Date(month))}
            </time>
            <div style={{ height: `${(75 * (value ?? 0)) / max}%` }}>
              {part !== undefined && <i style={{ height: `${(100 * part) / (value || 1)}%` }} />}
            </div>
            <span>{value === null ? NO_VALUE : format(value)}</span>
            {part !== undefined && (
              <span className="visually-hidden">
                {legend?.part}: {part}
              </span>
            )}
          </li>
        ))}
      </ol>
    </figure>
  );
}

import type { Schemas } from "../api/client";
import { Diff } from "../design/Diff";
import { formatNumber, NO_VALUE } from "../design/format";
import { Meter } from "../design/Meter";
import { Plot } from "../design/Plot";
import { Table } from "../design/Table";

export function ReportBlock({ block, label }: { block: Schemas["SectionView"]["blocks"][number]; label: string }) {
  switch (block.type) {
    case "prose":
      return <p>{block.text}</p>;
    case "list":
      return (
        <ul className="divided">
          {block.items.map(({ text, code }, index) => (
            <li key={index}>
              <p>{text}</p>
              {code && <code>{code}</code>}
            </li>
          ))}
        </ul>
      );
    case "table":
      return (
        <Table
          label={label}
          columns={block.columns}
          rows={block.rows.map((row) => row.map((cell) => cell || NO_VALUE))}
          numeric={block.isNumeric}
        />
      );
    case "bars":
      return <Bars block={block} />;
    case "diff":
      return <Diff lines={block.lines} />;
    case "plot":
      return <Plot plot={block} />;
  }
}

function Bars({ block: { title, bars } }: { block: Schemas["BarsBlock"] }) {
  const total = bars.reduce((sum, bar) => sum + bar.value, 0);
  return (
    <figure className="stack tight">
      <figcaption className="muted small">{title}</figcaption>
      <ul className="report-bars">
        {bars.map(({ label, value }) => (
          <li key={label}>
            {label}
            <Meter label={label} value={value} max={total} />
            <strong>{formatNumber(value)}</strong>
          </li>
        ))}
      </ul>
    </figure>
  );
}

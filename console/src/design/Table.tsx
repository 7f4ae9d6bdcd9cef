import type { ReactNode } from "react";

interface Props {
  label: string;
  columns: string[];
  rows: ReactNode[][];
  numeric?: boolean;
}

export function Table({ label, columns, rows, numeric }: Props) {
  return (
    <div className="table-scroll" role="group" aria-label={label} tabIndex={0}>
      <table className={numeric ? "table numeric" : "table"}>
        <thead>
          <tr>
            {columns.map((column, index) =>
              column ? (
                <th key={index} scope="col">
                  {column}
                </th>
              ) : (
                <td key={index} />
              ),
            )}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells, row) => (
            <tr key={row}>
              {cells.map((cell, column) => (
                <td key={column}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

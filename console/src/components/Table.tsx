import type { ComponentChildren } from "preact";
import type { Resource } from "../lib/hooks";
import { Loaded } from "./States";

export interface Column<Row> {
  header: string;
  cell: (row: Row) => ComponentChildren;
  /** `number` aligns right. `actions` also hides the header. */
  kind?: "number" | "actions";
}

export interface TableProps<Row> {
  /** The accessible name. */
  label: string;
  columns: Column<Row>[];
  rows: readonly Row[];
  rowKey: (row: Row) => string | number;
  dense?: boolean;
  /** At phone width, this line replaces all columns except the first and the actions. */
  summary?: (row: Row) => string;
}

/** At phone width, each row becomes a list of labelled values, unless it has a summary. */
export function Table<Row>({ label, columns, rows, rowKey, dense, summary }: TableProps<Row>) {
  return (
    <table class={`table${dense ? " dense" : ""}${summary ? " summarized" : ""}`} aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ header, kind }) => (
            <th key={header} scope="col" class={kind}>
              {kind === "actions" ? <span class="visually-hidden">{header}</span> : header}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={rowKey(row)}>
            {columns.map(({ header, kind, cell }, index) => (
              <td key={header} class={kind} data-label={header} data-summary={index === 0 ? summary?.(row) : undefined}>
                <div>{cell(row)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

interface LoadedTableProps<Row> extends Omit<TableProps<Row>, "rows"> {
  resource: Pick<Resource<readonly Row[]>, "data" | "error" | "reload">;
  /** Shown instead of a table without rows. A string becomes a one-line note. */
  empty: ComponentChildren;
}

/** A table with its loading, error and empty states. */
export function LoadedTable<Row>({ resource, empty, ...table }: LoadedTableProps<Row>) {
  const noRows = typeof empty === "string" ? <p class="table-note">{empty}</p> : empty;
  return <Loaded resource={resource}>{(rows) => (rows.length > 0 ? <Table {...table} rows={rows} /> : noRows)}</Loaded>;
}

/** A table that renders only the rows in view, so that its cost does not depend on their number. All rows have one height. */
import { compareValues } from '@fleetmq/client/web';
import type { ComponentChildren } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { setParams, useParam } from '../state/route.ts';

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** In rem. Columns without one share the remaining width. */
  readonly width?: number;
  /** Numbers are aligned right, and sort in descending order first. The title of `actions` is not displayed. */
  readonly kind?: 'number' | 'mono' | 'actions' | undefined;
  /** Hides the column on a phone. */
  readonly isMinor?: boolean;
  readonly isHidden?: boolean;
  /** Makes the column sortable. The order is the URL parameter `sort`, so a screen can have one sortable table. */
  readonly sortBy?: ((row: Row) => unknown) | undefined;
}

interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row, index: number) => string | number;
  /** Shown instead of a table without rows. */
  readonly empty?: ComponentChildren;
}

/** Equals `--row-height` in tokens.css. */
const rowHeightPx = 40;
const overscanRows = 8;
/** The least width of a column that has none of its own. */
const flexibleWidthRem = { wide: 8, phone: 5 };

export function Table<Row>({ label, columns, rows, keyOf, empty }: TableProps<Row>) {
  const [topRow, setTopRow] = useState(0);
  const sort = useParam('sort');
  const count = Math.ceil(innerHeight / rowHeightPx) + 2 * overscanRows;
  const first = Math.max(0, Math.min(topRow - overscanRows, rows.length - count));
  const ordered = useMemo(() => sorted(rows, columns, sort), [rows, columns, sort]);
  const inView = ordered.slice(first, first + count);
  useEffect(() => {
    if (rows.length === 0) setTopRow(0);
  }, [rows.length]);
  if (rows.length === 0) return <>{empty}</>;

  const widthOf = (shown: readonly Column<Row>[], flexibleRem: number): string =>
    `${shown.reduce((total, { width = flexibleRem, isHidden }) => total + (isHidden ? 0 : width), 0)}rem`;
  const style = {
    '--width': widthOf(columns, flexibleWidthRem.wide),
    '--phone-width': widthOf(
      columns.filter(({ isMinor }) => !isMinor),
      flexibleWidthRem.phone,
    ),
    '--above': `${first * rowHeightPx}px`,
    '--below': `${(rows.length - first - inView.length) * rowHeightPx}px`,
  };
  return (
    <section
      class="table"
      aria-label={label}
      // biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls must be reachable by keyboard.
      tabIndex={0}
      onScroll={(event) => setTopRow(Math.floor(event.currentTarget.scrollTop / rowHeightPx))}
    >
      <table style={style} aria-rowcount={rows.length + 1}>
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((column) => (
              <Heading key={column.title} column={column} sort={sort} />
            ))}
          </tr>
        </thead>
        <tbody>
          {inView.map((row, index) => (
            <tr key={keyOf(row, first + index)} aria-rowindex={first + index + 2}>
              {columns.map((column) => (
                <td key={column.title} class={classOf(column)} hidden={column.isHidden}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Heading<Row>({ column, sort }: { column: Column<Row>; sort: string }) {
  const { title, width, kind, sortBy } = column;
  const order = sort === title ? 'ascending' : sort === `-${title}` ? 'descending' : undefined;
  const isNextDescending = order === undefined ? kind === 'number' : order === 'ascending';
  return (
    <th
      scope="col"
      class={classOf(column)}
      hidden={column.isHidden}
      style={{ width: width && `${width}rem` }}
      aria-sort={sortBy && order}
    >
      {sortBy === undefined ? (
        <span>{title}</span>
      ) : (
        <button
          type="button"
          onClick={() => setParams({ sort: isNextDescending ? `-${title}` : title }, { replace: true })}
        >
          {title}
        </button>
      )}
    </th>
  );
}

function classOf<Row>({ kind, isMinor }: Column<Row>): string {
  return `${kind ?? ''} ${isMinor ? 'minor' : ''}`;
}

/** Returns the rows in the order that the URL parameter `sort` names. */
function sorted<Row>(rows: readonly Row[], columns: readonly Column<Row>[], sort: string): readonly Row[] {
  const column = columns.find(({ title }) => sort === title || sort === `-${title}`);
  const sortBy = column?.sortBy;
  if (sortBy === undefined) return rows;
  const sign = sort === column?.title ? 1 : -1;
  return rows
    .map((row) => ({ row, key: sortBy(row) ?? null }))
    .sort((a, b) => sign * compareValues(a.key, b.key))
    .map(({ row }) => row);
}

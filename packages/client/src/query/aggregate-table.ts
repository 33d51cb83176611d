/**
 * The current rows of an aggregate query. A gateway stores no query state, so after a reconnect it computes the
 * aggregate again from the start. Rows are therefore staged, and published only once they cover the whole history. The
 * table never shows a half-computed value, and only the rows that differ count as changes.
 */
import { compareValues } from './compare-values.ts';
import type { QueryColumn, QueryRow } from './row.ts';

export class AggregateTable {
  /** Open rows only, so the gateway's limit on groups applies here too. */
  #published = new Map<string, QueryRow>();
  #staged = new Map<string, QueryRow>();
  /** Whether the next publication replaces the table instead of updating it. */
  #isRecomputing = true;
  /** The newest window that has closed, and those of its rows that were delivered. */
  #closed = { windowMs: Number.NEGATIVE_INFINITY, ids: new Set<string>() };
  /** Whether rows have changed or left. Its reader resets it. */
  hasChanged = true;

  /** Prepares for a stream that starts from the beginning. */
  restart(): void {
    this.#staged.clear();
    this.#isRecomputing = true;
  }

  /** Takes a row from the gateway, and returns true if it must be delivered now, because it is final. */
  stage(row: QueryRow): boolean {
    if (this.#isRecomputing && this.#wasClosed(row)) return false;
    if (!row.isClosed) {
      this.#staged.set(row.id, row);
      return false;
    }
    this.#staged.delete(row.id);
    if (this.#published.delete(row.id)) this.hasChanged = true;
    const windowMs = windowOf(row);
    if (windowMs > this.#closed.windowMs) this.#closed = { windowMs, ids: new Set() };
    this.#closed.ids.add(row.id);
    return true;
  }

  /** Makes the staged rows current, and returns those that have changed. */
  publish(): QueryRow[] {
    const before = this.#published;
    const changed = [...this.#staged.values()].filter(
      ({ id, cells }) => before.get(id)?.cells.every((cell, index) => cell === cells[index]) !== true,
    );
    if (this.#isRecomputing) this.#published = this.#staged;
    else for (const row of changed) before.set(row.id, row);
    if (changed.length > 0 || this.#published.size !== before.size) this.hasChanged = true;
    this.#staged = new Map();
    this.#isRecomputing = false;
    return changed;
  }

  /** The published rows, sorted by window and group. */
  sorted(columns: readonly QueryColumn[]): QueryRow[] {
    const keys = columns.filter(({ isKey }) => isKey);
    return [...this.#published.values()].sort((a, b) =>
      keys.reduce((order, { name }) => order || compareValues(a.values[name], b.values[name]), 0),
    );
  }

  #wasClosed(row: QueryRow): boolean {
    const { windowMs, ids } = this.#closed;
    return ids.size > 0 && (ids.has(row.id) || windowOf(row) < windowMs);
  }
}

/** Only queries with a window have closed rows. */
function windowOf({ values }: QueryRow): number {
  return Date.parse(values['window'] as string);
}

/** Formats quantities and lists for people. */

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

/** `0 B`, `1.5 KiB`, `20 GiB`. */
export function formatBytes(bytes: number | bigint): string {
  let value = Number(bytes);
  let unit = 0;
  while (value >= 1024 && unit < byteUnits.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)} ${byteUnits[unit]}`;
}

/** `1 record`, `2 records`. */
export function countOf(count: number | bigint, noun: string): string {
  return `${count} ${noun}${Number(count) === 1 ? '' : 's'}`;
}

const itemsShown = 10;

/** `a, b, c`, shortened to the first ten items. */
export function listOf(items: readonly string[]): string {
  const more = items.length > itemsShown ? ` and ${items.length - itemsShown} more` : '';
  return items.slice(0, itemsShown).join(', ') + more;
}

/** `offset 5`, `latest`, or a time in UTC. */
export function formatPosition(position: string | number | Date): string {
  if (position instanceof Date) return position.toISOString();
  return typeof position === 'number' ? `offset ${position}` : position;
}

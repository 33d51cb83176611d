/** Formats quantities and lists for people. */

export { countOf, formatBytes } from '@fleetmq/client/formats';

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

/** Formats the `hostile` suite as a table, with one row for all quiet intervals and one per kind. */
import { isDisturbed } from '../machine.ts';
import { formatCount, formatNumber, formatSpread, type Table } from '../page.ts';
import { median } from '../statistics.ts';
import type { Span } from './fleet.ts';

/** Each round adds one quiet interval and one under abuse. */
export interface KindSpans {
  readonly kind: string;
  readonly quiet: Span[];
  readonly beset: Span[];
}

export function besetTable(kinds: readonly KindSpans[]): Table {
  const calm = kinds.flatMap(({ quiet }) => quiet);
  const calmMs = median(calm.map(({ p99 }) => p99));
  const rows = [{ kind: 'in quiet', beset: calm }, ...kinds].map(({ kind, beset: spans }) => {
    const of = (pick: (span: Span) => number): number => median(spans.map(pick));
    const p99 = formatSpread(spans.map((span) => span.p99));
    return [
      kind,
      formatCount(spans.reduce((sum, { calls }) => sum + calls, 0)),
      formatNumber(of(({ p50 }) => p50)),
      `${p99}${spans.some(isDisturbed) ? ' *' : ''}`,
      formatNumber(of(({ p99: ms }) => ms) / calmMs),
      formatNumber(Math.max(...spans.map(({ max }) => max))),
      ...[of(({ broker }) => broker.cpu), of(({ gateway }) => gateway.cpu)].map(formatNumber),
      ...[({ broker }: Span) => broker.peakMb, ({ gateway }: Span) => gateway.peakMb].map((pick) =>
        formatCount(Math.max(...spans.map(pick))),
      ),
      formatCount(spans.reduce((sum, { failures }) => sum + failures.length, 0)),
      [...new Set(spans.flatMap(({ report }) => report?.unexpected ?? []))].join('; ') || '-',
    ];
  });
  return {
    title: 'Latency of small writes and reads',
    columns: [
      '',
      'calls',
      'p50 ms',
      'p99 ms',
      'to quiet',
      'max ms',
      'broker processors',
      'gateway processors',
      'broker MB',
      'gateway MB',
      'failed calls',
      'wrong answers to hostile calls',
    ],
    rows,
    note: 'One broker, one gateway; 200 calls/s, a quarter each of writes (ACK_ALL) and reads at either door. The hostile callers are a process of the lowest priority on the same machine. Medians of the rounds; to quiet: p99 divided by that of all quiet spans. Star: others used more than a tenth of the machine.',
  };
}

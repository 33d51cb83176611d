/** A named case: what is measured, on which target, with what work, and what it is compared with. */
import type { Workload } from './workload.ts';

export type Measure =
  /** Writes all records and reads them back. With `cold`, reads them again from disk. */
  | { readonly kind: 'throughput'; readonly cold: boolean }
  /** Measures publish-to-receive latency at a fixed rate. */
  | { readonly kind: 'latency'; readonly perSecond: number }
  /** Makes one call per record, with `callers` concurrent callers. */
  | { readonly kind: 'calls'; readonly callers: number }
  /** Callers share one client, and each awaits one keyed record at a time. Its phase is `calls`. */
  | { readonly kind: 'keyed'; readonly callers: number };

export interface BenchCase {
  /** Unique in its suite; `--only` selects by it. */
  readonly name: string;
  /** Cases of one section share a table. */
  readonly section: string;
  /** Other sections whose tables include this case for comparison. */
  readonly alsoIn?: readonly string[];
  readonly title: string;
  readonly target: string;
  readonly entrance: string;
  readonly workload: Workload;
  readonly measure: Measure;
  /** The case that this one's figures are divided by, run by run. Selecting a case also selects its baseline. */
  readonly baseline?: string;
}

export type PhaseName = 'produce' | 'consume' | 'cold' | 'latency' | 'calls';

/**
 * Selects cases by exact name or substring, together with their baselines. An empty `only` selects all cases. Throws if
 * a name matches nothing.
 */
export function selectCases(cases: readonly BenchCase[], only: readonly string[]): readonly BenchCase[] {
  if (only.length === 0) return cases;
  const names = new Set<string>();
  for (const part of only) {
    const exact = cases.filter(({ name }) => name === part);
    const found = exact.length > 0 ? exact : cases.filter(({ name }) => name.includes(part));
    if (found.length === 0) throw new Error(`no case is named "${part}": ${cases.map(({ name }) => name).join(', ')}`);
    for (const { name } of found) names.add(name);
  }
  const wanted = cases.filter(({ name }) => names.has(name));
  for (const { baseline } of wanted) if (baseline !== undefined) names.add(baseline);
  return cases.filter(({ name }) => names.has(name));
}

/**
 * The anomalies found in a history, by name. All are counted, and a few of each are kept with their evidence. Exempt
 * ones are counted separately and never kept.
 */

export const findingNames = [
  'lost-write',
  'unseen',
  'duplicate',
  'inconsistent-offsets',
  'unwritten-read',
  'G1a',
  'G1c',
  'precommitted-read',
  'torn-transaction',
  'poll-skip',
  'nonmonotonic-poll',
  'int-poll-skip',
  'int-nonmonotonic-poll',
  'nonmonotonic-send',
  'int-nonmonotonic-send',
  'int-send-skip',
  'worst-realtime-lag',
] as const;

export type FindingName = (typeof findingNames)[number];

export interface Finding {
  readonly name: FindingName;
  /** What is wrong, in one line. */
  readonly text: string;
  /** The operations that show it, one line each. */
  readonly operations: readonly string[];
}

export interface FindingCount {
  readonly found: number;
  readonly exempt: number;
}

export class Findings {
  readonly kept: Finding[] = [];
  readonly #counts = new Map<FindingName, { found: number; exempt: number }>();
  readonly #keptMax: number;

  /** Keeps at most `keptMax` findings of each anomaly. */
  constructor(keptMax: number) {
    this.#keptMax = keptMax;
  }

  /** Calls `evidence` only if the finding is kept. */
  add(name: FindingName, isExempt: boolean, evidence: () => Omit<Finding, 'name'>): void {
    const count = this.#counts.getOrInsertComputed(name, () => ({ found: 0, exempt: 0 }));
    if (isExempt) count.exempt++;
    else if (++count.found <= this.#keptMax) this.kept.push({ name, ...evidence() });
  }

  /** Returns the counts of all anomalies, in the order of `findingNames`. */
  counts(): Readonly<Record<FindingName, FindingCount>> {
    const rows = findingNames.map((name) => [name, this.#counts.get(name) ?? { found: 0, exempt: 0 }] as const);
    return Object.fromEntries(rows) as Record<FindingName, FindingCount>;
  }
}

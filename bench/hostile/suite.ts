/**
 * The `hostile` suite measures how abusive clients affect a well-behaved one. Each round runs every kind of abusive
 * client once, after a quiet interval. A warm-up round is discarded, because cold code and untouched memory would
 * penalize the first kind. `--only` selects kinds by words in their names, and keeps the others' results.
 */
import { join } from 'node:path';
import { formatPart, loadReport, saveReport } from '../parts/report.ts';
import { reportOn } from '../parts/suite.ts';
import { say } from '../say.ts';
import type { SuiteOptions } from '../suite.ts';
import { BesetFleet } from './fleet.ts';
import { besetTable, type KindSpans } from './table.ts';

/** In less time, the abusive clients would not reach every limit. */
const hostileSeconds = 5;
const quietSeconds = 2;

export async function measureHostile({ folder, runs, calibrates, only, out }: SuiteOptions): Promise<void> {
  const earlier = ((await loadReport(out, 'hostile'))['kinds']?.figures ?? []) as readonly KindSpans[];
  const part = await reportOn({ runs, scale: 1 }, async () => {
    const measured = await measureKinds(join(folder, 'hostile'), { runs, calibrates, only });
    const figures = measured.map((fresh) =>
      fresh.beset.length > 0 ? fresh : (earlier.find(({ kind }) => kind === fresh.kind) ?? fresh),
    );
    return { figures, tables: [besetTable(figures.filter(({ beset }) => beset.length > 0))] };
  });
  process.stdout.write(`${formatPart('kinds', part)}\n\n`);
  await saveReport(out, 'hostile', { kinds: part });
}

async function measureKinds(
  folder: string,
  { runs, calibrates, only }: Pick<SuiteOptions, 'runs' | 'calibrates' | 'only'>,
): Promise<readonly KindSpans[]> {
  await using fleet = await BesetFleet.start(folder);
  const figures: KindSpans[] = fleet.kinds.map((kind) => ({ kind, quiet: [], beset: [] }));
  const chosen = figures.filter(({ kind }) => only.length === 0 || only.some((word) => kind.includes(word)));
  if (chosen.length === 0) throw new Error(`there is no such kind: ${fleet.kinds.join(', ')}`);
  for (let round = calibrates ? 0 : 1; round <= runs; round++) {
    for (const { kind, quiet, beset } of chosen) {
      const [before, meanwhile] = [await fleet.quiet(quietSeconds), await fleet.beset(kind, hostileSeconds)];
      say(`  ${kind}: p99 ${meanwhile.p99.toFixed(1)} ms, in quiet ${before.p99.toFixed(1)} ms`);
      if (round === 0) continue;
      quiet.push(before);
      beset.push(meanwhile);
    }
  }
  return figures;
}

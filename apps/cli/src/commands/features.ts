/** `fleetmq cluster features` and `upgrade`. */
import { type FeatureLevel, FeatureLevelSchema } from '@fleetmq/gen/controller/admin';
import { type Pair, parsePositive } from '../arguments/parse.ts';
import { confirm, type DestructiveOptions } from '../confirm.ts';
import { type Column, plainOf, printRows } from '../output/print.ts';
import { type CommonOptions, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

const columns: Column<FeatureLevel>[] = [
  { title: 'FEATURE', value: ({ name }) => name },
  { title: 'LEVEL', value: ({ level }) => level, align: 'right' },
  { title: 'SUPPORTED', value: ({ supportedLevel }) => supportedLevel || '?', align: 'right' },
  { title: 'LIMITED BY', value: ({ limitedBy }) => limitedBy.join(', ') },
  { title: 'NEXT LEVEL ADDS', value: ({ next }) => next },
];

export async function listFeatures(terminal: Terminal, options: CommonOptions): Promise<void> {
  const features = await withClient(terminal, options, ({ admin }) => admin.features.list());
  await printRows(terminal, options.output, features, columns, (each) => plainOf(FeatureLevelSchema, each));
}

export async function upgradeCluster(
  terminal: Terminal,
  options: DestructiveOptions & { readonly feature?: readonly Pair[] },
): Promise<void> {
  const { feature = [], dryRun = false } = options;
  const levels = Object.fromEntries(feature.map(([name, level]) => [name, parsePositive(level)]));
  const action = 'permanently enable new formats, after which nodes of older releases cannot join';
  // The controllers validate a dry run and return the levels that would result.
  if (!dryRun) await confirm(terminal, options, { action, plain: levels });
  const features = await withClient(terminal, options, ({ admin }) =>
    admin.features.update({ levels, validateOnly: dryRun }),
  );
  await printRows(terminal, options.output, features, columns, (each) => plainOf(FeatureLevelSchema, each));
  await sayIfDryRun(terminal, options);
}

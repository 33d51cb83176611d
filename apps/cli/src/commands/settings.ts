/** What the `topic` and `cluster` commands share about topic settings: their table, and the options that change them. */
import type { ConfigureTopicOptions } from '@fleetmq/client';
import { type ConfigEntry, ConfigEntrySchema } from '@fleetmq/gen/common/metadata';
import type { Pair } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import { type Column, type OutputFormat, plainOf, printRows } from '../output/print.ts';
import type { CommonOptions } from '../session.ts';
import type { Terminal } from '../terminal.ts';

const sources = ['', 'default', 'cluster', 'topic'];

export const configColumns: Column<ConfigEntry>[] = [
  { title: 'SETTING', value: ({ name }) => name },
  { title: 'VALUE', value: ({ value }) => value },
  { title: 'SOURCE', value: ({ source, note }) => (sources[source] ?? '') + (note && ` (${note})`) },
];

export async function printConfig(
  terminal: Terminal,
  format: OutputFormat,
  entries: readonly ConfigEntry[],
): Promise<void> {
  await printRows(terminal, format, entries, configColumns, (entry) => plainOf(ConfigEntrySchema, entry));
}

export interface AlterOptions extends CommonOptions {
  readonly config?: readonly Pair[];
  readonly remove?: readonly string[];
  readonly dryRun?: boolean;
  readonly yes?: boolean;
}

export function changesIn({ config = [], remove = [] }: AlterOptions): ConfigureTopicOptions {
  if (config.length + remove.length === 0) throw new UsageError('nothing to change: give --config or --remove');
  const both = config.find(([name]) => remove.includes(name));
  if (both !== undefined) throw new UsageError(`${both[0]} is both set and removed`);
  return { config: Object.fromEntries(config), remove };
}

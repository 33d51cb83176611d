/** `fleetmq import kafka`. Only this command loads the Kafka client. */
import { listItems } from '../arguments/parse.ts';
import { type ConfirmOptions, confirm, requireConfirmable } from '../confirm.ts';
import { UsageError } from '../failure.ts';
import { readClientConfig } from '../import/client-config.ts';
import { limitHeapGrowth } from '../import/memory.ts';
import type { RunOptions } from '../import/run.ts';
import { topicMatcher } from '../import/selection.ts';
import { ImportTarget } from '../import/target.ts';
import { say } from '../output/notices.ts';
import { listOf } from '../output/words.ts';
import { sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface ImportOptions extends RunOptions, ConfirmOptions {
  readonly bootstrapServer?: readonly string[];
  readonly commandConfig?: string;
  readonly printAcls?: boolean;
  readonly abandon?: boolean;
}

export async function importKafka(terminal: Terminal, options: ImportOptions): Promise<void> {
  if (options.abandon) return await abandon(terminal, options);
  const config = readClientConfig(options.commandConfig, terminal.env);
  for (const warning of config.warnings ?? []) await say(terminal, options, `warning: ${warning}`);
  const servers = options.bootstrapServer ?? (config.bootstrapServers ? listItems(config.bootstrapServers) : []);
  if (servers.length === 0) throw new UsageError('--bootstrap-server is required');
  if (options.printAcls) {
    const { printAcls } = await import('../import/print-acls.ts');
    return await printAcls(terminal, options, config, servers);
  }
  limitHeapGrowth();
  const { runImport } = await import('../import/run.ts');
  await runImport(terminal, options, config, servers);
}

/** It does not contact Kafka, which may be gone. */
async function abandon(terminal: Terminal, options: ImportOptions): Promise<void> {
  requireConfirmable(terminal, options, 'delete the topics of unfinished imports');
  await withClient(terminal, options, async ({ admin }) => {
    const target = new ImportTarget(admin, terminal.interrupted);
    const isSelected = topicMatcher(options);
    const closed = (await target.closedTopics()).filter(({ name }) => isSelected(name));
    const plain = { abandoned: closed.map(({ name }) => name) };
    if (closed.length === 0) return await sayDone(terminal, options, 'there is no unfinished import to abandon', plain);
    const action = `delete the unfinished copies of ${listOf(plain.abandoned)}`;
    if (!(await confirm(terminal, options, { action, plain }))) return;
    for (const { name, importId } of closed) await target.discard(name, importId);
    await sayDone(terminal, options, `deleted the unfinished copies of ${listOf(plain.abandoned)}`, plain);
  });
}

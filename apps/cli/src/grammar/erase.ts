/** The options and help of `fleetmq erase`. */
import { type Command, Option } from 'commander';
import { parseTime } from '../arguments/time.ts';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, destructive, examples, lazyActions, onlyWith, repeatable } from './options.ts';

const eraseHelp = `
The command erases the records and jobs that match --subject, --key or --key-prefix, and searches once for every
1,000 of those. See [Deleting a user's data](docs/using/erasing.md).

A --subjects-file can have up to 8 MiB, in UTF-8 or in UTF-16 with a byte order mark. Blank lines and surrounding
spaces are ignored.

--status succeeds whether or not the data is gone, so a script checks \`isGone\` in its JSON. It counts from
--erased-at. The default for that time comes from the table \`fleetmq-erasures\`, for which the command needs
CREATE, READ and WRITE.`;

export function addErase(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/erase.ts'));
  const texts = repeatable(collectText);
  destructive(clusterCommand(program, 'erase <topics...>', "erase users' data from these topics and queues"))
    .option('--subject <id>', 'all that this end user wrote (repeatable)', texts)
    .option('--subjects-file <file>', 'the same for every ID in this file, one per line')
    .option('-k, --key <key>', 'all that has this key, whoever wrote it (repeatable)', texts)
    .option('--key-prefix <text>', 'all that has a key with this prefix, whoever wrote it (repeatable)', texts)
    .addOption(
      new Option('--status', 'erase nothing, and show what still holds the data and until when').conflicts('dryRun'),
    )
    .option(
      '--erased-at <time>',
      'for --status: when a program erased the data (default: when this command did)',
      checked(parseErasureTime),
    )
    .hook('preAction', onlyWith('--erased-at', '--status'))
    .description(eraseHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq erase messages todos reports --subject ann --key-prefix ann/ --dry-run',
        'fleetmq erase messages todos reports --subject ann --key-prefix ann/',
        'fleetmq erase messages todos reports --subject ann --key-prefix ann/ --status',
        'fleetmq erase messages --subjects-file deleted-today.txt --yes',
      ),
    )
    .action(action((m) => m.erase));
}

/** An ID may contain commas, so this is not a list. An empty one usually comes from an unset variable. */
function collectText(text: string, before: readonly string[] = []): readonly string[] {
  if (text === '') throw new UsageError('it must not be empty');
  return [...before, text];
}

/** A day alone would mean its first moment, so the status could call data gone that was erased later that day. */
function parseErasureTime(text: string): Date {
  if (/^\d{4}-?\d\d-?\d\d$/.test(text)) throw new UsageError('add the time of day by which the erasure had finished');
  return parseTime(text);
}

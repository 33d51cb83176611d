/**
 * Shell completion. The scripts pass the line up to the cursor to `fleetmq __complete`, which looks it up in the command tree, so
 * new commands and options are completed without any change here.
 */
import { Readable } from 'node:stream';
import type { Command, Option } from 'commander';
import { ContextStore } from '../connection/context-store.ts';
import { settingsFrom, spellingOf } from '../connection/settings.ts';
import { type ConnectionOptions, withClient } from '../session.ts';
import { type Terminal, write } from '../terminal.ts';

const scripts = {
  bash: `_fleetmq() {
  COMPREPLY=()
  local word
  while IFS= read -r word; do COMPREPLY+=("$word"); done < <(fleetmq __complete "\${COMP_LINE:0:COMP_POINT}" 2>/dev/null)
}
complete -o default -F _fleetmq fleetmq
`,
  zsh: `#compdef fleetmq
_fleetmq() {
  local -a found
  found=(\${(f)"$(fleetmq __complete "\${words[1,CURRENT-1]} $PREFIX" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [[ $funcstack[1] == _fleetmq ]]; then _fleetmq; else compdef _fleetmq fleetmq; fi
`,
  fish: `complete -c fleetmq -f -a '(fleetmq __complete (commandline -cp | string collect) 2>/dev/null)'
complete -c fleetmq -n 'contains -- (commandline -opc)[-1] -f --file --data --out; or string match -qr -- " schema (set|check) \\S+ " (commandline -cp); or string match -qr -- "^--(tls-.*|.*-file)\\$" (commandline -opc)[-1]' -F
`,
};

const lookupTimeoutMs = 1000;

/** These options of `fleetmq backup` name what is in the store, which the cluster may no longer have. */
const backupKinds: Readonly<Record<string, string>> = { topic: 'backup-topic', cluster: 'backup-cluster' };

export async function printScript(terminal: Terminal, shell: keyof typeof scripts): Promise<void> {
  await write(terminal.stdout, scripts[shell]);
}

/** Prints the candidates for the last word of `line`, one per line. */
export async function complete(terminal: Terminal, program: Command, line: string): Promise<void> {
  const words = line.trimStart().split(/\s+/).slice(1);
  const prefix = words.pop() ?? '';
  const candidates = await candidatesAt(terminal, locate(program, words), prefix);
  // bash inserts a candidate unquoted, and a group id can contain any character.
  const matches = candidates.filter((word) => word.startsWith(prefix) && /^[\w.@/+-]+$/.test(word));
  await write(terminal.stdout, matches.map((word) => `${word}\n`).join(''));
}

interface Cursor {
  command: Command;
  /** The option whose value comes next. */
  option: Option | undefined;
  argumentCount: number;
  /** The option values so far, by long name. */
  readonly values: Map<string, string>;
}

function locate(program: Command, words: readonly string[]): Cursor {
  const cursor: Cursor = { command: program, option: undefined, argumentCount: 0, values: new Map() };
  for (const word of words.flatMap((each) => /^(--[\w-]+)=(.*)$/.exec(each)?.slice(1) ?? each)) {
    const { command, option } = cursor;
    const child = command.commands.find((each) => [each.name(), ...each.aliases()].includes(word));
    cursor.option = undefined;
    if (option !== undefined) cursor.values.set(option.name(), word.replace(/^["']|["']$/g, ''));
    else if (child !== undefined) cursor.command = child;
    else if (!word.startsWith('-')) cursor.argumentCount++;
    else cursor.option = command.options.find(({ short, long, required }) => required && [short, long].includes(word));
  }
  return cursor;
}

async function candidatesAt(terminal: Terminal, cursor: Cursor, prefix: string): Promise<readonly string[]> {
  const { command, option, argumentCount, values } = cursor;
  const help = command.createHelp();
  if (option === undefined && prefix.startsWith('-'))
    return help.visibleOptions(command).flatMap(({ long }) => long ?? []);
  if (command.commands.length > 0) return help.visibleCommands(command).map((each) => each.name());
  const slot = option ?? command.registeredArguments[argumentCount];
  const settings = settingsFrom((name) => values.get(spellingOf(name)));
  const connection = { ...settings, context: values.get('context'), timeout: lookupTimeoutMs, quiet: true };
  const kind = command.parent?.name() === 'backup' ? (backupKinds[slot?.name() ?? ''] ?? slot?.name()) : slot?.name();
  return slot?.argChoices ?? (await namesOf(terminal, connection, kind, prefix));
}

/** An argument or option is completed by its name: a topic, queue, group or user from the cluster, and a context from the store. */
async function namesOf(
  terminal: Terminal,
  connection: ConnectionOptions,
  kind: string | undefined,
  prefix: string,
): Promise<readonly string[]> {
  if (kind === 'context') return await new ContextStore(terminal.env).names();
  const isInStore = Object.values(backupKinds).includes(kind ?? '');
  if (!isInStore && !['topic', 'queue', 'group', 'user', 'principal'].includes(kind ?? '')) return [];
  // Completion must never wait for a password, at a prompt or on stdin.
  const withoutInput = { ...terminal, stdin: Readable.from([]), isInteractive: false };
  return await withClient(withoutInput, connection, async ({ admin }) => {
    if (isInStore) {
      const clusters = await admin.backup.list({ timeoutMs: lookupTimeoutMs });
      if (kind === 'backup-cluster') return clusters.map(({ clusterId }) => clusterId);
      return [...new Set(clusters.flatMap(({ topics }) => topics.map(({ name }) => name)))];
    }
    if (kind === 'topic') return (await admin.topics.list({ prefix })).map(({ name }) => name);
    if (kind === 'queue') return (await admin.queues.list()).map(({ name }) => name);
    if (kind === 'group')
      return (await admin.groups.list({ prefix, onMissing: () => undefined })).map(({ groupId }) => groupId);
    return (await admin.users.list()).map(({ name }) => name);
  });
}

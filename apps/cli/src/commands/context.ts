/** `fleetmq context`. These commands only read and write the store. */
import { type ConfirmOptions, confirm } from '../confirm.ts';
import { type Context, ContextStore, unknownContext } from '../connection/context-store.ts';
import {
  checkSettings,
  type Settings,
  settingNames,
  settingsFrom,
  spellingOf,
  storable,
} from '../connection/settings.ts';
import { addressOf, isWithin } from '../connection/target.ts';
import { UsageError } from '../failure.ts';
import { type QuietOption, say } from '../output/notices.ts';
import { type Column, printRows } from '../output/print.ts';
import { type OutputOptions, sayDone } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface SetOptions extends OutputOptions, Settings {
  readonly remove?: readonly string[];
}

/** A context without its token. */
interface Listing extends Settings {
  readonly name: string;
  readonly current: boolean;
  readonly session: { readonly principal: string; readonly expiresAt: string } | undefined;
}

const columns: Column<Listing>[] = [
  { title: 'CURRENT', value: ({ current }) => (current ? '*' : '') },
  { title: 'NAME', value: ({ name }) => name },
  { title: 'ADDRESS', value: addressOf },
  {
    title: 'IDENTITY',
    value: ({ user, tokenFile, tlsCert, session }) => user ?? tokenFile ?? tlsCert ?? session?.principal ?? '-',
  },
  { title: 'SESSION', value: describeSession },
];

export async function listContexts(terminal: Terminal, options: OutputOptions): Promise<void> {
  const store = new ContextStore(terminal.env);
  const current = await store.currentName();
  const rows: Listing[] = [];
  for (const name of await store.names()) rows.push(listingOf(name, await store.get(name), current));
  await printRows(terminal, options.output, rows, columns);
}

export async function useContext(terminal: Terminal, name: string, options: OutputOptions): Promise<void> {
  const store = new ContextStore(terminal.env);
  const context = await store.get(name);
  await store.use(name);
  await sayDone(terminal, options, `using context ${name} (${addressOf(context)})`, listingOf(name, context, name));
  await warnIfOverridden(terminal, options, name, context);
}

export async function setContext(terminal: Terminal, name: string, options: SetOptions): Promise<void> {
  const store = new ContextStore(terminal.env);
  const before = (await store.find(name)) ?? {};
  const given = storable(options);
  const removed = (options.remove ?? []).map((spelling) => {
    const setting = settingNames.find((each) => spellingOf(each) === spelling);
    if (setting === undefined) {
      throw new UsageError(`unknown setting "${spelling}": expected ${settingNames.map(spellingOf).join(', ')}`);
    }
    if (given[setting] !== undefined) throw new UsageError(`${spelling} is both set and removed`);
    return setting;
  });
  if (Object.keys(given).length + removed.length === 0)
    throw new UsageError('give a setting such as --url, or --remove');
  if (addressOf(given) !== '') removed.push('url', 'brokers');
  // A password belongs to its user.
  if (given.user !== undefined && given.user !== before.user) removed.push('passwordFile');
  const settings = settingsFrom((each) => given[each] ?? (removed.includes(each) ? undefined : before[each]));
  if (addressOf(settings) === '') throw new UsageError('a context needs --url or --brokers');
  checkSettings(settings);
  const isUnchanged = settingNames.every((each) => each === 'passwordFile' || settings[each] === before[each]);
  const context = { ...settings, session: isUnchanged ? before.session : undefined };
  await store.save(name, context);

  const current = await store.currentName();
  const next = current === name ? '' : `; to make it current, run: fleetmq context use ${name}`;
  await sayDone(terminal, options, `saved context ${name}${next}`, listingOf(name, context, current));
  if (before.session !== context.session) {
    await say(terminal, options, `its stored session no longer applies; run: fleetmq login --context ${name}`);
  }
}

export async function deleteContext(terminal: Terminal, name: string, options: ConfirmOptions): Promise<void> {
  const store = new ContextStore(terminal.env);
  // The file is not parsed, so that a corrupt one can be deleted.
  if (![...(await store.names()), await store.currentName()].includes(name)) throw unknownContext(name);
  const action = `delete context ${name} without logging out of its session`;
  if (!(await confirm(terminal, options, { action, plain: { name, deleted: false } }))) return;
  await store.delete(name);
  await sayDone(terminal, options, `deleted context ${name}`, { name, deleted: true });
}

/** Someone who has just chosen a context expects the next command to use it. */
export async function warnIfOverridden(
  terminal: Terminal,
  options: QuietOption,
  name: string,
  context: Context,
): Promise<void> {
  const { FLEETMQ_CONTEXT: named, FLEETMQ_URL: url, FLEETMQ_USER: user } = terminal.env;
  const overrides = {
    FLEETMQ_CONTEXT: named !== name,
    FLEETMQ_URL: !isWithin(url || addressOf(context), addressOf(context)),
    FLEETMQ_USER: user !== context.user,
    FLEETMQ_TOKEN: true,
  };
  for (const [variable, differs] of Object.entries(overrides)) {
    if (differs && terminal.env[variable])
      await say(terminal, options, `warning: ${variable} is set, and overrides context ${name}`);
  }
}

function listingOf(name: string, { session, ...settings }: Context, current: string | undefined): Listing {
  return {
    name,
    current: name === current,
    ...settings,
    session: session && { principal: session.principal, expiresAt: session.expiresAt },
  };
}

function describeSession({ session }: Listing): string {
  if (session === undefined) return '-';
  return Date.parse(session.expiresAt) > Date.now() ? `until ${session.expiresAt}` : 'expired';
}

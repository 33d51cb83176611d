/** `fleetmq quota`. */
import type { Admin, Quota, QuotaTarget } from '@fleetmq/client';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { type Column, printOne, printRows, table } from '../output/print.ts';
import { formatBytes } from '../output/words.ts';
import { type CommonOptions, sayDone, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface QuotaOptions extends DestructiveOptions {
  readonly default?: boolean;
  readonly clientId?: string;
  /** For each limit, 0 means `none`. */
  readonly produce?: number;
  readonly consume?: number;
  readonly requestTime?: number;
}

const formatRate = (bytes: number | undefined): string => (bytes === undefined ? '-' : `${formatBytes(bytes)}/s`);

const columns: Column<Quota>[] = [
  { title: 'USER', value: ({ user }) => user ?? '(default)' },
  { title: 'CLIENT ID', value: ({ clientId }) => clientId ?? '(all)' },
  { title: 'PRODUCE', value: (quota) => formatRate(quota.produceBytesPerSecond), align: 'right' },
  { title: 'CONSUME', value: (quota) => formatRate(quota.consumeBytesPerSecond), align: 'right' },
  {
    title: 'REQUEST TIME',
    value: ({ requestMsPerSecond: ms }) => (ms === undefined ? '-' : `${ms} ms/s`),
    align: 'right',
  },
];

export async function listQuotas(terminal: Terminal, options: CommonOptions): Promise<void> {
  const quotas = await withClient(terminal, options, ({ admin }) => admin.quotas.list());
  await printRows(terminal, options.output, quotas, columns);
}

/** The cluster replaces a quota as a whole, so the limits that are not given are read first. */
export async function setQuota(terminal: Terminal, user: string | undefined, options: QuotaOptions): Promise<void> {
  const target = targetOf(user, options);
  const { produce, consume, requestTime } = options;
  if ((produce ?? consume ?? requestTime) === undefined)
    throw new UsageError('give --produce, --consume or --request-time');
  await withClient(terminal, options, async ({ admin }) => {
    const before = await findQuota(admin, target);
    const limits = {
      produceBytesPerSecond: (produce ?? before?.produceBytesPerSecond) || undefined,
      consumeBytesPerSecond: (consume ?? before?.consumeBytesPerSecond) || undefined,
      requestMsPerSecond: (requestTime ?? before?.requestMsPerSecond) || undefined,
    };
    const quota = { ...target, ...limits };
    const hasLimit = Object.values(limits).some((limit) => limit !== undefined);
    if (options.dryRun !== true) await (hasLimit ? admin.quotas.set(quota) : admin.quotas.delete(target));
    await printOne(terminal, options.output, quota, () => [table([quota], columns)]);
  });
  await sayIfDryRun(terminal, options);
}

export async function deleteQuota(terminal: Terminal, user: string | undefined, options: QuotaOptions): Promise<void> {
  const target = targetOf(user, options);
  const clients = target.clientId === undefined ? '' : ` for client id ${target.clientId}`;
  const what = `${target.user === undefined ? 'the default quota' : `the quota of ${target.user}`}${clients}`;
  requireConfirmable(terminal, options, `delete ${what}`);
  await withClient(terminal, options, async ({ admin }) => {
    const quota = await findQuota(admin, target);
    if (quota === undefined) {
      throw new CommandError({
        exitCode: exitCode.failed,
        code: 'NO_MATCH',
        message: `${what} does not exist`,
        advice: 'fleetmq quota list',
      });
    }
    if (!(await confirm(terminal, options, { action: `delete ${what}`, plain: { ...quota, deleted: false } }))) return;
    await admin.quotas.delete(target);
    await sayDone(terminal, options, `deleted ${what}`, { ...quota, deleted: true });
  });
}

/** An empty name would mean the default, which a script with an unset variable must not change by accident. */
function targetOf(principal: string | undefined, options: QuotaOptions): QuotaTarget {
  const { clientId } = options;
  const user = principal?.replace(/^User:/, '');
  if ((user === undefined) !== (options.default === true)) throw new UsageError('give either a user or --default');
  if (user === '' || clientId === '') throw new UsageError('a user or client id cannot be empty');
  if (user?.startsWith('Group:')) throw new UsageError('quotas apply to users, not to groups');
  return { user, clientId };
}

async function findQuota(admin: Admin, { user, clientId }: QuotaTarget): Promise<Quota | undefined> {
  return (await admin.quotas.list()).find((quota) => quota.user === user && quota.clientId === clientId);
}

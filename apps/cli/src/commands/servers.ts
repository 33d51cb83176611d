/** `fleetmq cluster invite`, `invitations`, `revoke-invitation`, `servers` and `remove-server`. The cluster does the work, so interrupting a wait stops nothing. */
import type { Client, InvitationStatus, ServerListing, ServerStatus } from '@fleetmq/client';
import { authorityOf } from '@fleetmq/metadata/link';
import { DomainError } from '@fleetmq/shared';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { Cancelled, Unhealthy } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printOne, table } from '../output/print.ts';
import { formatBytes } from '../output/words.ts';
import { modeOfInvitation, parseInvitation } from '../server/cluster/invitation.ts';
import { type CommonOptions, pause, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { limitTotalWait, limitWait, type MaxWaitOption, type Wait } from '../wait-limit.ts';
import { ServerProgress } from './server-progress.ts';

const pollMs = 500;
/** Progress within one activity is printed at most this often. */
const progressMs = 5_000;

const columns: Column<ServerStatus>[] = [
  { title: 'ID', value: ({ id }) => id, align: 'right' },
  { title: 'ADDRESS', value: authorityOf },
  { title: 'STATE', value: ({ state }) => state },
  { title: 'UP', value: ({ isUp }) => (isUp ? 'yes' : 'no') },
  { title: 'VOTER', value: ({ isVoter }) => (isVoter ? 'yes' : 'no') },
  { title: 'REPLICAS', value: ({ replicaCount }) => replicaCount, align: 'right' },
];

const invitationColumns: Column<InvitationStatus>[] = [
  { title: 'ID', value: ({ invitationId }) => invitationId },
  { title: 'CREATOR', value: ({ creator }) => creator },
  { title: 'EXPIRES', value: ({ expiresAtMs }) => new Date(expiresAtMs).toISOString() },
  { title: 'STATE', value: stateOf },
];

function stateOf({ serverId, endReason }: InvitationStatus): string {
  if (serverId !== 0) return `used by server ${serverId}`;
  return endReason === '' ? 'valid' : `ended, because ${endReason}`;
}

export async function invite(
  terminal: Terminal,
  options: CommonOptions & { readonly lifetime: number },
): Promise<void> {
  const created = await withClient(terminal, options, ({ admin }) =>
    admin.servers.invite({ lifetimeMs: options.lifetime }),
  );
  await printOne(terminal, options.output, created, () => [created.invitation]);
  const until = new Date(created.expiresAtMs).toISOString();
  await say(
    terminal,
    options,
    `invitation ${created.invitationId} gives one machine full control of the cluster if it is used by ${until}`,
  );
  const invitation = parseInvitation(Buffer.from(created.invitation));
  const isOpen = invitation !== undefined && modeOfInvitation(invitation) === 'open';
  const command = `fleetmq server --cluster.address ADDRESS --join-file FILE${isOpen ? ' --security.mode open' : ''}`;
  await say(terminal, options, `on that machine, run: ${command}`);
}

export async function listInvitations(terminal: Terminal, options: CommonOptions): Promise<void> {
  const { invitations } = await withClient(terminal, options, ({ admin }) => admin.servers.list());
  await printOne(terminal, options.output, { invitations }, () => [
    invitations.length === 0 ? 'the cluster has no invitations' : table(invitations, invitationColumns),
  ]);
}

export async function revokeInvitation(terminal: Terminal, id: string, options: CommonOptions): Promise<void> {
  const isRevoked = await withClient(terminal, options, ({ admin }) => admin.servers.revokeInvitation(id));
  // The argument may be the invitation itself, which is a secret.
  if (!isRevoked)
    throw new DomainError(
      'INVALID_REQUEST',
      'no invitation has this ID, or it is revoked already: "fleetmq cluster invitations" lists them',
    );
  await sayDone(terminal, options, `invitation ${id} is revoked`, { invitationId: id, revoked: true });
}

export async function listServers(
  terminal: Terminal,
  options: CommonOptions & MaxWaitOption & { readonly wait?: boolean },
): Promise<void> {
  const startMs = performance.now();
  const isIdle = ({ activity }: ServerListing): boolean => activity === '';
  const listing = await withClient(terminal, { ...options, connectLimitMs: options.maxWait }, (client) => {
    if (options.wait !== true) return client.admin.servers.list({ signal: terminal.interrupted });
    return limitTotalWait(terminal, options, startMs, (limited) =>
      limitWait(limited, options, (wait) => waitUntil(isIdle, wait, options, client)),
    );
  });
  const { servers, canLoseServer, summary, leftAlone } = listing;
  const none = 'this cluster has not invited a server';
  await printOne(terminal, options.output, listing, () =>
    servers.length === 0
      ? [none, ...(summary === '' ? [] : [summary])]
      : [
          table(servers, columns),
          '',
          summary,
          ...describeActivity(listing),
          ...leftAlone.map(({ topic, reason }) => `topic ${topic} is left alone: ${reason}`),
        ],
  );
  if (options.wait === true && !canLoseServer) throw new Unhealthy(summary || none, 'fleetmq cluster health');
}

export async function removeServer(terminal: Terminal, id: number, options: DestructiveOptions): Promise<void> {
  requireConfirmable(terminal, options, `remove server ${id}`);
  // The server that leaves may be the one that this command is connected to.
  await withClient(terminal, { ...options, discoversGateways: true }, async (client) => {
    const { servers } = client.admin;
    await servers.remove(id, { validateOnly: true });
    const before = (await servers.list()).servers;
    const server = before.find((each) => each.id === id);
    if (server !== undefined) {
      const warning = before.length <= 3 ? ', after which the cluster cannot lose another' : '';
      const action = `permanently remove server ${id} at ${authorityOf(server)}${warning}`;
      if (!(await confirm(terminal, options, { action, plain: { server, removed: false } }))) return;
      await servers.remove(id);
      const stateIn = (listing: ServerListing) => listing.servers.find((each) => each.id === id)?.state;
      const hasLeft = (listing: ServerListing): boolean => stateIn(listing) !== 'leaving';
      const after = await limitWait(terminal, options, (wait) => waitUntil(hasLeft, wait, options, client));
      if (stateIn(after) !== undefined)
        throw new Cancelled(`server ${id} stays, because the reassignment of its replicas was canceled`);
    }
    await sayDone(terminal, options, `server ${id} is removed: wipe its data directory`, { id, removed: true });
  });
}

/** Returns one line, or none if the cluster has nothing to do. */
export function describeActivity(listing: ServerListing): string[] {
  const { activity, isWaiting, donePartitions, totalPartitions, copiedBytes, totalBytes } = listing;
  if (activity === '') return [];
  if (isWaiting) return [`waiting: ${activity}`];
  const bytes =
    totalBytes === 0 ? '' : `, and ${formatBytes(copiedBytes)} of ${formatBytes(totalBytes)} of the next ones`;
  return [
    donePartitions === totalPartitions
      ? activity
      : `${activity}: ${donePartitions} of ${totalPartitions} partitions are done${bytes}`,
  ];
}

async function waitUntil(
  isDone: (listing: ServerListing) => boolean,
  { terminal, noteProgress }: Wait,
  options: CommonOptions,
  { admin }: Client,
): Promise<ServerListing> {
  const progress = new ServerProgress();
  let said = { activity: '', line: '', atMs: 0 };
  const stopped = (): Cancelled =>
    new Cancelled(`stopped waiting, but the cluster continues (${said.line})`, 'fleetmq cluster servers');
  do {
    const listing = await admin.servers.list({ signal: terminal.interrupted }).catch((error: unknown) => {
      throw terminal.interrupted.aborted && said.line !== '' ? stopped() : error;
    });
    if (isDone(listing)) return listing;
    progress.observe(listing);
    noteProgress(String(progress.advances));
    const { activity } = listing;
    const [line = said.line] = describeActivity(listing);
    if (line === said.line || (activity === said.activity && performance.now() < said.atMs + progressMs)) continue;
    said = { activity, line, atMs: performance.now() };
    await say(terminal, options, line);
  } while (await pause(terminal, pollMs));
  throw stopped();
}

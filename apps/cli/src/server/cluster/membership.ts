/** A server's place in a cluster: it joins if necessary, assigns its services' IDs and addresses, and stops the process once it is removed. */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { directoryFiles, localSecurityDirectory } from '@fleetmq/certificates';
import type { Controller } from '@fleetmq/controller/service';
import type { Invitation } from '@fleetmq/gen/controller/servers';
import { authorityOf } from '@fleetmq/metadata/link';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { type ServiceContext, valueAt } from '@fleetmq/shared/node';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';
import { exitCode } from '../../failure.ts';
import type { ServerConfig } from '../config.ts';
import { controllerPortOf } from '../ports.ts';
import { readInvitation } from './invitation.ts';
import { joinCluster, modeOfInvitation } from './join.ts';
import { type Member, readMember, writeMember } from './member-file.ts';
import { holdPorts } from './reachability.ts';
import { planStart, removedText } from './start-plan.ts';

const removalCheckMs = 500;
/** Writes then resume within 3 s after a machine has frozen, and a process may still stall for 2 s. */
const sessionTimeoutMs = 2_500;

export class Membership {
  readonly folder: string;
  readonly address: string;
  readonly mode: Member['mode'];
  /** Undefined while this is the only server that the cluster has had. */
  #member: Member | undefined;
  readonly #ownController: string;
  #controllers: readonly string[] = [];
  #node: Controller['node'] | undefined;

  private constructor(
    config: ServerConfig,
    { address, mode }: Pick<Member, 'address' | 'mode'>,
    member: Member | undefined,
  ) {
    mkdirSync(config.data.folder, { recursive: true });
    // The links that lead to the data may be removed while the server runs.
    this.folder = realpathSync(config.data.folder);
    this.address = address;
    this.mode = mode;
    this.#member = member;
    this.#ownController = authorityOf({ host: address, port: controllerPortOf(config.listen.client.port) });
  }

  /** Returns undefined for a server that runs alone. */
  static async open(config: ServerConfig, context: ServiceContext): Promise<Membership | undefined> {
    const folder = resolve(config.data.folder);
    const member = readMember(folder);
    const invitation = invitationOf(config, member);
    const plan = planStart({
      folder,
      entries: existsSync(folder) ? readdirSync(folder) : [],
      member,
      address: config.cluster.address,
      mode: config.security.mode,
      invitation: invitation && { clusterId: invitation.clusterId, mode: modeOfInvitation(invitation) },
    });
    if (plan.kind === 'alone') return undefined;
    checkSettings(config);
    if (plan.kind !== 'join') return new Membership(config, plan, member);
    const { port } = config.listen.client;
    await using _ports = await holdPorts(plan.address, port);
    const joiner = { folder, address: plan.address, port, earlier: member };
    return new Membership(config, plan, await joinCluster(invitation as Invitation, joiner, context));
  }

  get serverId(): number {
    return this.#member?.serverId ?? 1;
  }

  get hasPeers(): boolean {
    return this.#member !== undefined;
  }

  /** See `ServiceContext`. */
  localControllerId(): number {
    return this.#node?.loaded.isLoaded && this.#node.leadership.leaderId !== 0 ? this.serverId : 0;
  }

  /** Returns the trusted CAs as PEM text, which is empty in open mode. */
  readCa(): string {
    return this.mode === 'open'
      ? ''
      : readFileSync(directoryFiles(localSecurityDirectory(this.folder), 'ca').certFile, 'utf8');
  }

  /**
   * Unless the user has chosen the client listener's addresses, it gains the cluster's. Servers on loopback addresses share one
   * machine, so each keeps to its own.
   */
  configure(config: ServerConfig, { isSet }: ServiceContext): ServerConfig {
    const client = { ...config.listen.client };
    const ops = { ...config.listen.ops };
    const isLoopback = /^(127(\.\d+){3}|localhost)$/.test(this.address);
    const isChosen = isSet?.('listen.client.host') || client['other-hosts'] !== undefined || client.plaintext;
    if (!isChosen && !isLoopback) client['other-hosts'] = [client.host];
    if (!isChosen) client.host = this.address;
    if (isLoopback && !isSet?.('listen.ops.host')) ops.host = this.address;
    const isTuned = ['broker.session-timeout-ms', 'broker.heartbeat-ms'].some((key) => isSet?.(key));
    const broker = { ...(valueAt(config, ['broker']) as object), 'session-timeout-ms': sessionTimeoutMs };
    const security = { ...config.security, mode: this.mode };
    return { ...config, ...(!isTuned && { broker }), listen: { ...config.listen, client, ops }, security };
  }

  /** Returns the flags that replace those of a single server. The controller must start before the other roles. */
  flagsOf(role: FleetRole): string[] {
    const { serverId } = this;
    const controllers = `--controllers=${this.#controllers}`;
    if (role === 'gateway') return [controllers];
    const node = [`--node.id=${serverId}`, `--data.folder=${resolve(this.folder, `${role}-${serverId}`)}`];
    if (role === 'broker') return [...node, controllers];
    const others = this.#member?.peers.filter((peer) => !peer.endsWith(`@${this.#ownController}`)) ?? [];
    const peers = [`${serverId}@${this.#ownController}`, ...others];
    return [...node, `--quorum.peers=${peers}`, `--quorum.join=${serverId !== 1}`];
  }

  async onControllerStarted(
    { node }: Controller,
    context: ServiceContext,
    opened: AsyncDisposableStack,
  ): Promise<void> {
    this.#node = node;
    this.#controllers = [...new Set([this.#ownController, ...node.addresses.addresses().map(authorityOf)])];
    await this.#update('started');
    const timer = setInterval(() => {
      if (node.memberStatus.state !== 'removed') return;
      clearInterval(timer);
      void this.#leave(context);
    }, removalCheckMs);
    opened.adopt(timer, clearInterval);
  }

  /** From its first admission on, the first server can no longer run alone. */
  async rememberAsFirst(clusterId: string): Promise<void> {
    if (this.#member !== undefined) return;
    const { address, mode } = this;
    await this.#store({ format: 1, state: 'started', clusterId, machineId: '', serverId: 1, address, mode, peers: [] });
  }

  async #leave({ logger, fail }: ServiceContext): Promise<void> {
    await this.#update('removed').catch((error: unknown) => logger.warn({ error }, 'cannot record the removal'));
    fail(removedText(this.folder, this.serverId));
    // A supervisor does not restart a process that exits with this code.
    process.exitCode = exitCode.usage;
  }

  /** It writes nothing unless something has changed, so that a server can start on a full disk. */
  async #update(state: Member['state']): Promise<void> {
    const { address, mode } = this;
    const member = this.#member;
    if (member === undefined || (member.state === state && member.address === address && member.mode === mode)) return;
    await this.#store({ ...member, state, address, mode });
  }

  async #store(member: Member): Promise<void> {
    await writeMember(this.folder, member);
    this.#member = member;
  }
}

/** A member's settings may still name the file, after it has been deleted or emptied. */
function invitationOf({ 'join-file': path }: ServerConfig, member: Member | undefined): Invitation | undefined {
  try {
    return path === undefined ? undefined : readInvitation(path);
  } catch (error) {
    if (isDomainError(error) && member !== undefined && member.state !== 'joining') return undefined;
    throw error;
  }
}

function checkSettings(config: ServerConfig): void {
  if (config.listen.client.port === 0)
    throw new DomainError(
      'INVALID_CONFIG',
      'a server in a cluster needs a fixed listen.client.port, because the others remember it',
    );
  if (valueAt(config, ['backup', 'restore-on-start']) === true)
    throw new DomainError(
      'INVALID_CONFIG',
      'turn backup.restore-on-start off in a cluster, whose other servers replace a lost disk',
    );
}

/** A server's place in a cluster: it joins if necessary, assigns its services' IDs and addresses, and stops the process once it is removed. */
import { createPublicKey, hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import { directoryFiles, localSecurityDirectory } from '@fleetmq/certificates';
import type { Controller } from '@fleetmq/controller/service';
import type { Invitation } from '@fleetmq/gen/controller/servers';
import { authorityOf } from '@fleetmq/metadata/link';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { type ServiceContext, valueAt } from '@fleetmq/shared/node';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';
import type { ServerConfig } from '../config.ts';
import { controllerPortOf } from '../ports.ts';
import { clockError } from './clock-check.ts';
import { modeOfInvitation, readInvitation } from './invitation.ts';
import { joinCluster } from './join.ts';
import { type Member, readMember, writeMember } from './member-file.ts';
import { holdPorts, isLoopback, requireUnclaimed } from './reachability.ts';
import { applicable, type SharedSettings, settingsToShare, withSettings } from './shared-settings.ts';
import { hasData, planStart, removedText } from './start-plan.ts';

interface Place extends Pick<Member, 'address' | 'mode'> {
  readonly isLoopback: boolean;
}

const removalCheckMs = 500;
/** Writes then resume within 3 s after a machine has frozen, and a process may still stall for 2 s. */
const sessionTimeoutMs = 2_500;

export class Membership {
  readonly folder: string;
  readonly address: string;
  readonly mode: Member['mode'];
  /** What a machine inherits if this server admits it. */
  readonly sharedSettings: SharedSettings;
  readonly #isLoopback: boolean;
  /** Undefined while this is the only server that the cluster has had. */
  #member: Member | undefined;
  readonly #ownController: string;
  #controllers: readonly string[] = [];
  #node: Controller['node'] | undefined;

  private constructor(
    config: ServerConfig,
    { isSet = () => false }: ServiceContext,
    { address, mode, isLoopback }: Place,
    member: Member | undefined,
  ) {
    mkdirSync(config.data.folder, { recursive: true });
    // The links that lead to the data may be removed while the server runs.
    this.folder = realpathSync(config.data.folder);
    this.address = address;
    this.mode = mode;
    this.sharedSettings = settingsToShare(config, member?.settings ?? {}, isSet);
    this.#isLoopback = isLoopback;
    this.#member = member;
    this.#ownController = authorityOf({ host: address, port: controllerPortOf(config.listen.client.port) });
  }

  /** Returns undefined for a server that runs alone. */
  static async open(config: ServerConfig, context: ServiceContext): Promise<Membership | undefined> {
    const folder = resolve(config.data.folder);
    const member = readMember(folder);
    const invitation = invitationOf(config, member);
    const entries = existsSync(folder) ? readdirSync(folder) : [];
    const plan = planStart({
      folder,
      entries,
      member,
      isRecovery: config.quorum.recover,
      address: config.cluster.address,
      mode: config.security.mode,
      invitation: invitation && { clusterId: invitation.clusterId, mode: modeOfInvitation(invitation) },
    });
    if (plan.kind === 'alone') return undefined;
    checkSettings(config);
    const { port } = config.listen.client;
    const place = { ...plan, isLoopback: await isLoopback(plan.address) };
    if (place.isLoopback && !isLiteralLoopback(plan.address)) {
      const text = 'cluster.address resolves to a loopback address here, so no other machine can reach this server';
      context.logger.warn({ address: plan.address }, `${text}: use an IP address, or correct /etc/hosts`);
    }
    if (plan.kind === 'first' && !hasData(entries)) await requireUnclaimed(plan.address, port, context.stopping);
    if (plan.kind !== 'join') return new Membership(config, context, place, member);
    await using _ports = await holdPorts(plan.address, port);
    const joiner = { ...place, folder, port, earlier: member };
    return new Membership(config, context, place, await joinCluster(invitation as Invitation, joiner, context));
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

  /** What the controller must know about its server. */
  factsAt(port: number): ServiceContext['server'] {
    const authorityHash = (): string => {
      if (this.mode === 'open') return '';
      const key = createPublicKey(readFileSync(directoryFiles(localSecurityDirectory(this.folder), 'ca').keyFile));
      return hash('sha256', key.export({ type: 'spki', format: 'der' }));
    };
    return { host: this.address, port, isLoopback: this.#isLoopback, ca: () => this.readCa(), authorityHash };
  }

  /**
   * Unless the user has chosen the client listener's addresses, it gains the cluster's. Servers on loopback addresses share one
   * machine, so each keeps to its own.
   */
  configure(own: ServerConfig, { isSet = () => false, logger }: ServiceContext): ServerConfig {
    const inherited = applicable(this.#member?.settings ?? {}, isSet);
    if (Object.keys(inherited).length > 0) logger.info({ settings: inherited }, "using the cluster's settings");
    const config = withAdvertisedHosts(withSettings(own, inherited), this.address);
    const client = { ...config.listen.client };
    const ops = { ...config.listen.ops };
    const isLoopback = isLiteralLoopback(this.address);
    const isChosen = isSet('listen.client.host') || client['other-hosts'] !== undefined || client.plaintext;
    if (!isChosen && !isLoopback) client['other-hosts'] = [client.host];
    if (!isChosen) client.host = this.address;
    if (isLoopback && !isSet('listen.ops.host')) ops.host = this.address;
    const isTuned = ['broker.session-timeout-ms', 'broker.heartbeat-ms'].some((key) => isSet(key));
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
    const { signal } = opened.adopt(new AbortController(), (closing) => closing.abort());
    if (this.mode === 'secured') void this.#checkClock(node, context, signal);
  }

  /** The only voter leads without any other server, and keeps running. */
  async #checkClock(node: Controller['node'], { fail }: ServiceContext, signal: AbortSignal): Promise<void> {
    const peers = node.addresses.addresses().filter(({ controllerId }) => controllerId !== this.serverId);
    const error = await clockError(peers, this.readCa(), signal);
    if (error !== undefined && !node.leadership.isLeader) fail(error.message, error, { needsOperator: true });
  }

  /** From its first admission on, the first server can no longer run alone. */
  async rememberAsFirst(clusterId: string): Promise<void> {
    if (this.#member !== undefined) return;
    const { address, mode } = this;
    await this.#store({ format: 1, state: 'started', clusterId, machineId: '', serverId: 1, address, mode, peers: [] });
  }

  async #leave({ logger, fail }: ServiceContext): Promise<void> {
    await this.#update('removed').catch((error: unknown) => logger.warn({ error }, 'cannot record the removal'));
    fail(removedText(this.folder, this.serverId), undefined, { needsOperator: true });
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

function isLiteralLoopback(address: string): boolean {
  return /^(127(\.\d+){3}|localhost)$/.test(address);
}

/** A gateway that listens on every address does not know which one to give to Kafka clients, but its server does. */
function withAdvertisedHosts(config: ServerConfig, address: string): ServerConfig {
  if (String(valueAt(config, ['kafka', 'advertise', 'all-gateways'])) !== 'true') return config;
  const unknown = (['client', 'kafka'] as const).filter(
    (name) =>
      ['0.0.0.0', '::'].includes(config.listen[name].host) &&
      valueAt(config, ['kafka', 'advertise', name, 'host']) === undefined,
  );
  return withSettings(config, Object.fromEntries(unknown.map((name) => [`kafka.advertise.${name}.host`, address])));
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

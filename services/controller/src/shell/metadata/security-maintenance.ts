/**
 * The leader's background task for authentication: it creates the first administrator while no user exists, resets the
 * administrator if the operator has configured that, creates and rotates the token keys, and removes expired revocations of subjects
 * and previous passwords. With `security.confirm-open`, it removes the token keys instead. The administrator comes first,
 * because nodes ask clients to retry their login until a key exists. A failure is logged once and retried every
 * second.
 */

import { create } from '@bufbuild/protobuf';
import { UpsertScramUserRequestSchema } from '@fleetmq/gen/controller/admin';
import {
  hasLevel,
  keptPassword,
  resourceTypes,
  type SecurityEntry,
  securityKey,
  servedLevel,
  type TokenKeyEntry,
  withoutKeptPassword,
} from '@fleetmq/metadata';
import { checkAcl } from '@fleetmq/security';
import { deriveCredential } from '@fleetmq/security/scram';
import {
  type Clock,
  type Conditions,
  chunksOf,
  type Logger,
  type Random,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import { userFromProto } from '../../wire/security.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { Proposals } from '../raft/propose.ts';
import type { StateMachine } from './state-machine.ts';
import { planKeyRotation } from './token-keys.ts';

interface Administrator {
  readonly name: string;
  /** Called only while no user exists or for a reset, so the password file can be deleted afterwards. */
  readonly password: () => Promise<string>;
}

export interface SecurityMaintenanceOptions {
  readonly stateMachine: Pick<StateMachine, 'image' | 'addListener'>;
  readonly leadership: Pick<LeadershipState, 'isReady' | 'isLeader' | 'leaderId' | 'addListener'>;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly isSecured: boolean;
  /** Whether to remove the token keys, which mark the data as secured. */
  readonly confirmsOpen?: boolean;
  readonly administrator: Administrator | undefined;
  /** Whether to restore the administrator's password and ACLs once, even if users exist. */
  readonly resetsAdministrator?: boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly conditions?: Conditions;
  /** Asks the leader to transfer its role to this controller, so that a reset need not be configured on every one. */
  readonly takeOver?: ((leaderId: number) => Promise<unknown>) | undefined;
}

const sweepEveryMs = 600_000;
const sweptMax = 1_000;

export class SecurityMaintenance implements Disposable {
  readonly task: SupervisedTask;
  readonly #options: SecurityMaintenanceOptions;
  /** A proposal that timed out may still commit, so its retry must carry the same secret. */
  readonly #proposedKeys = new Map<number, TokenKeyEntry>();
  readonly #reported = new Set<string>();
  #isResetDue: boolean;
  #sweptAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: SecurityMaintenanceOptions) {
    this.#options = options;
    this.#isResetDue = options.resetsAdministrator ?? false;
    this.task = new SupervisedTask({ ...options, name: 'maintaining users and token keys' }, () => this.#round());
    this.task.start({ timers: options.timers, delayMs: 1_000 });
    // Listeners run while an entry is being applied, which must finish before anything is proposed. A tick would not wait.
    options.leadership.addListener(() => this.task.wake());
    options.stateMachine.addListener({
      onEvents: (events) => {
        if (events.some(({ kind }) => kind === 'cluster-changed')) this.task.wake();
      },
    });
  }

  [Symbol.dispose](): void {
    void this.task.stop();
  }

  async #round(): Promise<void> {
    const { stateMachine, leadership, isSecured, administrator } = this.#options;
    const { cluster, security } = stateMachine.image;
    if (this.#isResetDue && !leadership.isLeader) await this.#takeOver();
    if (!leadership.isReady || !hasLevel(cluster.features, servedLevel)) return;
    if (this.#options.confirmsOpen === true) await this.#try('open the secured data', this.#open());
    if (this.#isResetDue && administrator !== undefined) {
      await this.#try('reset the administrator', this.#reset(administrator));
    } else if (security.list('user').length === 0) {
      if (administrator !== undefined) await this.#try('create the first administrator', this.#create(administrator));
      else if (isSecured && security.list('acl').length === 0) {
        this.#report('error', 'the cluster has no users and no ACLs: set security.bootstrap.password-file');
      }
    }
    if (isSecured) await this.#try('rotate the token keys', this.#rotateKeys());
    await this.#try('remove expired revocations', this.#sweep());
    await this.#try('end an expired password', this.#endKeptPasswords());
  }

  /** It is normal for this to fail while the controller catches up. */
  async #takeOver(): Promise<void> {
    const { leadership, takeOver } = this.#options;
    if (leadership.leaderId === 0) return;
    await takeOver?.(leadership.leaderId).catch((error: Error) =>
      this.#report('warn', `cannot reset the administrator yet, which needs a voter that leads: ${error.message}`),
    );
  }

  async #create(administrator: Administrator): Promise<void> {
    const { stateMachine, logger } = this.#options;
    const { name } = administrator;
    await this.#put(administrator, { onlyIfNoUsers: true });
    if (stateMachine.image.security.get({ kind: 'user', name }) === undefined) return;
    logger.info({ audit: true, principal: `User:${name}` }, 'first administrator created');
  }

  async #reset(administrator: Administrator): Promise<void> {
    await this.#put(administrator, { onlyIfNoUsers: false });
    this.#isResetDue = false;
    this.#options.logger.warn(
      { audit: true, principal: `User:${administrator.name}` },
      'administrator reset: remove security.bootstrap.reset, or the next start resets the password again',
    );
  }

  /** Stores the user, and ACLs that allow everything. */
  async #put({ name, password }: Administrator, { onlyIfNoUsers }: { onlyIfNoUsers: boolean }): Promise<void> {
    const { proposals, random } = this.#options;
    const secret = await password();
    const salt = random.bytes(16);
    const [credential, sha512] = await Promise.all([
      deriveCredential(secret, { salt }),
      deriveCredential(secret, { salt, hash: 'SHA-512' }),
    ]);
    const user = userFromProto(create(UpsertScramUserRequestSchema, { name, ...credential, sha512 }));
    const principal = `User:${name}`;
    const everything = { principal, host: '*', allow: true, operation: 'ALL', resourceName: '*', prefixed: false };
    const put: SecurityEntry[] = [user];
    for (const resourceType of resourceTypes) {
      put.push({ kind: 'acl', ...checkAcl({ ...everything, resourceType }), sequence: 0 });
    }
    await proposals.propose({ kind: 'alter-security', put, remove: [], onlyIfNoUsers });
  }

  /** Anyone can read the metadata of an open cluster, so its keys could never be trusted again anyway. */
  async #open(): Promise<void> {
    const { proposals, stateMachine, logger } = this.#options;
    const remove = stateMachine.image.security.list('token-key').map(securityKey);
    if (remove.length === 0) return;
    await proposals.propose({ kind: 'alter-security', put: [], remove, onlyIfNoUsers: false });
    logger.warn({ audit: true }, 'secured data opened: every client has full access; remove security.confirm-open');
  }

  async #rotateKeys(): Promise<void> {
    const { proposals, stateMachine, clock, random, logger } = this.#options;
    const createdAtMs = Math.floor(clock.wallMs());
    const { created, retired } = planKeyRotation(stateMachine.image.security.list('token-key'), createdAtMs);
    if (created.length === 0) this.#proposedKeys.clear();
    if (created.length + retired.length === 0) return;
    const put = created.map((keyId) => {
      const key = this.#proposedKeys.get(keyId) ?? { kind: 'token-key', keyId, secret: random.bytes(32), createdAtMs };
      this.#proposedKeys.set(keyId, key);
      return key;
    });
    await proposals.propose({ kind: 'alter-security', put, remove: retired.map(securityKey), onlyIfNoUsers: false });
    logger.info({ created, retired: retired.map(({ keyId }) => keyId) }, 'token keys rotated');
  }

  async #sweep(): Promise<void> {
    const { proposals, stateMachine, clock } = this.#options;
    const nowMs = clock.wallMs();
    if (Math.abs(nowMs - this.#sweptAtMs) < sweepEveryMs) return;
    this.#sweptAtMs = nowMs;
    const expired = stateMachine.image.security
      .list('subject-revocation')
      .filter(({ expiresAtMs }) => expiresAtMs < nowMs);
    for (const some of chunksOf(expired, sweptMax))
      await proposals.propose({ kind: 'alter-security', put: [], remove: some.map(securityKey), onlyIfNoUsers: false });
  }

  /** Nodes refuse such a password by their own clocks. This change makes them end its open streams too. */
  async #endKeptPasswords(): Promise<void> {
    const { proposals, stateMachine, clock, logger } = this.#options;
    for (const user of stateMachine.image.security.list('user')) {
      if (!user.former?.[0]?.expiresAtMs || keptPassword(user, clock.wallMs()) !== undefined) continue;
      await proposals.propose({
        kind: 'alter-security',
        put: [withoutKeptPassword(user)],
        remove: [],
        onlyIfNoUsers: false,
      });
      logger.info({ audit: true, principal: `User:${user.name}` }, 'previous password expired');
    }
  }

  async #try(task: string, work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (error) {
      // A lost election is not a fault: the next leader takes over.
      if (this.#options.leadership.isReady) this.#report('error', `cannot ${task}: ${(error as Error).message}`);
    }
  }

  #report(level: 'warn' | 'error', message: string): void {
    this.#options.conditions?.note({ code: 'TASK_FAILING', key: 'security', message }, 3_000);
    if (this.#reported.has(message)) return;
    if (this.#reported.size >= 100) this.#reported.clear();
    this.#reported.add(message);
    this.#options.logger[level]({}, message);
  }
}

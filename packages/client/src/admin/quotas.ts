/**
 * Quotas limit how fast users and their clients can use the cluster. A client that exceeds one has its responses
 * delayed.
 */
import { AdminService, type Quota as WireQuota } from '@fleetmq/gen/controller/admin';
import { DomainError } from '@fleetmq/shared';
import { checkEach } from '../auth/grants.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkBounds } from '../options/call-bounds.ts';
import { is, type Rules } from '../options/check-options.ts';
import { checkBody, durationMs, toDuration } from '../rpc/errors.ts';
import type { AdminCalls } from './calls.ts';

/** Whom a quota applies to. */
export interface QuotaTarget {
  /** The principal without `User:`, such as `alice` or `CN=alice`. Omit it to set the default for all users. */
  readonly user?: string | undefined;
  /** A `clientId`. Omit it to cover all clients of the user. */
  readonly clientId?: string | undefined;
}

/** A limit that is absent is unlimited. */
export interface Quota extends QuotaTarget {
  /** Kafka: `producer_byte_rate`. */
  readonly produceBytesPerSecond?: number | undefined;
  /** Kafka: `consumer_byte_rate`. */
  readonly consumeBytesPerSecond?: number | undefined;
  /**
   * The time that a server may spend on requests, in milliseconds per second. Kafka: `request_percentage`, times 10.
   */
  readonly requestMsPerSecond?: number | undefined;
}

/** On the wire 0 means unlimited, which is the opposite of what a caller's 0 would mean. */
const limitRule = is.integer(1, Number.MAX_SAFE_INTEGER);
const quotaRules: Rules<Quota> = {
  user: is.string,
  clientId: is.string,
  produceBytesPerSecond: limitRule,
  consumeBytesPerSecond: limitRule,
  requestMsPerSecond: limitRule,
};

/** `admin.quotas`, which limits the throughput of users and clients. */
export class Quotas {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Sets one quota, or up to 1,000 atomically. Each replaces all the earlier limits of its target. Kafka:
   * `alterClientQuotas`.
   *
   * @throws INVALID_REQUEST for a quota without any limit.
   * @example
   * await client.admin.quotas.set({ user: 'billing', produceBytesPerSecond: 10_000_000 });
   */
  async set(quotas: Quota | readonly Quota[], options: CallBounds = {}): Promise<void> {
    const checked = checkEach<Quota>('a quota', quotas, quotaRules);
    if (checked.some(({ user: _user, clientId: _clientId, ...limits }) => Object.keys(limits).length === 0)) {
      throw new DomainError('INVALID_REQUEST', 'a quota needs at least one limit; to remove a quota, delete it');
    }
    await this.#send('set', checked, options);
  }

  /** Removes the quotas of the given targets, if they have any. `{}` is the default quota. */
  async delete(targets: QuotaTarget | readonly QuotaTarget[], options: CallBounds = {}): Promise<void> {
    const checked = checkEach<Quota>('a quota', targets, quotaRules).map(({ user, clientId }) => ({
      user,
      clientId,
    }));
    if (checked.length > 0) await this.#send('delete', checked, options);
  }

  /** Returns the quotas, ordered by user and client ID. The read is linearizable. Kafka: `describeClientQuotas`. */
  async list(options: CallBounds = {}): Promise<readonly Quota[]> {
    const request = { clientId: this.#calls.clientId };
    const { quotas } = await this.#calls.idempotent(checkBounds('quotas.list()', options), async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listQuotas, request, call), 'list quotas'),
    );
    return quotas.map(quotaFromWire);
  }

  async #send(verb: 'set' | 'delete', quotas: readonly Quota[], options: CallBounds): Promise<void> {
    const bounds = checkBounds(`quotas.${verb}()`, options);
    const request = { clientId: this.#calls.clientId, quotas: quotas.map(toWire) };
    const { metadataVersion } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.setQuotas, request, call), `${verb} quotas`),
    );
    this.#calls.noteVersion(metadataVersion);
  }
}

function toWire(quota: Quota) {
  const { user = '', clientId = '', produceBytesPerSecond = 0, consumeBytesPerSecond = 0, requestMsPerSecond } = quota;
  return {
    user,
    clientId,
    produceBytesPerSecond: BigInt(produceBytesPerSecond),
    consumeBytesPerSecond: BigInt(consumeBytesPerSecond),
    ...(requestMsPerSecond !== undefined && { requestTimePerSecond: toDuration(requestMsPerSecond) }),
  };
}

export function quotaFromWire(quota: WireQuota): Quota {
  const { user, clientId, produceBytesPerSecond, consumeBytesPerSecond, requestTimePerSecond } = quota;
  return {
    ...(user !== '' && { user }),
    ...(clientId !== '' && { clientId }),
    ...(produceBytesPerSecond > 0n && { produceBytesPerSecond: Number(produceBytesPerSecond) }),
    ...(consumeBytesPerSecond > 0n && { consumeBytesPerSecond: Number(consumeBytesPerSecond) }),
    ...(requestTimePerSecond !== undefined && { requestMsPerSecond: durationMs(requestTimePerSecond) }),
  };
}

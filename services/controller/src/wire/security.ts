/**
 * Validates the users, ACLs and quotas in admin requests and converts them to metadata entries. Throws INVALID_REQUEST.
 */
import { create } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import {
  type Acl,
  type Quota,
  QuotaSchema,
  type RotatePasswordRequest,
  type ScramUser,
  ScramUserSchema,
  type UpsertScramUserRequest,
} from '@fleetmq/gen/controller/admin';
import type { AclEntry, QuotaEntry, UserEntry } from '@fleetmq/metadata';
import { keptPassword } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { checkAcl } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';

const scramMechanism = 'SCRAM-SHA-256';
const perRequestMax = 1_000;
const keyBytes = 32;
const sha512KeyBytes = 64;
const keepMaxMs = 30 * 86_400_000;

export function userFromProto(request: Omit<UpsertScramUserRequest, '$typeName'>): UserEntry {
  const { name, mechanism, salt, storedKey, serverKey } = request;
  const iterations = request.iterations === 0 ? 600_000 : request.iterations;
  check(
    /^\P{Cc}{1,249}$/u.test(name) && name !== '*',
    `invalid user name ${JSON.stringify(name.slice(0, 80))}: expected 1 to 249 printable characters`,
  );
  check(
    !/^(CN=|oidc:)/.test(name),
    'user names that begin with "CN=" or "oidc:" are reserved for certificates and OIDC',
  );
  check(!name.startsWith('User:'), 'give the user name without "User:", which only ACLs need');
  check(mechanism === '' || mechanism === scramMechanism, `the mechanism must be ${scramMechanism}`);
  check(iterations >= 4_096 && iterations <= 10_000_000, `iterations must be 4,096 to 10,000,000, not ${iterations}`);
  check(salt.length >= 16 && salt.length <= 128, `the salt must have 16 to 128 bytes, not ${salt.length}`);
  check(
    storedKey.length === keyBytes && serverKey.length === keyBytes,
    `stored_key and server_key must have ${keyBytes} bytes`,
  );
  const sha512 = request.sha512 && { storedKey: request.sha512.storedKey, serverKey: request.sha512.serverKey };
  check(
    sha512 === undefined || (sha512.storedKey.length === sha512KeyBytes && sha512.serverKey.length === sha512KeyBytes),
    `the keys in sha512 must have ${sha512KeyBytes} bytes`,
  );
  return { kind: 'user', name, iterations, salt, storedKey, serverKey, ...(sha512 && { sha512 }), version: 0 };
}

export function rotationFromProto(request: RotatePasswordRequest): { user: UserEntry; keepMs: number } {
  const keepMs = durationFromProto(request.keepPrevious, 'keep_previous') ?? 0;
  check(keepMs >= 1 && keepMs <= keepMaxMs, `the previous password can be kept for 1 ms to 30 days, not ${keepMs} ms`);
  return { user: userFromProto({ ...request, mechanism: scramMechanism }), keepMs };
}

export function userToProto(user: UserEntry, wallMs: number): ScramUser {
  const { name, iterations } = user;
  const kept = keptPassword(user, wallMs);
  const rotation = kept && { previousPasswordExpiresAt: timestampFromMs(kept.expiresAtMs) };
  return create(ScramUserSchema, { name, iterations, mechanism: scramMechanism, ...rotation });
}

export function aclsFromProto(acls: readonly Acl[]): AclEntry[] {
  checkCount('ACLs', acls);
  return acls.map((acl) => ({ kind: 'acl', ...checkAcl(acl), sequence: 0 }));
}

export function quotasFromProto(quotas: readonly Quota[]): QuotaEntry[] {
  checkCount('quotas', quotas);
  return quotas.map(({ user, clientId, requestTimePerSecond: time, ...rates }) => {
    check(
      user.length <= 512 && clientId.length <= 249,
      "a quota's user can have 512 characters, and its client ID 249",
    );
    check(
      !user.startsWith('User:') && user !== '*',
      'a quota names its user without "User:", and the default with no name',
    );
    const limits = {
      produceBytesPerSecond: Number(rates.produceBytesPerSecond),
      consumeBytesPerSecond: Number(rates.consumeBytesPerSecond),
      requestMsPerSecond: time === undefined ? 0 : Number(time.seconds) * 1e3 + time.nanos / 1e6,
    };
    check(
      Object.values(limits).every((limit) => limit >= 0 && limit <= Number.MAX_SAFE_INTEGER),
      "a quota's limits must be between 0 and 2^53",
    );
    return { kind: 'quota', user, clientId, ...limits };
  });
}

export function quotaToProto(quota: QuotaEntry): Quota {
  const ms = quota.requestMsPerSecond;
  return create(QuotaSchema, {
    user: quota.user,
    clientId: quota.clientId,
    produceBytesPerSecond: BigInt(quota.produceBytesPerSecond),
    consumeBytesPerSecond: BigInt(quota.consumeBytesPerSecond),
    ...(ms > 0 && {
      requestTimePerSecond: { seconds: BigInt(Math.floor(ms / 1e3)), nanos: Math.round((ms % 1e3) * 1e6) },
    }),
  });
}

function checkCount(what: string, { length }: readonly unknown[]): void {
  check(length >= 1 && length <= perRequestMax, `a request must have 1 to ${perRequestMax} ${what}, not ${length}`);
}

function check(condition: boolean, message: string): void {
  if (!condition) throw new DomainError('INVALID_REQUEST', message);
}

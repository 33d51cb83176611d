/** The users who log in with a password. The client derives each credential, so the cluster never sees a password. */
import { durationFromMs, timestampDate } from '@bufbuild/protobuf/wkt';
import { AuthService } from '@fleetmq/gen/client/auth';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { deriveCredential, fetchParameters, scramMechanism } from '@fleetmq/security/scram';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody, toClientError } from '../rpc/errors.ts';
import { type AclListing, completeAcl, type LockoutOptions, lockoutRules } from './acls.ts';
import { countRule } from './arguments.ts';
import type { AdminCalls } from './calls.ts';
import { type Quota, quotaFromWire } from './quotas.ts';

export interface SetUserOptions extends CallBounds {
  /**
   * PBKDF2 rounds, from 4,096 to 10,000,000. Default 600,000. More rounds make a stolen credential harder to crack, and
   * the first login of each client slower.
   */
  readonly iterations?: number | undefined;
  /**
   * Keeps accepting an existing user's previous password and its tokens for this long, up to 30 days, so that clients can
   * switch without an outage. The user's `iterations` stay as they are. Default: 0.
   */
  readonly keepPreviousMs?: number | undefined;
}

export interface UserListing {
  /** ACLs refer to the user as `User:NAME`. */
  readonly name: string;
  /** Always `SCRAM-SHA-256`. */
  readonly mechanism: string;
  /** The number of PBKDF2 iterations with which the password's keys were derived. */
  readonly iterations: number;
  /** Present while the previous password is still accepted. */
  readonly previousPasswordExpiresAt?: Date;
}

/** What already named a user when it was created, such as the rules of a deleted user with that name. It applies to the new user. */
export interface Inheritance {
  /** The ACLs for `User:NAME`, up to 1,000. Those for `User:*` apply too, and are not listed. */
  readonly inheritedAcls: readonly AclListing[];
  /** The quotas that name the user, up to 1,000. */
  readonly inheritedQuotas: readonly Quota[];
}

const keepMaxMs = 30 * 86_400_000;

/** `admin.users`, which creates, lists and deletes the users who log in with a password. */
export class Users {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Creates a user, or changes a user's password and thereby revokes the user's tokens, unless `keepPreviousMs` delays that. Setting the same password with
   * the same `iterations` again keeps the tokens, and only lets an older password work with SCRAM-SHA-512 too.
   * Returns the ACLs and quotas that a new user inherits, and does so again if the call is repeated. Kafka:
   * `alterUserScramCredentials`.
   *
   * @throws INVALID_REQUEST for an empty password, a name that begins with `User:`, `CN=` or `oidc:`, or a new one with a space at either end.
   * @example
   * await client.admin.users.set('billing', process.env.BILLING_PASSWORD);
   */
  async set(name: string, password: string, options: SetUserOptions = {}): Promise<Inheritance> {
    checkArgument('name', name, is.string);
    checkArgument('password', password, is.secret(is.string));
    const {
      iterations,
      keepPreviousMs = 0,
      ...bounds
    } = checkCall('users.set()', options, { iterations: countRule, keepPreviousMs: is.integer(0, keepMaxMs) });
    const isRotation = keepPreviousMs > 0;
    const current = await this.#parametersOf(name, bounds, isRotation);
    const credential = await deriveCredential(password, {
      iterations: iterations ?? (isRotation ? current?.iterations : undefined),
      salt: current?.salt,
    });
    const sha512 = await deriveCredential(password, { ...credential, hash: 'SHA-512' });
    const request = { clientId: this.#calls.clientId, name, ...credential, sha512 };
    const { rotatePassword, upsertScramUser } = AdminService.method;
    const stored = await this.#calls.idempotent(bounds, async (channel, call) => {
      const response = isRotation
        ? await channel.unary(rotatePassword, { ...request, keepPrevious: durationFromMs(keepPreviousMs) }, call)
        : await channel.unary(upsertScramUser, { ...request, mechanism: scramMechanism }, call);
      return checkBody(response, `set user ${name}`);
    });
    this.#calls.noteVersion(stored.metadataVersion);
    if (!('inheritedAcls' in stored)) return { inheritedAcls: [], inheritedQuotas: [] };
    return {
      inheritedAcls: stored.inheritedAcls.map(completeAcl),
      inheritedQuotas: stored.inheritedQuotas.map(quotaFromWire),
    };
  }

  /**
   * Stops accepting the password that `keepPreviousMs` has kept, if there is one, and revokes its tokens.
   *
   * @throws USER_NOT_FOUND.
   */
  async revokePreviousPassword(name: string, options: CallBounds = {}): Promise<void> {
    checkArgument('name', name, is.string);
    const bounds = checkBounds('users.revokePreviousPassword()', options);
    const request = { clientId: this.#calls.clientId, name };
    const { metadataVersion } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.revokePreviousPassword, request, call), `user ${name}`),
    );
    this.#calls.noteVersion(metadataVersion);
  }

  /**
   * Deletes a user, which revokes the user's tokens and ends the user's open streams. ACLs and quotas that name the
   * user remain, and would apply to a new user of the same name.
   *
   * @throws USER_NOT_FOUND, or LAST_ADMINISTRATOR if it would leave no administrator.
   */
  async delete(name: string, options: LockoutOptions = {}): Promise<void> {
    checkArgument('name', name, is.string);
    const { confirmLockout = false, ...bounds } = checkCall('users.delete()', options, lockoutRules);
    const request = { clientId: this.#calls.clientId, name, confirmLockout };
    const response = await this.#calls.change('USER_NOT_FOUND', bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.deleteScramUser, request, call), `delete user ${name}`),
    );
    if (response !== undefined) this.#calls.noteVersion(response.metadataVersion);
  }

  /** Returns the users, ordered by name. The read is linearizable. Kafka: `describeUserScramCredentials`. */
  async list(options: CallBounds = {}): Promise<readonly UserListing[]> {
    const request = { clientId: this.#calls.clientId };
    const { users } = await this.#calls.idempotent(checkBounds('users.list()', options), async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listScramUsers, request, call), 'list users'),
    );
    return users.map(({ name, mechanism, iterations, previousPasswordExpiresAt: expiry }) => ({
      name,
      mechanism,
      iterations,
      ...(expiry && { previousPasswordExpiresAt: timestampDate(expiry) }),
    }));
  }

  /**
   * A user keeps one salt, so that the same password gives the same credential, which the cluster recognizes. Returns
   * undefined if the cluster refuses the login, as in open mode, where there are no sessions to keep.
   */
  async #parametersOf(name: string, bounds: CallBounds, isRotation: boolean) {
    return await this.#calls.idempotent(bounds, (channel, call) =>
      fetchParameters(name, (request) => channel.unary(AuthService.method.authenticate, request, call)).catch(
        (thrown) => {
          const error = toClientError(thrown);
          // LIMIT_EXCEEDED means that someone is failing to log in as the user, which must not delay a new password.
          // Only a rotation cannot do without the salt.
          if (error.retriable && (isRotation || error.code !== 'LIMIT_EXCEEDED')) throw error;
          return undefined;
        },
      ),
    );
  }
}

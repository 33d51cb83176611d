/** Checks the options of `createToken`. A mistake in an end user's token could give away other users' data. */
import type { Grant as GrantMessage } from '@fleetmq/gen/client/auth';
import { type CallBounds, checkArgument, checkCall } from '../options/call-bounds.ts';
import { checkOptions, is } from '../options/check-options.ts';
import { type Complete, checkEach, completeGrant, type Grant, grantRules, grantToProto } from './grants.ts';

/** READ, WRITE, DELETE or ALL for some keys of a topic or queue. Set exactly one of `key`, `keyPrefix` and `keysFrom`. */
export interface KeyGrant extends Pick<Grant, 'operation' | 'prefixed'> {
  readonly resourceType: 'key';
  /** The topic or queue. */
  readonly resourceName: string;
  /** One key, of 1 to 256 printable characters. It is compared with the encoded key, as UTF-8. */
  readonly key?: string | undefined;
  /** Every key that begins with this. End it with a separator that no user's ID contains, as in `${id}/`. */
  readonly keyPrefix?: string | undefined;
  /**
   * A table whose row `SUBJECT/KEY` grants `KEY` for as long as the row exists. The token needs a subject without `/`, and must
   * not be able to write that table.
   */
  readonly keysFrom?: string | undefined;
  /** With `keysFrom`: the row also grants every key that begins with `KEY` and this, such as `ROOM/USER` for `'/'`. */
  readonly keySeparator?: string | undefined;
}

export interface CreateTokenOptions extends CallBounds {
  /** What the token may do, as 1 to 32 grants. The caller's ACLs limit it further. */
  readonly scope: readonly (Grant | KeyGrant)[];
  /** The end user that the token is for, in 1 to 256 printable characters. Quotas count by it, and its records have it. */
  readonly subject?: string;
  /** Default 15 minutes. The gateway's `security.token-max-ms` is the maximum, by default 24 hours. */
  readonly lifetimeMs?: number | undefined;
}

type CheckedOptions = Omit<CreateTokenOptions, 'scope'> & {
  readonly scope: (ReturnType<typeof grantToProto<Complete<Grant>>> | (KeyGrant & { prefixed: boolean }))[];
};

const scopeRule = is.rule('a list of { operation, resourceType, resourceName }', Array.isArray);
const text = is.rule('a string that is not empty', (value) => is.string.accepts(value) && value !== '');
const isKeyGrant = (grant: unknown): grant is KeyGrant => String(Object(grant).resourceType).toLowerCase() === 'key';

/** Throws INVALID_REQUEST. The result's grants are in the form of the request. */
export function checkTokenOptions(options: CreateTokenOptions): CheckedOptions {
  const { scope, subject } = Object(options);
  const rules = { scope: is.anything, subject: text, lifetimeMs: is.number(1) };
  const checked = checkCall('createToken()', options, rules);
  checkArgument('scope', scope, scopeRule);
  if ('subject' in options) checkArgument('subject', subject, text);
  const check = (grant: Grant | KeyGrant): CheckedOptions['scope'] =>
    isKeyGrant(grant)
      ? [checkKeyGrant(grant)]
      : checkEach<Grant>('a grant in scope', [grant], grantRules).map(completeGrant).map(grantToProto);
  return { ...checked, scope: [...checked.scope].flatMap(check) };
}

function checkKeyGrant(grant: KeyGrant): KeyGrant & { prefixed: boolean } {
  const { partitions: _, ...shared } = grantRules;
  const rules = { ...shared, key: text, keyPrefix: text, keysFrom: text, keySeparator: text };
  const checked = checkOptions('a key grant', grant, rules, { code: 'INVALID_REQUEST' });
  checkArgument("a key grant's key or keyPrefix", checked.key ?? checked.keyPrefix ?? checked.keysFrom, text);
  return { ...checked, prefixed: checked.prefixed ?? false };
}

/** Converts a grant that the cluster has validated. */
export function scopeGrantOf(grant: GrantMessage): Complete<Grant> {
  const { key, keyPrefix, keysFrom, keySeparator } = grant;
  const keys = Object.entries({ key, keyPrefix, keysFrom, keySeparator }).filter(([, value]) => value !== undefined);
  return { ...completeGrant(grant), ...Object.fromEntries(keys) };
}

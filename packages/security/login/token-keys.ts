/**
 * Signs and verifies with the token keys in the metadata. A sealed message is the key ID (4 bytes, big-endian), a payload
 * in the clear, and an HMAC-SHA-256 of its purpose and those two. The purpose keeps a SCRAM conversation, which anyone
 * can obtain, from being used as a token. A payload is never decoded before its signature is verified.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { SecurityView, TokenKeyEntry } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';

/** This key never signs and is never rotated, so that the salt of an unknown user never changes. */
export const saltKeyId = 0;

type Purpose = 'token' | 'end-user-token' | 'scram' | 'salt';

const idBytes = 4;
const macBytes = 32;

export class TokenKeys {
  readonly #security: () => SecurityView;

  constructor(security: () => SecurityView) {
    this.#security = security;
  }

  /** Throws NOT_AVAILABLE until the controllers have created the keys, as `fakeSalt` does. */
  seal(purpose: Purpose, payload: Uint8Array): Buffer {
    const key = this.#require(this.#newestId);
    const signed = Buffer.concat([Buffer.alloc(idBytes), payload]);
    signed.writeUInt32BE(key.keyId);
    return Buffer.concat([signed, mac(key, purpose, signed)]);
  }

  /** Returns the payload, or undefined unless the message was sealed for this purpose with a current key. */
  open(purpose: Purpose, sealed: Uint8Array): Uint8Array | undefined {
    const keyId = keyIdOf(sealed);
    const key = keyId === saltKeyId ? undefined : this.#security().get({ kind: 'token-key', keyId });
    if (key === undefined) return undefined;
    const signed = sealed.subarray(0, -macBytes);
    const isIntact = timingSafeEqual(mac(key, purpose, signed), sealed.subarray(-macBytes));
    return isIntact ? signed.subarray(idBytes) : undefined;
  }

  /** Whether the message names a key that is newer than any that this node has received. */
  isNewer(sealed: Uint8Array): boolean {
    return keyIdOf(sealed) > (this.#newestId ?? saltKeyId);
  }

  /** The salt to report for a user who does not exist. It is the same on every node. */
  fakeSalt(name: string): Uint8Array {
    return mac(this.#require(saltKeyId), 'salt', Buffer.from(name)).subarray(0, 16);
  }

  get #newestId(): number | undefined {
    const ids = this.#security()
      .list('token-key')
      .map(({ keyId }) => keyId);
    return ids.length === 0 ? undefined : Math.max(...ids);
  }

  #require(keyId: number | undefined): TokenKeyEntry {
    const key = keyId === undefined ? undefined : this.#security().get({ kind: 'token-key', keyId });
    if (key !== undefined) return key;
    const text = 'the cluster has no token keys yet: the controllers create them in secured mode';
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
  }
}

/** A message that is too short gets the one ID that verifies nothing. */
function keyIdOf(sealed: Uint8Array): number {
  return sealed.length < idBytes + macBytes ? saltKeyId : Buffer.from(sealed.subarray(0, idBytes)).readUInt32BE();
}

function mac({ secret }: TokenKeyEntry, purpose: Purpose, bytes: Uint8Array): Buffer {
  return createHmac('sha256', secret).update(`${purpose}\0`).update(bytes).digest();
}

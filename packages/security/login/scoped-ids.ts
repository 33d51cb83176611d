/** Keeps the IDs that end users choose apart. */
import { hash } from 'node:crypto';
import type { Subject } from '@fleetmq/security';
import { ownerOf } from '@fleetmq/security';

/** Replaces an end user's idempotency key or job ID with one that no other caller's has. It is stored, so it must not change. */
export function scopedId(owner: Pick<Subject, 'principal' | 'endUser'>, id: string): string {
  return `fleetmq:${hash('sha256', JSON.stringify([ownerOf(owner), id]), 'base64url').slice(0, 24)}`;
}

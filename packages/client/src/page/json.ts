/** Writes fields in protobuf's JSON form (https://protobuf.dev/programming-guides/json). `watch/link.ts` reads them. */
import { toLatin1 } from '@fleetmq/shared';

export function toBase64(bytes: Uint8Array): string {
  return btoa(toLatin1(bytes));
}

export function toDurationText(ms: number): string {
  return `${(Math.ceil(ms) / 1000).toFixed(3)}s`;
}

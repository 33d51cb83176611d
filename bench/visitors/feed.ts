/** What the visitors and their servers agree on. */

/** Visitors follow either their own key and a shared one, or the whole topic. */
export type Feed = 'keys' | 'public';

export const topic = 'feed';
export const partitionCount = 3;
export const everyone = 'everyone';
export const watchType = 'application/connect+json';
export const envelopeBytes = 5;

export function visitorName(index: number): string {
  return `visitor-${index}`;
}

/** Each key's records are numbered from 0. */
export function numberedValue(number: number, bytes: number): Uint8Array {
  return Buffer.from(String(number).padEnd(bytes));
}

export function envelope(message: Uint8Array): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(envelopeBytes), message]);
  bytes.writeUInt32BE(message.length, 1);
  return bytes;
}

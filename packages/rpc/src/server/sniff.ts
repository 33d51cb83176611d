/** Recognizes a connection's protocol by its first bytes. */
import type { Socket } from 'node:net';
import { peerDeadline } from './peer-deadline.ts';

export type Protocol = 'http1' | 'http2' | 'kafka';

const preface = 'PRI';

/** Peeks at the first bytes and calls `onProtocol` once. Returns a function that cancels the detection. */
export function sniffProtocol(
  socket: Socket,
  timeoutMs: number,
  onProtocol: (protocol: Protocol | 'other') => void,
): () => void {
  let head: Buffer = Buffer.alloc(0);
  const cancelDeadline = peerDeadline(timeoutMs, () => decide('other'));
  const look = (): void => {
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) return;
    head = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    const protocol = protocolOf(head);
    if (protocol !== undefined) decide(protocol);
  };
  const stop = (): void => {
    cancelDeadline();
    socket.off('readable', look);
  };
  const decide = (protocol: Protocol | 'other'): void => {
    stop();
    if (head.length > 0) socket.unshift(head);
    onProtocol(protocol);
  };
  socket.on('readable', look);
  return stop;
}

/**
 * Returns undefined if more bytes are needed. HTTP/1.1 methods are upper-case letters, and empty lines may precede them.
 * A Kafka request starts with its big-endian size, and no client's first is as large as 16 MiB.
 */
function protocolOf(head: Buffer): Protocol | 'other' | undefined {
  if (head[0] === 0) return 'kafka';
  const start = head.toString('latin1', 0, preface.length);
  if (start === preface) return 'http2';
  if (preface.startsWith(start)) return undefined;
  return /^[A-Z\r\n]/.test(start) ? 'http1' : 'other';
}

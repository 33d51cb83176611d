/** Distinguishes a stream that this server ended from one that its caller cancelled, let time out or lost. */
import { type ErrorName, isDomainError } from '@fleetmq/shared';
import type { RawContext } from '../call/routes.ts';
import type { PeerConnection } from './connection.ts';

const serverReasons: ReadonlySet<ErrorName> = new Set(['LIMIT_EXCEEDED', 'REQUEST_TOO_LARGE', 'SHUTTING_DOWN']);
const abandoned = new WeakSet<PeerConnection>();

/** Call this before destroying a connection, whose calls then fail as if the client had closed it. */
export function markAbandoned(connection: PeerConnection): void {
  abandoned.add(connection);
}

/** For a handler whose stream is ending. If the signal has not aborted, the handler or a wrapper has ended it. */
export function isEndedByServer({ signal, connection }: Pick<RawContext, 'signal' | 'connection'>): boolean {
  if (!signal.aborted || abandoned.has(connection)) return true;
  return isDomainError(signal.reason) && serverReasons.has(signal.reason.code);
}

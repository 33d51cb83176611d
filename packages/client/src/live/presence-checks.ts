/** Checks the arguments of `presence` and `set`, for both clients. Mistakes are INVALID_REQUEST. */
import { DomainError, stateLengthMax } from '@fleetmq/shared';
import { checkArgument, invalid, nameRule } from '../options/call-bounds.ts';
import { checkOptionsTersely, is } from '../options/check-options.ts';
import type { OwnState, PresenceTarget } from './presence-types.ts';

export function checkTarget({ topic, room, options }: PresenceTarget): void {
  checkArgument('topic', topic, nameRule);
  checkArgument('room', room, nameRule);
  const { subject } = checkOptionsTersely('presence()', options, { subject: is.string }, invalid);
  if (subject) checkArgument('subject', subject, nameRule);
}

export function checkOwnState({ json = '', options }: OwnState): void {
  checkOptionsTersely('set()', options, { forMs: is.number(1) }, invalid);
  if (json.length > stateLengthMax)
    throw new DomainError('INVALID_REQUEST', `a presence state can have at most ${stateLengthMax} characters of JSON`);
}

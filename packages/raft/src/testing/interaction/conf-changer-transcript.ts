/**
 * Runs transcripts of configuration changes without any nodes. The commands are `simple`, `enter-joint autoleave=` and
 * `leave-joint`, with the changes in the body. Each file evolves one configuration, starting from the empty one. The
 * last log index starts at 0 and increases with every command, even a failed one, so a new member's probe index shows
 * when it was added.
 */
import { DomainError, isDomainError, type LogIndex } from '@fleetmq/shared';
import type { Command } from '@fleetmq/shared/transcript';
import {
  type ChangerInput,
  type ChangerResult,
  changeSimple,
  enterJoint,
  leaveJoint,
} from '../../membership/conf-changer.ts';
import { describeConfig, describeProgressMap } from '../../membership/describe-config.ts';
import { noIndex, shift } from '../../messages.ts';
import { emptyConfig } from '../../tracker.ts';
import { parseChanges } from './commands.ts';

/** Returns a function that runs one file's commands, one per call. */
export function createConfChangerRunner(): (command: Command) => string {
  let current: ChangerResult = { config: emptyConfig, progress: new Map() };
  let lastIndex: LogIndex = noIndex;
  return (command) => {
    const limits = { lastIndex, maxInflightMsgs: 10, maxInflightBytes: Number.POSITIVE_INFINITY };
    lastIndex = shift(lastIndex, 1);
    try {
      current = change({ ...limits, ...current }, command);
    } catch (error) {
      if (isDomainError(error)) return `${error.message}\n`;
      throw error;
    }
    return `${describeConfig(current.config)}\n${describeProgressMap(current.progress)}`;
  };
}

function change(input: ChangerInput, { name, args, input: body }: Command): ChangerResult {
  const changes = parseChanges(body);
  if (name === 'simple') return changeSimple(input, changes);
  if (name === 'enter-joint') {
    const autoLeave = args.find(({ key }) => key === 'autoleave')?.values[0] === 'true';
    return enterJoint(input, autoLeave, changes);
  }
  if (name !== 'leave-joint') throw new DomainError('INVALID_REQUEST', 'unknown command');
  if (changes.length > 0) throw new DomainError('INVALID_REQUEST', 'this command takes no input');
  return leaveJoint(input);
}

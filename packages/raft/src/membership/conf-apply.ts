/** Applies one change to the active configuration: a simple change, or entering or leaving a joint configuration. */

import type { RaftCore } from '../core.ts';
import { entersJoint, type JointConfChange, leavesJoint } from './conf-change.ts';
import { type ChangerResult, changeSimple, enterJoint, leaveJoint } from './conf-changer.ts';

/**
 * Returns the configuration after the change, without modifying the core. Throws INVALID_REQUEST if the change cannot
 * be applied.
 */
export function applyToConfig(core: RaftCore, change: JointConfChange): ChangerResult {
  const input = {
    config: core.tracker.config,
    progress: core.tracker.progress,
    lastIndex: core.log.lastIndex(),
    maxInflightMsgs: core.config.maxInflightMsgs,
    maxInflightBytes: core.config.maxInflightBytes,
  };
  if (leavesJoint(change)) return leaveJoint(input);
  const entering = entersJoint(change);
  if (entering !== undefined) return enterJoint(input, entering.autoLeave, change.changes);
  return changeSimple(input, change.changes);
}

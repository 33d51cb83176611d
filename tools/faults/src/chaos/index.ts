export { formatSummary as formatFleetSummary } from '../trial/report.ts';
export { missingFleetRequirement } from './fleet/requirements.ts';
export { runFleetChaos } from './fleet/run.ts';
export { formatGroupSummary } from './groups/report.ts';
export { runGroupChaos } from './groups/run.ts';

export { formatSummary } from './report.ts';
export { missingRequirement } from './requirements.ts';
export { runChaos } from './run.ts';
export { claimSlot } from './slot.ts';
export { mountSmallDisk } from './small-disk.ts';

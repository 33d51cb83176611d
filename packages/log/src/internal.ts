/** What only our own packages share. Any release may change it. */
export { DamagedRangeError, type OffsetRange } from './damage/damage.ts';

/** What only our own packages share. Any release may change it. */
export { type Damage, DamagedRangeError, type OffsetRange } from './damage/damage.ts';

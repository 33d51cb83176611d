/** Writes the audit lines of erasures, also in open mode. They never have a key or a value, because a key can be a name. */
import type { ErasureSelector } from '@fleetmq/gen/common/types';
import { auditSourceOf, type CallValues } from '@fleetmq/security/gate';
import type { Logger } from '@fleetmq/shared';

interface ErasureCall {
  readonly topic: string;
  readonly partition?: number;
  readonly selector: Pick<ErasureSelector, 'subjects' | 'keys' | 'keyPrefixes'> | undefined;
  /** Set if the request names one record, or the end of a key's range. */
  readonly offset?: number;
  readonly beforeOffset?: number;
  /** Set for a search: what this call has erased, and whether it was the last. */
  readonly count?: number;
  readonly isComplete?: boolean;
}

export type ErasureAudit = (call: CallValues, erasure: ErasureCall) => void;

/** The last line of a search names all its subjects. */
const repeatedMax = 10;

/** A search takes many calls. Only the last, and those that erase something, get a line. */
export function erasureAudit(logger: Logger): ErasureAudit {
  return (call, { selector, ...fields }) => {
    if (fields.count === 0 && !fields.isComplete) return;
    const { subjects = [], keys = [], keyPrefixes = [] } = selector ?? {};
    const erasedSubjects = fields.isComplete === false ? subjects.slice(0, repeatedMax) : subjects;
    const selected = { erasedSubjects, keyCount: keys.length, keyPrefixCount: keyPrefixes.length };
    logger.info({ audit: true, ...auditSourceOf(call), ...fields, ...selected }, 'data erased');
  };
}

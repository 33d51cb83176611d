/**
 * Decides how long a group ID or a transactional ID may be. Kafka's frameworks build these from names that their users choose.
 *
 * Invariant: a long ID is stored only from metadata.version 24, because an older coordinator refuses every call that names it.
 */

const shortLengthMax = 249;
/** Every release reads this many bytes of such an ID in a Produce or Subscribe request. */
const longBytesMax = 1_024;

const encoder = new TextEncoder();

/** Returns what is wrong with the ID, as a phrase that follows its name, or undefined if it is valid. */
export function coordinatedIdFault(id: string, allowsLongIds: boolean): string | undefined {
  if (id === '') return 'is empty';
  if (id.length <= shortLengthMax) return undefined;
  if (!allowsLongIds) return `has ${id.length} characters; below metadata.version 24, the limit is ${shortLengthMax}`;
  const fits = id.length <= longBytesMax && encoder.encode(id).length <= longBytesMax;
  return fits ? undefined : `has ${id.length} characters; the limit is ${longBytesMax} bytes of UTF-8`;
}

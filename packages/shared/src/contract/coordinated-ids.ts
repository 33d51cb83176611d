/** Decides how long a group ID or a transactional ID may be. Kafka's frameworks build these from names that their users choose. */

const bytesMax = 1_024;

const encoder = new TextEncoder();

/** Returns what is wrong with the ID, as a phrase that follows its name, or undefined if it is valid. */
export function coordinatedIdFault(id: string): string | undefined {
  if (id === '') return 'is empty';
  // A UTF-16 code unit takes at most three bytes.
  const fits = 3 * id.length <= bytesMax || (id.length <= bytesMax && encoder.encode(id).length <= bytesMax);
  return fits ? undefined : `has ${id.length} characters; the limit is ${bytesMax} bytes of UTF-8`;
}

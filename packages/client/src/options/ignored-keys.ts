/** Warns of a key that a call ignores although the caller may expect it to work, once for each call and key. */
const warned = new Set<string>();
/** Later keys get no warning. */
const warningsMax = 1000;

export function hasWarnedOf(call: string, key: string): boolean {
  return warned.size >= warningsMax || warned.has(`${call} ${key}`);
}

export function warnOfIgnored(call: string, key: string, advice: string): void {
  if (hasWarnedOf(call, key)) return;
  warned.add(`${call} ${key}`);
  console.warn(`fleetmq: ${call} ignores ${JSON.stringify(key)}: ${advice}`);
}

/** A customer's request may fail if an outage outlasts its timeout. Any other failure is a fault. */
export const outageMessage = 'the shop is unavailable';

export function isOutage(error): boolean {
  return error.retriable === true || error.code === 'TIMEOUT' || error.message.includes(outageMessage);
}

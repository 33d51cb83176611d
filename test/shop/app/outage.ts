/** A customer's request may fail if an outage outlasts its timeout. Any other failure is a fault. */
const outageMessage = 'the shop is unavailable';

export function isOutage(error): boolean {
  return error.retriable === true || error.code === 'TIMEOUT' || error.message.includes(outageMessage);
}

/** Throws an error again in a page. It leaves the browser with only its message. */
export function report(error): never {
  throw new Error(`${isOutage(error) ? outageMessage : error.code}: ${error.message}`);
}

/**
 * The header in which a queue worker names its own end of the connection. A server that sees the same address as its peer
 * knows that no proxy is in between, so that an abrupt close comes from the worker's own kernel. The worker also promises a
 * call at least every `heartbeat_interval` while it holds jobs.
 */
export const localAddressHeader = 'fleetmq-local-address';

/** Whether two `address:port` texts are equal. A dual-stack listener reports an IPv4 peer as `[::ffff:10.0.0.1]:port`. */
export function isSameAddress(left: string, right: string): boolean {
  const plain = (address: string): string => address.replace(/[[\]]|::ffff:/g, '');
  return plain(left) === plain(right);
}

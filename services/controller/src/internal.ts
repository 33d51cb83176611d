/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { BrokerLinks } from './domain/broker-links.ts';

export type { FleetClock } from './fleet/clock.ts';
export { type Fleet, type FleetOptions, startFleet } from './fleet/fleet.ts';
export type { FleetMember } from './fleet/seat.ts';
export type { Settings } from './fleet/settings.ts';
export { mainOf, startTestFleet, type TestFleet, type TestFleetOptions } from './processes.ts';
export type { FleetSecurity, TestCertificateRequest } from './security.ts';

export { AccessGate } from './access-gate.ts';
export {
  auditSourceOf,
  type CallValues,
  callerHeaders,
  callerOf,
  ownCallValues,
  rightsOf,
  topicAccessOf,
  userOf,
} from './admission.ts';
export { type ClientAccess, type ClientAccessDeps, createClientAccess } from './client-access.ts';
export * from './end-user-calls.ts';
export { gateCallOf, type Handler, streamsResponses, wrapHandlers } from './handlers.ts';
export { admitCall, protectClientRoutes, protectInternalRoutes } from './protect.ts';
export type { Permission, Rule } from './rule.ts';
export { rules } from './rule-table.ts';
export { StreamGuard } from './stream-guard.ts';
export { isThrottled } from './throttle.ts';

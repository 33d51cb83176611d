/** For FleetMQ's own packages. These names may change in any release. */

export { DeadlinePassed } from './call/call.ts';
export { methodTable } from './call/method-table.ts';
export { type OnLeft, type Push, pushKey } from './call/push.ts';
export * from './call/refusals.ts';
export { retryPolicy } from './call/retry-policy.ts';
export { headerReader } from './call/routes.ts';
export { buffersOf, discardMessage, piecesOf, sizeOf, slicesOf } from './lane/frames.ts';
export { retireConnection, whenClosed } from './server/connection.ts';
export { gatewayDirectoryRoutes } from './server/gateway-directory.ts';
export { conditionToProto, nodeConditionRoutes, reportedMax } from './server/node-conditions.ts';
export { decodeRequest, onLane } from './server/on-lane.ts';
export { budgetFull, uncountedBytesMax } from './server/response-writer.ts';
export { isEndedByServer } from './server/server-ends.ts';
export { isTestedNode, testedNodeVersions } from './tested-node.ts';
export { streamHeaders } from './web/stream-headers.ts';
export { type Ending, type StreamRoute, WebCall, type WebProtocol } from './web/web-call.ts';

export { Call, type CallSource, DeadlinePassed } from './call/call.ts';
export {
  type CallEnvironment,
  createCallEnvironment,
} from './call/environment.ts';
export {
  fromConnectError,
  toConnectError,
  toDomainError,
  toErrorResponse,
} from './call/errors.ts';
export { methodTable, readRequestField, traitsOf } from './call/method-table.ts';
export { observeCalls } from './call/metrics.ts';
export { type OnLeft, type Push, pushKey } from './call/push.ts';
export * from './call/refusals.ts';
export { retryPolicy } from './call/retry-policy.ts';
export * from './call/routes.ts';
export { headerReader } from './call/routes.ts';
export { decodeRequest, typedAsRaw } from './call/typed-routes.ts';
export { type ConnectParts, connectHandler } from './connect/router.ts';

export {
  createLaneTransport,
  type LaneTransport,
  type RawBidiCall,
  type RawCallOptions,
} from './lane/client.ts';
export {
  buffersOf,
  discardMessage,
  messageLength,
  piecesOf,
  type RawMessage,
  sizeOf,
  slicesOf,
} from './lane/frames.ts';
export { createRpcPool, type RpcPool } from './lane/pool.ts';

export type { ClientTls } from './lane/session.ts';
export { createLocalTransport } from './local/transport.ts';
export { connectionKey, type PeerConnection, retireConnection, whenClosed } from './server/connection.ts';
export { DropWatch } from './server/drop-watch.ts';
export { gatewayDirectoryRoutes } from './server/gateway-directory.ts';
export {
  createHealthState,
  type HealthState,
} from './server/health-service.ts';
export type { KafkaSocket } from './server/kafka-socket.ts';
export { listenerLimitsOf, listenerSettings, observeResponses } from './server/listener-settings.ts';
export { conditionToProto, nodeConditionRoutes, reportedMax } from './server/node-conditions.ts';
export { onLane } from './server/on-lane.ts';

export { budgetFull, holdResponse, uncountedBytesMax } from './server/response-writer.ts';
export * from './server/rpc-server.ts';
export { defaultListenerLimits, type NodeHandler } from './server/rpc-server-limits.ts';

export { isEndedByServer } from './server/server-ends.ts';
export * from './server/tls.ts';
export { openTransportSecurity, type TransportSecurity } from './server/transport-security.ts';
export { isTestedNode, testedNodeVersions } from './tested-node.ts';
export { streamHeaders } from './web/stream-headers.ts';
export { type Ending, WebCall, type WebProtocol } from './web/web-call.ts';

/**
 * The header with which a gateway marks a ProduceStream that carries the unary calls of many clients. Its requests are
 * independent, so the broker responds to each as soon as it can, and a malformed one does not end the stream.
 */
export const multiplexedHeader = 'fleetmq-multiplexed';

/**
 * The header with which a gateway marks a ProduceStream of batches that it transcoded from Kafka's format. They can be
 * longer than what the client sent, so the gateway has applied `max.message.bytes` to the originals.
 */
export const transcodedHeader = 'fleetmq-transcoded';

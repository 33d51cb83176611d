/**
 * Converts producer IDs and epochs. FleetMQ's epoch has 32 bits and Kafka's has 15, so the upper 17 travel in the
 * producer ID, and a Kafka client sees a new ID when its epoch wraps, as it does with Kafka. That leaves 46 bits for the
 * ID itself, which is enough because the IDs in use are close together: the rest follows from the next one to be issued.
 */

export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

const idBits = 46;
const kafkaEpochs = 2 ** 15;

export function toKafkaIdentity({ producerId, producerEpoch }: ProducerIdentity): ProducerIdentity {
  const upper = BigInt(Math.floor(producerEpoch / kafkaEpochs)) << BigInt(idBits);
  return { producerId: upper | BigInt.asUintN(idBits, producerId), producerEpoch: producerEpoch % kafkaEpochs };
}

/** Kafka's "no producer", which is negative, becomes FleetMQ's, which is 0. */
export function fromKafkaIdentity(
  { producerId, producerEpoch }: ProducerIdentity,
  nextProducerId: bigint,
): ProducerIdentity {
  if (producerId < 0n || producerEpoch < 0) return { producerId: 0n, producerEpoch: 0 };
  const nearest = nextProducerId + BigInt.asIntN(idBits, producerId - nextProducerId);
  return {
    // Only an ID that another cluster issued can be out of range.
    producerId: nearest > 0n ? nearest : nearest + 2n ** BigInt(idBits),
    producerEpoch: Number(producerId >> BigInt(idBits)) * kafkaEpochs + producerEpoch,
  };
}

/**
 * Decodes a record's key or value, and adds the record's position to a failure. The error keeps its class, because programs
 * catch it. An error of the application's own codec also keeps its identity and its message, unless it is a plain SyntaxError.
 */
import { escapeText } from './escape.ts';
import { protobufSerdes, type Serde } from './serde.ts';

interface RecordPosition {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
}

/** `otherWay` continues the advice on how to skip the record. */
export function decodeField<Field>(
  record: RecordPosition,
  field: 'key' | 'value',
  serde: Serde<Field>,
  bytes: Uint8Array,
  otherWay = '',
): Field {
  try {
    return serde.decode(bytes);
  } catch (error) {
    const { topic, partition, offset } = record;
    const { constructor: ErrorClass, message } = Object(error) as Error;
    if (ErrorClass !== SyntaxError && !protobufSerdes.has(serde)) {
      // Node prints this property with an uncaught error.
      Reflect.set(Object(error), 'fleetmqRecord', { topic, partition, offset });
      throw error;
    }
    // The message quotes the record, so it is escaped, and the original error is not kept as a cause.
    const reason = escapeText(message);
    const position = `topic ${topic}, partition ${partition}, offset ${offset}`;
    const advice = `To skip the record, catch this error where you read record.${field}${otherWay}`;
    const located = new (ErrorClass as ErrorConstructor)(
      `${reason}: cannot decode the ${field} at ${position}. ${advice}`,
    );
    throw Object.assign(located, { fleetmqRecord: { topic, partition, offset } });
  }
}

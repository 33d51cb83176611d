import kafkajs from 'kafkajs';

/** Logs in with KafkaJS and SCRAM-SHA-512, and rejects if that is refused. */
export async function logInWithSha512({ url, security }, { username, password }): Promise<boolean> {
  const sasl = { mechanism: 'scram-sha-512', username, password } as const;
  const options = { brokers: [new URL(url).host], ssl: { ca: security.ca }, sasl, retry: { retries: 0 } };
  const admin = new kafkajs.Kafka({
    ...options,
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 60_000,
  }).admin();
  await admin.connect().finally(() => admin.disconnect());
  return true;
}

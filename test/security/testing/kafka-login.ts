import * as kafka from '@fleetmq/kafka/messages';
import kafkajs from 'kafkajs';
import { connectWire } from '../../kafka/testing/wire-client.ts';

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

/** Returns a bare client of Kafka's protocol that has logged in with a token. */
export async function connectWithToken({ url, security }, token: string) {
  const client = await connectWire(url, { ca: security.ca });
  await client.call(kafka.SaslHandshake, { mechanism: 'OAUTHBEARER' });
  await client.call(kafka.SaslAuthenticate, { authBytes: Buffer.from(`n,,\x01auth=Bearer ${token}\x01\x01`) });
  return client;
}

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChecks } from '../java/java.ts';
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: "Kafka's tools 4.4.0",
  covers: 'Topics, settings, offsets, groups, log sizes, record deletion, and ACLs over SCRAM',
  async run(context) {
    const open = await context.startCluster({ brokers: 2 });
    const secured = await context.startCluster({ secure: true });
    const { client, security } = secured.fleet;
    const alice = { user: 'alice', password: 'the-password-of-alice' };
    await client.admin.users.set(alice.user, alice.password);
    for (const [name, { user, password }] of Object.entries({ admin: security, alice })) {
      const login = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`;
      const lines = [
        'security.protocol=SASL_SSL',
        `sasl.mechanism=SCRAM-SHA-${name === 'alice' ? 512 : 256}`,
        `sasl.jaas.config=${login}`,
        'ssl.truststore.type=PEM',
        `ssl.truststore.location=${security.caFile}`,
      ];
      writeFileSync(join(context.directory, `${name}.properties`), lines.join('\n'));
    }
    await runChecks(context, 'Tools', [open.address, secured.address, context.directory]);
  },
};

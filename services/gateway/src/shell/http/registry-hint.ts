/** Explains to a client of Confluent's schema registry that it has reached a gateway, in the error format that such clients print. */
import type { FastifyInstance } from 'fastify';

const roots = ['subjects', 'schemas', 'config', 'mode', 'compatibility', 'contexts'];
const message =
  "FleetMQ does not serve Confluent's schema registry API. Run a registry such as Karapace, and set schema.registry.url to it. " +
  'The manual explains this under "Schema registries", at /docs/using/coming-from-kafka.html#schema-registries.';

export function addRegistryHint(app: FastifyInstance): void {
  for (const url of roots.flatMap((root) => [`/${root}`, `/${root}/*`])) {
    app.route({
      method: ['GET', 'POST', 'PUT', 'DELETE'],
      url,
      handler: (_request, reply) => reply.code(404).send({ error_code: 404, message }),
    });
  }
}

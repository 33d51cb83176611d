/** Connects end users to a secured cluster, with the web client and with bare stubs. */
import { setDefaultCACertificates } from 'node:tls';
import { createClient } from '@connectrpc/connect';
import { connect } from '@fleetmq/client/web';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { QueueService } from '@fleetmq/gen/client/queue';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { createLaneTransport } from '@fleetmq/rpc';

/** Grants the keys that begin with `SUBJECT/`, in every topic. */
export const ownKeys = (subject, operations = ['READ', 'WRITE']) =>
  operations.map((operation) => ({ operation, resourceType: 'key', resourceName: '*', keyPrefix: `${subject}/` }));

export function pagesOf(fleet, stack: AsyncDisposableStack) {
  const { ca } = fleet.security;
  setDefaultCACertificates([ca]);
  return async (subject, scope = ownKeys(subject), creator = fleet.client) => {
    const { token } = await creator.createToken({ ...(subject && { subject }), scope });
    const headers = () => ({ authorization: `Bearer ${token}` });
    const transport = stack.use(createLaneTransport({ baseUrl: fleet.url, tls: { ca }, headers }));
    /** The names of the calls whose next responses get lost, in order. */
    const losses: string[] = [];
    const lossy = async (url, init) => {
      const response = await fetch(url, init);
      if (!String(url).endsWith(`/${losses[0]}`)) return response;
      losses.shift();
      await response.arrayBuffer();
      throw new TypeError('the response was lost');
    };
    return {
      client: stack.use(await connect({ url: fleet.url, auth: { token: () => token }, fetch: lossy, ping: false })),
      losses,
      rpc: Object.assign(
        {},
        ...[MessageService, ProducerService, QueueService].map((each) => createClient(each, transport)),
      ),
    };
  };
}

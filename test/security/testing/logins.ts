/** Calls a secured cluster through generated stubs, so that a test controls every credential and sees every refusal. */
import { createClient } from '@connectrpc/connect';
import { AuthService } from '@fleetmq/gen/client/auth';
import { AdminService } from '@fleetmq/gen/controller/admin';
import { createLaneTransport, fromConnectError } from '@fleetmq/rpc';
import { ScramClient } from '@fleetmq/security/scram';

export const unauthenticated = { code: 'UNAUTHENTICATED', message: /the credentials are missing, invalid or expired/ };

/** One connection to a gateway or broker. */
export function openEndpoint(baseUrl, tls) {
  const transport = createLaneTransport({ baseUrl, tls });
  /** Rejects with a DomainError. */
  const call = (service, name, request, token) => {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    return createClient(service, transport)
      [name](request, { headers })
      .catch((error) => {
        throw error.name === 'ConnectError' ? fromConnectError(error) : error;
      });
  };
  const auth = (name, request = {}, token = undefined) => call(AuthService, name, request, token);
  return {
    auth,
    admin: (name, request, token) => call(AdminService, name, request, token),
    whoAmI: (token = undefined) => auth('whoAmI', {}, token),
    scram: async (user, password) =>
      tokenOf(await new ScramClient(user, password).login((request) => auth('authenticate', request))),
    plain: async (user, password) =>
      tokenOf(await auth('authenticate', { mechanism: 'PLAIN', authData: Buffer.from(`\0${user}\0${password}`) })),
    [Symbol.asyncDispose]: () => transport[Symbol.asyncDispose](),
  };
}

export function tokenOf({ sessionToken }) {
  return Buffer.from(sessionToken).toString('base64url');
}

/** Turns a call's response or status into a value that can be compared with that of another run. */
import { errorCatalogue } from '@fleetmq/shared';
import { errorOfTrailers } from '../../../../packages/rpc/src/lane/status.ts';
import { objectsIn } from '../../../lifecycle/testing/probe.ts';

export interface Outcome {
  readonly response?: object;
  /** The code in the status, or the first one inside the response. */
  readonly error?: string;
  readonly message?: string;
}

export async function outcomeOf(call: Promise<object>): Promise<Outcome> {
  try {
    const response = await call;
    const failed = objectsIn(response).find(({ errorMessage }) => errorMessage);
    return failed ? { error: failed.errorCode, message: failed.errorMessage } : { response };
  } catch (thrown) {
    const [details] = thrown.metadata?.get('grpc-status-details-bin') ?? [];
    if (details === undefined) throw thrown;
    const trailers = { 'grpc-status': String(thrown.code), 'grpc-status-details-bin': details.toString('base64') };
    return { error: errorOfTrailers(trailers).code, message: thrown.details };
  }
}

export function isRetriable({ error }: Outcome): boolean {
  return error !== undefined && errorCatalogue[error].retriable;
}

/** Returns an observation, or the error code if what it observes does not exist. */
export async function observe(observation: () => Promise<unknown>): Promise<unknown> {
  const { response, error } = await outcomeOf(observation().then((value) => ({ value })));
  return error ?? response.value;
}

/** Times and generated IDs, of which two runs share only whether they are set. A row's `resume` shows that an ID works. */
const generated =
  /^(.*Time|.*TimeMs|.*At|.*AtMs|time|timestamp|expiresIn|metadataVersion|term|run|cursor|token|sessionToken|authData|invitation|(topic|member|producer|import|invitation|restore|reassignment)Id)$/;

/** Removes what differs between any two runs, and the `omitted` fields. */
export function comparable(value: unknown, name: string, omitted: readonly string[] = []): unknown {
  const text = JSON.stringify(value ?? null, (key, inner) => {
    if (omitted.includes(key)) return undefined;
    return generated.test(key) ? Boolean(inner) : inner;
  });
  return JSON.parse(text.replaceAll(name, 'NAME'));
}

export function camelCase(field: string): string {
  return field.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase());
}

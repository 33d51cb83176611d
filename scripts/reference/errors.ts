/** Renders the page of errors from their catalogue. */
import { errorCatalogue } from '@fleetmq/shared';
import { capitalized, code, page, table } from './markdown.ts';

const introduction = `The client throws a \`DomainError\` with one of the codes below as its \`code\`, and has already retried where that is safe.
Over raw RPC, the same codes arrive in two ways. If the whole call failed, it ends with a gRPC status that has an
\`ErrorResponse\` in its details. So does a [refused write](protocol.md#refused-writes). If one partition of a read failed, the status is \`OK\` and the response has an
\`error_code\`.

*Retriable* means that the same request may succeed later. After \`TIMEOUT\`, \`NOT_ENOUGH_REPLICAS_AFTER_APPEND\` or a
broken connection, a write may have succeeded, so retry it only if it is
[idempotent](../using/guarantees.md#ordering-and-duplicates).`;

export function errorsPage(): string {
  const rows = Object.entries(errorCatalogue).map(([name, { number, status, retriable, advice }]) => [
    String(number),
    code(name),
    code(status),
    retriable ? 'yes' : 'no',
    `${capitalized(advice)}.`,
  ]);
  const errors = table(['Number', 'Code', 'gRPC status', 'Retriable', 'What to do'], rows);
  return page('Errors', 'packages/shared/src/errors/catalogue.ts', [introduction, errors]);
}

/**
 * Selects a page of transactional IDs. Pages are sorted by UTF-16 code unit, and each starts after the previous page's
 * last ID.
 */
import { DomainError } from '@fleetmq/shared';

export interface PageParams {
  readonly prefix: string;
  readonly openOnly: boolean;
  /** 0 selects the default. */
  readonly pageSize: number;
  /** The last ID of the previous page, or an empty string for the first page. */
  readonly pageToken: string;
}

const sizeDefault = 100;
const sizeMax = 10_000;

export function pageOf<
  View extends { readonly producer: { readonly transactionalId: string; readonly phase: string } },
>(
  views: readonly View[],
  { prefix, openOnly, pageSize, pageToken }: PageParams,
): { readonly page: readonly View[]; readonly nextPageToken: string } {
  if (pageSize > sizeMax)
    throw new DomainError('INVALID_REQUEST', `page_size ${pageSize} exceeds the limit of ${sizeMax}`);
  const size = pageSize === 0 ? sizeDefault : pageSize;
  const wanted = views.filter(({ producer: { transactionalId, phase } }) => {
    return transactionalId.startsWith(prefix) && transactionalId > pageToken && !(openOnly && phase === 'idle');
  });
  wanted.sort((a, b) => (a.producer.transactionalId < b.producer.transactionalId ? -1 : 1));
  const page = wanted.slice(0, size);
  const last = wanted.length > size ? page.at(-1) : undefined;
  return { page, nextPageToken: last?.producer.transactionalId ?? '' };
}

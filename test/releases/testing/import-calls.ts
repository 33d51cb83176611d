import { ImportService } from '@fleetmq/gen/client/import';

/** Calls a method of ImportService, for which the client has no API. */
export function callImport(admin, name, request) {
  return admin.callIdempotent(ImportService.method[name], request, {});
}

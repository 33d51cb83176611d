/** Makes the backend import the client from its working directory, where the archive is installed, instead of from this checkout. */
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';

const parentURL = pathToFileURL('package.json').href;

registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier, specifier.startsWith('@fleetmq/client') ? { ...context, parentURL } : context),
});

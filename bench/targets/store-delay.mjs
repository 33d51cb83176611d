/**
 * A broker preloads this to delay each HTTP/1.1 request, which it sends only to its store, by the `ms` in this module's
 * URL. A proxy would copy every byte, on the cores that are being measured.
 */
import { Agent } from 'node:http';

const delayMs = Number(new URL(import.meta.url).searchParams.get('ms'));
const { addRequest } = Agent.prototype;

Agent.prototype.addRequest = function (...parameters) {
  setTimeout(() => addRequest.apply(this, parameters), delayMs);
};

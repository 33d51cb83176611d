/** Serves the web app and its few calls. Messages do not pass through here: pages read and write them at the gateway. */
import { url } from '../common/cluster.ts';
import { startDeletions } from '../common/deletions.ts';
import { serveSite } from '../common/site.ts';
import { createRoom, createToken, deleteMessage, deleteRoom, eraseUser, invite, remove } from './rooms.ts';
import { accounts, client } from './service.ts';

const integer = (text: string): number => Number.parseInt(text, 10);

const deletions = startDeletions(client, 'chat', accounts, eraseUser);
const site = await serveSite({
  app: 'chat',
  files: ['index.html', 'style.css', 'app.tsx'].map((name) => `${import.meta.dirname}/web/${name}`),
  gatewayUrl: process.env.GATEWAY_URL ?? url,
  port: Number(process.env.PORT ?? 8000),
  accounts,
  calls: {
    '/token': createToken,
    '/delete-account': deletions.request,
    '/create': (user, field) => createRoom(user, field('name')),
    '/invite': (user, field) => invite(user, field('room'), field('user')),
    '/remove': (user, field) => remove(user, field('room'), field('user')),
    '/delete-room': (user, field) => deleteRoom(user, field('room')),
    '/delete': (user, field) =>
      deleteMessage(user, field('room'), integer(field('partition')), integer(field('offset'))),
  },
});
console.log(`open ${site.url}`);

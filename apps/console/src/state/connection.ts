import { Store } from './store.ts';

/** Whether the gateway has failed the last check. A screen's own poll can take much longer to time out. */
export const isGatewayLost: Store<boolean> = new Store(false);

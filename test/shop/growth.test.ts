import { testShop } from './shop-test.ts';

testShop('the shop grows from one server to three, and survives the loss of each', { grows: true, outageSeconds: 4 });

/** The tests of views and presence, with the page's client. */
import './live.test.ts?page';

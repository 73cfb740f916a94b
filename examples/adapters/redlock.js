// npm install ioredis redlock
// lockstep live redlock --adapter 'node redlock.js'
//
// This library does not renew by itself. So each check renews, as a worker would between two steps.
const Redis = require('ioredis');
const library = require('redlock');

const { LOCK_SERVERS, LOCK_NAME, LOCK_TTL_MS } = process.env;
const say = (text) => console.log(`lockstep: ${text}`);
const log = (error) => console.log(error.message);
const servers = LOCK_SERVERS.split(',').map((address) => new Redis(`redis://${address}`).on('error', log));
const Redlock = library.default || library;
const redlock = new Redlock(servers, { retryCount: 0 }).on('error', log).on('clientError', log);

let lock;
const verbs = {
  acquire: async () => (lock = await redlock.acquire([LOCK_NAME], Number(LOCK_TTL_MS))),
  check: async () => (lock = await lock.extend(Number(LOCK_TTL_MS))),
  release: () => (lock.release ? lock.release() : lock.unlock()),
};

require('readline').createInterface({ input: process.stdin }).on('line', (verb) => {
  verbs[verb]().then(() => say(`${verb} ok`), () => say(`${verb} no`));
});
Promise.all(servers.map((server) => server.ping())).then(() => say('ready'));

// npm install redis@5 simple-redis-mutex
// lockstep live redis --no-renewal --adapter 'node simple-redis-mutex.js'
//
// The holder has one lease. It stops by its own clock, and counts from before its request.
const { createClient } = require('redis');
const { tryLock } = require('simple-redis-mutex');

const { LOCK_SERVERS, LOCK_NAME, LOCK_TTL_MS } = process.env;
const say = (text) => console.log(`lockstep: ${text}`);
const redis = createClient({ url: `redis://${LOCK_SERVERS}` }).on('error', (error) => console.log(error.message));

let release;
let deadline;
const verbs = {
  async acquire() {
    deadline = performance.now() + LOCK_TTL_MS * 0.9;
    const [granted, undo] = await tryLock(redis, LOCK_NAME, { timeout: Number(LOCK_TTL_MS) });
    release = undo;
    return granted ? `ok ${release.fencingToken}` : 'no';
  },
  check: () => (performance.now() < deadline ? 'ok' : 'no'),
  release: () => release().then(() => 'ok'),
};

require('readline').createInterface({ input: process.stdin }).on('line', async (verb) => {
  try {
    say(`${verb} ${await verbs[verb]()}`);
  } catch (error) {
    say(`${verb} unknown ${error.message}`);
  }
});
redis.connect().then(() => say('ready'));

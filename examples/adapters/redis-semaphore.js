// npm install ioredis redis-semaphore
// lockstep live redis --adapter 'node redis-semaphore.js'
const Redis = require('ioredis');
const { Mutex } = require('redis-semaphore');

const { LOCK_HOST, LOCK_PORT, LOCK_NAME, LOCK_TTL_MS } = process.env;
const say = (text) => console.log(`lockstep: ${text}`);
const redis = new Redis(Number(LOCK_PORT), LOCK_HOST);
redis.on('error', (error) => console.log(error.message));

let mutex;
const verbs = {
  acquire() {
    mutex = new Mutex(redis, LOCK_NAME, { lockTimeout: Number(LOCK_TTL_MS), onLockLost: () => say('lost') });
    return mutex.tryAcquire();
  },
  release: () => mutex.release().then(() => true),
  check: () => mutex.isAcquired,
};

require('readline').createInterface({ input: process.stdin }).on('line', async (verb) => {
  try {
    say(`${verb} ${(await verbs[verb]()) ? 'ok' : 'no'}`);
  } catch (error) {
    say(`${verb} unknown ${error.message}`);
  }
});
redis.once('ready', () => say('ready'));

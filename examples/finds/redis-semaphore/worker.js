const fs = require('node:fs');
const { setTimeout: sleep } = require('node:timers/promises');
const Redis = require('ioredis');
const { RedlockMutex } = require('redis-semaphore');

const clients = process.env.REDIS_URLS.split(',').map(url => new Redis(url).on('error', () => {}));
// If the library notices that the lock is lost, it throws, and the process ends.
const mutex = new RedlockMutex(clients, 'report', { lockTimeout: 20000, acquireTimeout: 600000, retryInterval: 5000 });

function record(step) {
  console.log(`${step} its work; isAcquired is ${mutex.isAcquired}`);
  fs.appendFileSync(`${process.env.SHARED_DIR}/work`, `${step} ${mutex.identifier}\n`);
}

mutex.acquire().then(async () => {
  record('begins');
  await sleep(15000); // well below lockTimeout
  record('ends');
  await mutex.release();
  process.exit(0);
});

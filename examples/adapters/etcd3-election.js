// npm install etcd3
// lockstep live etcd --adapter 'node etcd3-election.js'
const { Etcd3 } = require('etcd3');

const { LOCK_SERVERS, LOCK_NAME, LOCK_TTL_MS } = process.env;
const say = (text) => console.log(`lockstep: ${text}`);
const client = new Etcd3({ hosts: LOCK_SERVERS.split(',') });
const election = client.election(LOCK_NAME, Math.ceil(LOCK_TTL_MS / 1000));

let campaign;
let leads = false;
const verbs = {
  acquire: () => new Promise((resolve, reject) => {
    const mine = (campaign = election.campaign(String(process.pid)));
    let failed = false; // a campaign can still be elected after its error
    mine.on('elected', () => failed || resolve((leads = mine === campaign)));
    mine.on('error', (error) => {
      failed = true;
      if (leads && mine === campaign) say('lost');
      reject(error);
    });
  }),
  check: () => leads,
  release() {
    leads = false;
    return campaign.resign().then(() => true);
  },
};

require('readline').createInterface({ input: process.stdin }).on('line', async (verb) => {
  try {
    say(`${verb} ${(await verbs[verb]()) ? 'ok' : 'no'}`);
  } catch (error) {
    say(`${verb} unknown ${error.message}`);
  }
});
client.get(LOCK_NAME).then(() => say('ready'));

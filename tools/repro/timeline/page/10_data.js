// The run, and functions to search it. Times are microseconds of simulated time.
// repro/timeline/page_data.cpp writes the lists. Each of their rows is a short array:
//
//   beliefs   client, lock, from, to, token, why it ended, how much later the client knew
//   grants    lock, client, from, to, token, how it ended
//   delays    lock, from, to
//   waits     lock, client, from, to
//   gaps      client, lock, from, to: the client believed that it held the lock, but it did not
//   overlaps  lock, client, client, from, to: both believed that they held the lock
//   renewals  client, sent, answered or null
//   writes    resource, at, client, token, number, fate, note, whether its token was too old
//   roles     server, from, to, role, term
//   commits   server, at, index
//   paused    process, from, to, which part of the process
//   down      process, from, to, why
//   clock     process, at, offset from simulated time
//   messages  from, to, sent, received or null, index in kinds, why it was not received
//   events    at, process, text, weight (2: a story needs it), kind

/// The run is JSON, compressed by zlib, in base64.
async function unpacked(text) {
  const bytes = Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
  return JSON.parse(await new Response(stream).text());
}

if (!window.DecompressionStream) {
  document.getElementById("title").textContent = "This browser is too old for this page. Use one from 2023 or later.";
}
const run = await unpacked(document.getElementById("run").textContent);

run.end = Math.max(1, run.end);

/// The queue of each lock after each change: [lock, at, clients in order].
function queuesFrom(waits) {
  const queues = [];
  for (const [lock, line] of groupBy(waits, 0, 2)) {
    const times = [...new Set(line.flatMap((wait) => [wait[2], wait[3]]))].sort((a, b) => a - b);
    let waiting = [];
    let next = 0;
    for (const at of times) {
      while (next < line.length && line[next][2] <= at) waiting.push(line[next++]);
      waiting = waiting.filter((wait) => wait[3] > at);
      queues.push([lock, at, waiting.map((wait) => wait[1])]);
    }
  }
  return queues;
}

const steps = run.explanation && Array.isArray(run.explanation.steps) ? run.explanation.steps : run.story;
const chain = new Set(run.chain);
const explained = run.explanation && run.violations.find((v) => v.id === run.explanation.id);
const violation = explained || run.violations.find((v) => !v.excused) || run.violations[0] || null;

function processName(id) {
  const process = run.processes[id - 1];
  return process ? process.name : id === 0 ? "world" : "process " + id;
}
function processKind(id) {
  const process = run.processes[id - 1];
  return process ? process.kind : "world";
}
/// A short name, used where the full name does not fit: "worker-a" becomes "a".
const clientNames = run.processes.filter((p) => p.kind === "client").map((p) => p.name);
const commonPrefix = workersPrefix();
function shortName(id) {
  const name = processName(id);
  return (processKind(id) === "client" && name.startsWith(commonPrefix) && name.slice(commonPrefix.length)) || name;
}
/// The words that the first client shares with its like. Other clients, such as "probe", do not count.
function workersPrefix() {
  const words = (clientNames[0] || "").match(/[^-_. ]*[-_. ]/g) || [];
  const workers = clientNames.filter((name) => name.startsWith(words[0]));
  while (!workers.every((name) => name.startsWith(words.join("")))) words.pop();
  return words.join("");
}
/// True for the client that the simulator adds to check the locks at the end of a run.
function isProbe(id) {
  return !run.facts && processName(id) === "probe";
}
function lockName(id) {
  return run.locks[id - 1] || "lock " + id;
}

/// Groups the rows of `list` by the value at `key`. Each group is in order of `time`.
function groupBy(list, key, time) {
  const groups = new Map();
  for (const row of list) {
    const of = row[key];
    if (!groups.has(of)) groups.set(of, []);
    groups.get(of).push(row);
  }
  for (const rows of groups.values()) rows.sort((a, b) => a[time] - b[time]);
  return groups;
}

/// How many rows of a sorted list have a time at or before `at`.
function countUntil(list, column, at) {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (list[middle][column] <= at) low = middle + 1;
    else high = middle;
  }
  return low;
}
function lastUntil(list, column, at) {
  return list ? list[countUntil(list, column, at) - 1] : undefined;
}

const beliefsOf = groupBy(run.beliefs, 0, 2);
const grantsOfLock = groupBy(run.grants, 0, 2);
const grantsOfClient = groupBy(run.grants, 1, 2);
const delaysOf = groupBy(run.delays, 0, 1);
const queuesOf = groupBy(queuesFrom(run.waits), 0, 1);
const pausedOf = groupBy(run.paused, 0, 1);
const downOf = groupBy(run.down, 0, 1);
const clockOf = groupBy(run.clock, 0, 1);
const renewalsOf = groupBy(run.renewals, 0, 1);
const writesOf = groupBy(run.writes, 0, 1);
const rolesOf = groupBy(run.roles, 0, 1);
const commitsOf = groupBy(run.commits, 0, 1);
const eventsOf = groupBy(run.events, 1, 0);

/// A client with several workers has a row for each. What happens to the client happens to them.
function hostOf(id) {
  return run.processes[id - 1]?.of || id;
}
run.processes.forEach((process, i) => {
  for (const spansOf of [pausedOf, downOf]) {
    if (spansOf.has(process.of)) spansOf.set(i + 1, spansOf.get(process.of));
  }
});

const { gaps, overlaps } = run;

/// What the page is about.
const subject = run.facts ? "history" : "run";
/// Adds the token to a text, unless the service has no tokens. Zero stands for no token.
function withToken(text, before, token) {
  return run.tokens && Number(token) !== 0 ? text + before + token : text;
}

/// Writes that were accepted although their token was too old.
const staleWrites = new Set(run.writes.filter((write) => write[7]));

const chainMessages = new Set(run.messageChain.map((i) => run.messages[i]));

/// So many rows would bury those of the story.
const crowded = !run.facts && (clientNames.length > 12 || run.locks.length > 8);

/// Processes that the story names. Unless the run is crowded, also those of the chain, of a gap or
/// of an overlap.
const involved = new Set(steps.map((step) => step[1]));
if (!crowded) {
  for (const position of run.chain) if (run.events[position]) involved.add(run.events[position][1]);
  for (const [client] of gaps) involved.add(client);
  for (const [, a, b] of overlaps) involved.add(a).add(b);
} else {
  for (const id of run.explanation?.processes.slice(0, 6) ?? []) involved.add(id);
}
involved.delete(0);
// Of a history, the page also shows where the involved clients wrote to.
if (run.facts) {
  for (const [resource, at, client] of run.writes) {
    if (involved.has(client) && at >= run.window[0] && at <= run.window[1]) involved.add(resource);
  }
}

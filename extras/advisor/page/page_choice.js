// Chooses a setting again when the reader changes a price. The rule is that of candidate.cpp and
// choice.cpp, and the hint at an unlisted lease is that of costs.cpp. The rows bring their own text.
(() => {
  'use strict';
  const byId = (id) => document.getElementById(id);
  const form = byId('prices');
  const flag = (name) => form.dataset[name] === 'true';
  const wholeMonth = 30 * 86400;
  const settings = [...document.querySelectorAll('#lost-time tbody tr')].map((row) => ({
    row,
    kind: row.dataset.kind,
    allowed: row.dataset.allowed === 'true',
    losses: Number(row.dataset.losses),
    withMargin: Number(row.dataset.withMargin),
    outdoesNow: row.dataset.outdoesNow === 'true',
    unseen: Number(row.dataset.unseen),
    crash: Number(row.dataset.crash),
    deploy: Number(row.dataset.deploy),
    surcharge: Number(row.dataset.surcharge),
    name: row.cells[0].textContent,
  }));
  const allowed = (kind) => settings.filter((s) => s.kind === kind && s.allowed);
  const original = settings.find((s) => s.row.classList.contains('winner'));
  const box = document.querySelector('.answer');
  const originalStyle = box.className;

  function costText(seconds) {
    const short = (value) => String(Number(value.toPrecision(3)));
    if (seconds < 100) return `${short(Math.round(seconds * 1000) / 1000)} s`;
    if (seconds < 3600) return `${short(seconds / 60)} min`;
    return seconds < 360000 ? `${short(seconds / 3600)} h` : `${(seconds / 86400).toPrecision(3)} days`;
  }

  // A value that the reader has typed is stated, even if it equals the default. The fields show the
  // first values rounded.
  const typed = new Set();
  const isTyped = (id) => typed.has(id) || byId(id).value !== byId(id).defaultValue;
  const readRate = (id) => (isTyped(id) ? byId(id).valueAsNumber : Number(form.dataset[id]));
  const readLossCost = () => byId('loss-cost').valueAsNumber * Number(byId('loss-unit').value);
  const readPrices = () => ({
    loss: readLossCost(),
    lossTyped: isTyped('loss-cost'),
    crashes: readRate('crashes'),
    crashesStated: flag('crashesStated') || isTyped('crashes'),
    deploys: readRate('deploys'),
    deploysStated: flag('deploysStated') || isTyped('deploys'),
  });

  const cost = (s, prices) => s.crash * prices.crashes + s.deploy * prices.deploys + (s.losses + s.unseen) * prices.loss;
  const lostTime = (s, prices) => Math.min(cost(s, prices), wholeMonth);

  function cheapest(list, prices) {
    const key = (s) => cost(s, prices) * s.surcharge;
    return list.reduce((best, s) =>
      (!best || key(s) < key(best) || (key(s) === key(best) && s.withMargin < best.withMargin) ? s : best), null);
  }

  function choose(prices) {
    const [now] = allowed('now');
    const today = now ? cost(now, prices) : Infinity;
    const cheaper = allowed('listed').filter((s) => cost(s, prices) < today);
    const toBeat = (1 - Number(form.dataset.leastSaving)) * today;
    return cheaper.some((s) => cost(s, prices) < toBeat || s.outdoesNow) ? cheapest(cheaper, prices) : now;
  }

  function betterUnlisted(winner, prices) {
    const best = cheapest(allowed('unlisted'), prices);
    return best && cost(best, prices) < Math.min(cost(winner, prices) * 0.8, cost(winner, prices) - 15) ? best : null;
  }

  function drawRows(winner, better, prices) {
    const neighbours = 3;
    const listed = settings.filter((s) => s.kind !== 'unlisted');
    const shown = settings.filter((s) => s === better || s.kind === 'now' ||
      (s.kind === 'listed' && Math.abs(listed.indexOf(s) - listed.indexOf(winner)) <= neighbours));
    const times = shown.map((s) => lostTime(s, prices)).filter((seconds) => seconds > 0);
    const [start, end] = [Math.min(...times) / 2, Math.max(...times)];
    for (const s of settings) {
      const seconds = lostTime(s, prices);
      const share = seconds > start ? Math.min(Math.log(seconds / start) / Math.log(end / start), 1) : 0;
      s.row.querySelector('.cost').textContent = costText(seconds);
      s.row.querySelector('.bars span').style.width = `${100 * share}%`;
      s.row.classList.toggle('winner', s === winner);
      s.row.hidden = !shown.includes(s);
    }
    for (const mark of document.querySelectorAll('.plot .setting')) {
      mark.classList.toggle('winner', mark.firstElementChild.textContent === winner.row.dataset.title);
    }
  }

  function say(id, text) {
    byId(id).textContent = text;
    byId(id).hidden = !text;
  }

  function lostTimeText(winner, prices) {
    const seconds = lostTime(winner, prices);
    return seconds < wholeMonth ? `Lost time: ${costText(seconds)} a month.` : 'Lost time: the whole month.';
  }

  // Returns the class of the box.
  function tell(winner, better, prices) {
    const [style, headline, ...lines] = winner.row.dataset.head.split('\n');
    const hint = better && `Better, outside your list: ${better.name} loses ` +
      `${costText(lostTime(better, prices))} a month.`;
    say('new-headline', headline);
    byId('new-lines').replaceChildren(...lines.map((textContent) =>
      Object.assign(document.createElement('p'), { textContent })));
    say('new-lost-time', flag('saysLostTime') ? lostTimeText(winner, prices) : '');
    say('new-doubt', box.querySelector('.as-simulated .doubt')?.textContent);
    say('new-unlisted', hint);
    const plain = (value) => String(Number(value.toFixed(6)));
    const options = [`--loss-cost ${plain(prices.loss)}s`,
      prices.crashesStated && `--crashes ${plain(prices.crashes)}/month`,
      prices.deploysStated && `--deploys ${plain(prices.deploys)}/month`];
    say('new-options', `For the settings to paste, run the command at the end of this page with ` +
      `these values: ${options.filter(Boolean).join(' ')}.`);
    return better ? 'answer open' : style;
  }

  const initial = JSON.stringify(readPrices());
  function update() {
    const prices = readPrices();
    const valid = form.checkValidity() && Number.isFinite(prices.loss + prices.crashes + prices.deploys);
    byId('bad-price').hidden = valid;
    if (!valid) return;
    const changed = JSON.stringify(prices) !== initial;
    const winner = changed ? choose(prices) : original;
    const better = betterUnlisted(winner, prices);
    drawRows(winner, better, prices);
    const style = tell(winner, better, prices);
    box.className = changed ? style : originalStyle;
    document.body.classList.toggle('repriced', changed);
    document.body.classList.toggle('moved', winner !== original);
  }

  for (const name of ['input', 'change']) {
    form.addEventListener(name, (event) => {
      typed.add(event.target.id);
      update();
    });
  }
  form.addEventListener('submit', (event) => event.preventDefault());
  // The fields get their first values back only after this event.
  form.addEventListener('reset', () => setTimeout(() => {
    typed.clear();
    update();
  }));
  form.hidden = false;
  update();
})();

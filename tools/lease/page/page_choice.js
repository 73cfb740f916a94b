// Chooses a setting again when the reader changes a price. The rule is that of choice.cpp, and the
// searches for break-evens and unlisted leases are those of costs.cpp.
(() => {
  'use strict';
  const byId = (id) => document.getElementById(id);
  const form = byId('prices');
  const flag = (name) => form.dataset[name] === 'true';
  const hasTargets = flag('targets');
  const littleData = flag('littleData');
  const months = Number(form.dataset.months);
  const tie = hasTargets ? 0 : 0.1;
  const mayBeOffBy = 10;
  const defaultLossCost = 600;
  const shortestUsualLease = 10;
  const leastSaving = 0.1;
  const leastDoubtfulSaving = 0.5;
  const tightAllowance = 1 / 3;
  const equalLosses = 1e-3;
  const settings = [...document.querySelectorAll('#lost-time tr')].map((row) => ({
    row,
    kind: row.dataset.kind,
    allowed: row.dataset.allowed === 'true',
    lease: Number(row.dataset.lease),
    losses: Number(row.dataset.losses),
    logged: Number(row.dataset.logged),
    unseen: Number(row.dataset.unseen),
    crash: Number(row.dataset.crash),
    deploy: Number(row.dataset.deploy),
    name: row.cells[0].textContent,
  }));
  const allowed = (kind) => settings.filter((s) => s.kind === kind && s.allowed);
  const original = settings.find((s) => s.row.classList.contains('winner'));
  const hasNow = settings.some((s) => s.kind === 'now');
  const box = document.querySelector('.answer');
  const originalStyle = box.className;

  function costText(seconds) {
    const short = (value) => String(Number(value.toPrecision(3)));
    if (seconds < 100) return `${short(Math.round(seconds * 1000) / 1000)} s`;
    if (seconds < 3600) return `${short(seconds / 60)} min`;
    return seconds < 360000 ? `${short(seconds / 3600)} h` : `${short(seconds / 86400)} days`;
  }

  // A value that the reader has changed is stated. The fields show the first values rounded.
  function readRate(name) {
    const field = byId(name);
    const changed = field !== null && field.value !== field.defaultValue;
    return [changed ? field.valueAsNumber : Number(form.dataset[name]), changed || flag(`${name}Stated`)];
  }
  const readLossCost = () => byId('loss-cost').valueAsNumber * Number(byId('loss-unit').value);
  const firstLossCost = readLossCost();
  function readPrices() {
    const [crashes, crashesStated] = readRate('crashes');
    const [deploys, deploysStated] = readRate('deploys');
    const loss = readLossCost();
    return { loss, lossStated: loss !== firstLossCost || flag('lossStated'), crashes, crashesStated, deploys, deploysStated };
  }

  const waits = (s, prices) => s.crash * prices.crashes + s.deploy * prices.deploys;
  const countedWaits = (s, prices) => waits(s, prices.deploysStated ? prices : { ...prices, deploys: 0 });
  const lostTime = (s, prices) => countedWaits(s, prices) + s.losses * prices.loss;
  const knownLossCost = (prices) => prices.loss * (prices.lossStated ? 1 : mayBeOffBy);
  const daringCost = (prices) => (prices.lossStated || flag('limitsLosses') ? prices.loss : defaultLossCost);
  const cost = (s, prices) => countedWaits(s, prices) + s.losses * knownLossCost(prices) +
    s.unseen * (littleData && s.lease < shortestUsualLease ? mayBeOffBy * daringCost(prices) : prices.loss);

  function isWorthChange(from, to, prices) {
    const today = countedWaits(from, prices) + (from.losses + from.unseen) * prices.loss;
    if (flag('limitsLosses')) return cost(from, prices) - cost(to, prices) > leastSaving * today;
    const more = to.losses - from.losses;
    const isQuicker = countedWaits(to, prices) < countedWaits(from, prices);
    const allowanceMayGain = !littleData || more < -equalLosses || (!isQuicker && from.unseen > tightAllowance);
    const moreUnseen = Math.max(to.unseen - from.unseen, allowanceMayGain ? -Infinity : 0);
    const events = Math.abs(to.logged - from.logged) * months;
    const chance = months > 0 ? events / Math.sqrt(Math.max(events, 1)) / months : 0;
    const lessWaiting = (at) => countedWaits(from, at) - countedWaits(to, at);
    if (more <= equalLosses && !isQuicker) {
      const saved = lessWaiting(prices) - (more + 0.8 * chance) * knownLossCost(prices) - moreUnseen * prices.loss;
      return saved > (more < -equalLosses ? leastSaving : leastDoubtfulSaving) * today;
    }
    const stated = more > equalLosses || littleData
      ? { ...prices, crashes: prices.crashesStated ? prices.crashes : 0, loss: knownLossCost(prices) } : prices;
    const risk = more + (more > 0 ? 2 : 0.8) * chance + moreUnseen * (littleData && moreUnseen > 0 ? mayBeOffBy : 1);
    const restsOnShortLog = littleData && months > 0 && more >= -equalLosses;
    return lessWaiting(stated) - risk * stated.loss > (restsOnShortLog ? leastDoubtfulSaving : leastSaving) * today;
  }

  const beats = (s, best, prices) => {
    const saved = cost(best, prices) - cost(s, prices);
    return saved > tie || (!hasTargets && saved >= -tie && s.losses < best.losses);
  };
  const cheapest = (list, prices) =>
    list.reduce((best, s) => (!best || beats(s, best, prices) ? s : best), null);

  function choose(prices) {
    const [now] = allowed('now');
    return cheapest(allowed('listed').filter((s) => !now || isWorthChange(now, s, prices)), prices) || now;
  }

  function betterUnlisted(winner, prices) {
    const toBeat = cost(winner, prices);
    return cheapest(allowed('unlisted').filter((s) =>
      cost(s, prices) <= toBeat * 0.8 && toBeat - cost(s, prices) >= 15 &&
      (winner.kind !== 'now' || isWorthChange(winner, s, prices))), prices);
  }

  // Returns why the inputs do not support the choice, or an empty text.
  function doubtText(winner, prices) {
    const atAnyPrice = box.querySelector('.as-simulated .doubt');
    if (atAnyPrice) return atAnyPrice.textContent.replace(/ A log of .*/, '').replace(/(shorten|lengthen) the lease/, 'be sure');
    if (!flag('knowsOutages') && settings.some((s) => s.kind === 'now' && s.lease > winner.lease)) {
      return 'No input says which outages the lease has to survive. Before you shorten it, give --outages.';
    }
    if (flag('limitsLosses')) return '';
    const allStated = { ...prices, lossStated: true, crashesStated: true, deploysStated: true };
    const favoured = choose(allStated);
    if (lostTime(favoured, allStated) < 0.8 * lostTime(winner, allStated)) {
      return `Only the defaults that you have not changed speak for ${favoured.name}.`;
    }
    const best = cheapest(allowed('listed'), prices);
    const asSeen = (s) => cost({ ...s, unseen: 0 }, prices);
    const decides = best && allowed('listed').some((s) => asSeen(s) * 1.5 + 0.1 < asSeen(best));
    return decides ? 'The allowance for unseen stops decides.' : '';
  }

  function winningRange(winner, prices) {
    const [least, most] = [0.01, 1e7];
    const winnerAt = (loss) => choose({ ...prices, loss, lossStated: true });
    function edge(start, step) {
      let [inside, outside] = [start, start];
      while (winnerAt(outside) === winner) {
        inside = outside;
        if (step < 1 ? inside < least : inside > most) return null;
        outside = Math.max(inside, least) * step;
      }
      for (let i = 0; i < 24; ++i) {
        const middle = (inside + outside) / 2;
        if (winnerAt(middle) === winner) inside = middle;
        else outside = middle;
      }
      return { seconds: inside, at: costText(inside), name: winnerAt(outside).name };
    }
    let start = prices.loss;
    for (; winnerAt(start) !== winner; start = Math.max(start, least) * 1.25) if (start > most) return [];
    return [edge(start, 0.8), edge(start, 1.25)];
  }

  function breakEvenText(winner, better, prices) {
    const [from, to] = flag('openEnded') ? [] : winningRange(winner, prices);
    const withoutDeploys = !prices.deploysStated && prices.deploys * winner.deploy > 1;
    const wins = `${better ? 'In your list, ' : withoutDeploys ? 'Without deploys, ' : ''}${winner.name} wins if a lost lease costs`;
    const weight = from && !prices.lossStated && from.seconds > prices.loss
      ? ' Without --loss-cost, a known loss counts ten times the default.' : '';
    if (from && to) return `${wins} ${from.at} to ${to.at}. Just below, ${from.name} wins; just above, ${to.name}.${weight}`;
    if (from) return `${wins} more than ${from.at}. Just below that, ${from.name} wins.${weight}`;
    return to ? `${wins} less than ${to.at}. Just above that, ${to.name} wins.` : '';
  }

  function drawRows(winner, better, prices) {
    const full = 4 * (lostTime(winner, prices) + winner.unseen * prices.loss) || 1;
    for (const s of settings) {
      s.row.querySelector('.cost').textContent = costText(lostTime(s, prices));
      let room = 1;
      for (const [part, seconds] of [['.waits', countedWaits(s, prices)], ['.lost', s.losses * prices.loss],
        ['.unseen', s.unseen * prices.loss]]) {
        const share = Math.min(seconds / full, room);
        s.row.querySelector(part).style.width = `${100 * share}%`;
        room -= share;
      }
      s.row.classList.toggle('winner', s === winner);
      s.row.hidden = s.kind === 'unlisted' && s !== better;
    }
    for (const mark of document.querySelectorAll('.plot .setting')) {
      mark.classList.toggle('winner', mark.firstElementChild.textContent === winner.row.dataset.title);
    }
  }

  function say(id, text) {
    byId(id).textContent = text;
    byId(id).hidden = !text;
  }

  function tell(winner, better, prices) {
    const verb = winner.kind === 'now' ? 'Keep' : hasNow ? 'Change to' : 'Use';
    say('new-headline', `${verb} ${winner.row.dataset.words}.`);
    say('new-figures', `${winner.row.dataset.lossesText} Lost time: ${costText(lostTime(winner, prices))} a month.`);
    say('new-doubt', doubtText(winner, prices));
    say('new-unlisted', better && `Better, outside your list: ${better.name} loses ` +
      `${costText(lostTime(better, prices))} a month.`);
    say('new-break-even', breakEvenText(winner, better, prices));
    const plain = (value) => String(Number(value.toFixed(3)));
    const options = [prices.lossStated && `--loss-cost ${plain(prices.loss)}s`,
      prices.crashesStated && `--crashes ${plain(prices.crashes)}/month`,
      prices.deploysStated && !hasTargets && `--deploys ${plain(prices.deploys)}/month`];
    say('new-options', 'For the settings to paste, run the command at the end of this page with these values: ' +
      `${options.filter(Boolean).join(' ')}.`);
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
    tell(winner, better, prices);
    box.className = changed ? `answer${doubtText(winner, prices) ? ' open' : ''}` : originalStyle;
    document.body.classList.toggle('repriced', changed);
    document.body.classList.toggle('moved', winner !== original);
  }

  form.addEventListener('input', update);
  form.addEventListener('change', update);
  form.addEventListener('submit', (event) => event.preventDefault());
  // The fields get their first values back only after this event.
  form.addEventListener('reset', () => setTimeout(update));
  form.hidden = false;
  update();
})();

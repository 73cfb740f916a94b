// Chooses a setting again when the reader changes a price. The rules are those of costs.hpp.
(() => {
  'use strict';
  const byId = (id) => document.getElementById(id);
  const form = byId('prices');
  const hasTargets = form.dataset.targets === 'true';
  const tie = hasTargets ? 0 : 0.1;
  const settings = [...document.querySelectorAll('#lost-time tr')].map((row) => ({
    row,
    name: row.cells[0].textContent,
    kind: row.dataset.kind,
    allowed: row.dataset.allowed === 'true',
    lease: Number(row.dataset.lease),
    losses: Number(row.dataset.losses),
    cautious: Number(row.dataset.cautious),
    crash: Number(row.dataset.crash),
    deploy: Number(row.dataset.deploy),
  }));
  const allowed = (kind) => settings.filter((s) => s.kind === kind && s.allowed);
  const original = settings.find((s) => s.row.classList.contains('winner'));
  const hasNow = settings.some((s) => s.kind === 'now');

  function costText(seconds) {
    const short = (value) => String(Number(value.toPrecision(3)));
    if (seconds < 100) return `${short(Math.round(seconds * 1000) / 1000)} s`;
    if (seconds < 3600) return `${short(seconds / 60)} min`;
    return seconds < 360000 ? `${short(seconds / 3600)} h` : `${short(seconds / 86400)} days`;
  }

  function readPrices() {
    const crashes = byId('crashes');
    return {
      loss: byId('loss-cost').valueAsNumber * Number(byId('loss-unit').value),
      // The field shows the simulated rate rounded.
      crashes: crashes.value === crashes.defaultValue ? Number(form.dataset.crashes) : crashes.valueAsNumber,
      deploys: Number(form.dataset.deploys),
    };
  }
  const waits = (s, prices) => s.crash * prices.crashes + s.deploy * prices.deploys;
  const cost = (s, prices) => waits(s, prices) + s.losses * prices.loss;
  const beats = (s, best, prices) => {
    const more = cost(s, prices) - cost(best, prices);
    return Math.abs(more) > tie ? more < 0 : !hasTargets && s.losses < best.losses;
  };
  const cheapest = (list, prices) =>
    list.reduce((best, s) => (!best || beats(s, best, prices) ? s : best), null);

  function choose(prices) {
    const best = cheapest(allowed('listed'), prices);
    const [now] = allowed('now');
    return now && (!best || !beats(best, now, prices)) ? now : best;
  }

  function betterUnlisted(winner, prices) {
    const toBeat = cost(winner, prices);
    return cheapest(allowed('unlisted').filter((s) =>
      cost(s, prices) <= toBeat * 0.8 && toBeat - cost(s, prices) >= 15 &&
      (s.lease >= winner.lease || waits(s, prices) + s.cautious * prices.loss < toBeat)), prices);
  }

  function breakEvenText(winner, better, prices) {
    let from = null;
    let to = null;
    for (const rival of [...allowed('listed'), ...allowed('now')]) {
      const moreLosses = rival.losses - winner.losses;
      const lessWaiting = waits(winner, prices) - waits(rival, prices);
      if (moreLosses === 0 || (moreLosses > 0 && lessWaiting < 0.1)) continue;
      const even = { at: Math.max(lessWaiting / moreLosses, 0), name: rival.name };
      if (moreLosses > 0 && (!from || even.at > from.at)) from = even;
      if (moreLosses < 0 && (!to || even.at < to.at)) to = even;
    }
    const who = `${better ? 'In your list, ' : ''}${winner.name} wins`;
    const wins = `${who} if a lost lease costs`;
    if (from && to) {
      return `${wins} ${costText(from.at)} to ${costText(to.at)}. Just below, ${from.name} wins; just above, ${to.name}.`;
    }
    if (from) return `${wins} more than ${costText(from.at)}. Just below that, ${from.name} wins.`;
    if (to) return `${wins} less than ${costText(to.at)}. Just above that, ${to.name} wins.`;
    return `${who}${hasTargets ? ' among those that meet the targets,' : ''} whatever a lost lease costs.`;
  }

  function drawRows(winner, better, prices) {
    const full = 4 * cost(winner, prices) || 1;
    for (const s of settings) {
      const waiting = Math.min(waits(s, prices) / full, 1);
      s.row.querySelector('.cost').textContent = costText(cost(s, prices));
      s.row.querySelector('.waits').style.width = `${100 * waiting}%`;
      s.row.querySelector('.lost').style.width = `${100 * Math.min(s.losses * prices.loss / full, 1 - waiting)}%`;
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
    say('new-headline', `${verb} ${winner.name} (lease/deadline/renewal): ${winner.row.dataset.lossesText}, ` +
      `${costText(cost(winner, prices))} of lost time a month.`);
    say('new-unlisted', better && `Better, outside your list: ${better.name} has ` +
      `${better.row.dataset.lossesText} and loses ${costText(cost(better, prices))}.`);
    say('new-break-even', breakEvenText(winner, better, prices));
    const plain = (value) => String(Number(value.toFixed(3)));
    say('new-options', 'For the settings to paste, run the command at the end of this page with these values: ' +
      `--loss-cost ${plain(prices.loss)}s --crashes ${plain(prices.crashes)}/month.`);
  }

  const initial = readPrices();
  function update() {
    const prices = readPrices();
    const valid = form.checkValidity() && Number.isFinite(prices.loss + prices.crashes);
    byId('bad-price').hidden = valid;
    if (!valid) return;
    const changed = prices.loss !== initial.loss || prices.crashes !== initial.crashes;
    const winner = changed ? choose(prices) : original;
    const better = betterUnlisted(winner, prices);
    drawRows(winner, better, prices);
    tell(winner, better, prices);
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

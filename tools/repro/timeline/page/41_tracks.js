// Draws the rows of faults, locks and clients.

function drawFaults(parent, row) {
  for (let i = 0; i < row.lanes; ++i) {
    const items = faultLanes[i].items;
    const y = row.top + i * 19;
    let taken = x(view.from);  // the right edge of the last bar or label drawn in this row
    items.forEach((fault, position) => {
      if (!visible(fault.from, fault.to)) return;
      const tip = fault.label + "\n" + range(fault.from, fault.to);
      const [left, width] = span(fault.from, fault.to, 4);
      const next = items[position + 1];
      const limit = next ? Math.min(view.width, x(next.from)) : view.width;
      svg(parent, "rect", { x: left, y, width, height: 16, rx: 2,
                            class: fault.kind.startsWith("pause") ? "fault fault-pause" : "fault" }, null, tip);
      // Try to put the label inside the bar, then after it, then before it. If it fits nowhere, use
      // the widest gap. Keep 40 px from the previous bar, so that the label clearly belongs to this
      // bar.
      const gaps = [width, limit - left - width, left - taken - 40].map((gap) => gap - 10);
      const needed = Math.min(textWidth(fault.label), Math.max(...gaps));
      const place = gaps.findIndex((gap) => gap >= needed);
      const text = fit(fault.label, gaps[place]);
      taken = left + width;
      if (text.length < 6) return;
      const start = [left + 5, left + width + 4, left - 2 - textWidth(text)][place];
      taken = Math.max(taken, start + textWidth(text));
      svg(parent, "text", { x: start, y: y + 12, class: place === 0 ? "fault-text inside" : "fault-text" }, text, tip);
    });
  }
}

function drawLock(parent, row) {
  const grants = grantsOfLock.get(row.lock) || [];
  bars(parent, grants, ([, client, from, to, token, why]) =>
      [from, to, client % 2 ? "holder odd" : "holder",
       client ? [withToken(processName(client), " · token ", token), processName(client), shortName(client)] : [withToken("", "token ", token), withToken("", "#", token)],
       withToken(lockName(row.lock) + " granted to " + (client ? processName(client) : "an unknown client"), ", token ", token) + "\n" + range(from, to) +
       (why ? "\nended: " + why : "")], row.top, 18);
  bars(parent, delaysOf.get(row.lock) || [], ([, from, to]) =>
      [from, to, "delay", ["delay"], "lock delay: nobody gets " + lockName(row.lock) + " until it ends\n" + range(from, to)], row.top + 2, 14);
  const line = queuesOf.get(row.lock) || [];
  for (let slot = 0; slot < row.depth; ++slot) {
    const pieces = [];
    line.forEach(([, at, clients], i) => {
      const client = clients[slot];
      const to = i + 1 < line.length ? line[i + 1][1] : run.end;
      const previous = pieces[pieces.length - 1];
      if (client === undefined) return;
      const more = slot === row.depth - 1 ? clients.length - row.depth : 0;
      if (previous && previous[2] === client && previous[1] === at && previous[3] === more) previous[1] = to;
      else pieces.push([at, to, client, more]);
    });
    bars(parent, pieces, ([from, to, client, more]) =>
        [from, to, "waiter", 
         more > 0 ? [slot + 1 + ". " + processName(client) + " and " + more + " more", "+" + (more + 1)]
           : [slot + 1 + ". " + processName(client), slot + 1 + ". " + shortName(client), shortName(client)],
         processName(client) + " waits for " + lockName(row.lock) + ", position " + (slot + 1) + " in the queue\n" + range(from, to)],
         row.top + 21 + slot * 14, 12);
  }
}

function drawLease(parent, client, part, y) {
  const top = part.trouble ? y + 19 : y;
  const many = run.locks.length > 1;
  bars(parent, part.mine, ([, lock, from, to, token, why]) =>
      [from, to, "belief", many ? [withToken(lockName(lock) + " · believes", " · token ", token), withToken(lockName(lock), " · token ", token), lockName(lock)]
         : [withToken("believes", " · token ", token), "believes", withToken("", "#", token)],
       withToken(processName(client) + " believes that it holds " + lockName(lock), ", token ", token) + "\n" + range(from, to) +
       (why ? "\nended: " + why : "")], top, 12);
  for (const [, lock, , to, token, , news] of part.mine) {
    if (!(news > 1000) || !visible(to, to + news)) continue;
    const [left, width] = span(to, to + news, 3);
    svg(parent, "rect", { x: left, y: top + 1, width, height: 10, class: "unaware" }, null,
        withToken(processName(client) + "'s deadline for " + lockName(lock), ", token ", token) + " has passed, but the client does not know it yet\n" + range(to, to + news));
  }
  bars(parent, part.granted, ([lock, , from, to, token, why]) =>
      [from, to, "grant", "",
       withToken(lockName(lock) + " granted to " + processName(client), ", token ", token) + "\n" + range(from, to) +
       (why ? "\nended: " + why : "")], top + 13, 7);
  if (!part.trouble) return;
  const say = labelLine(parent, y + 10, "gap-text", true);
  for (const [who, lock, from, to] of gaps) {
    if (who !== client || lock !== part.lock || !visible(from, to)) continue;
    const [left, width] = span(from, to, 3);
    const tip = processName(client) + " believes that it holds " + lockName(lock) + ", but the service has not granted it\n" + range(from, to);
    svg(parent, "rect", { x: left, y: top - 1, width, height: 22, class: "gap" }, null, tip);
    svg(parent, "rect", { x: left, y: top - 1, width, height: 22, class: "gap-edge" }, null, tip);
    const words = "believes, not granted: " + duration(to - from);
    if (to - from > 2000 || width > 8) say(left, words) || say(left, duration(to - from));
    if (width > 120) boxed(parent, left + 8, top + 13, "NOT GRANTED");
  }
  for (const [lock, a, b, from, to] of overlaps) {
    if (lock !== part.lock || (a !== client && b !== client) || !visible(from, to)) continue;
    const [left, width] = span(from, to, 3);
    const other = processName(a === client ? b : a);
    svg(parent, "rect", { x: left, y: y + 13, width, height: 4, class: "overlap" }, null,
        processName(client) + " and " + other + " both believe that they hold " + lockName(lock) + "\n" + range(from, to));
    say(left, fitName(other, clientNames, 160, 11) + " believes it, too: " + duration(to - from));
  }
}
/// Draws a word on a plain box, so that it is readable over hatchings.
function boxed(parent, left, baseline, text) {
  svg(parent, "rect", { x: left - 4, y: baseline - 10, width: textWidth(text, 11) + 10, height: 13, rx: 2, class: "gap-ground" });
  svg(parent, "text", { x: left, y: baseline, class: "gap-word" }, text);
}

function drawRenewals(parent, client, y) {
  let last = -9;
  for (const [, sent, answered] of renewalsOf.get(client)) {
    if (!visible(sent, sent)) continue;
    const at = x(sent);
    const lost = answered === null;
    if (at - last < 2 && !lost) continue;
    last = at;
    const tip = "renewal sent at " + seconds(sent, 6) + "\n" + (lost ? "never answered" : "answered after " + duration(answered - sent));
    if (lost) svg(parent, "circle", { cx: at, cy: y + 5, r: 3.5, class: "renewal-lost" }, null, tip);
    else svg(parent, "path", { d: "M" + at + " " + (y + 1) + "v8", class: "renewal" }, null, tip);
  }
}

function drawClock(parent, id, y) {
  const list = clockOf.get(id);
  const line = stepLine(parent, list, 2, y, 18, "clock-line");
  if (!line) return;
  let free = view.left;
  let before = null;
  for (const row of line.part) {
    if (row[2] === before) continue;
    before = row[2];
    const words = "clock " + (row[2] > 0 ? "+" : row[2] < 0 ? "−" : "±") + duration(Math.abs(row[2]));
    const left = Math.max(view.left + 4, x(row[1]) + 3);
    if (left < free || left + textWidth(words) > view.width) continue;
    const level = line.level(row[2]);
    svg(parent, "text", { x: left, y: level > y + 9 ? level - 3 : level + 11, class: "clock-text" }, words);
    free = left + textWidth(words) + 8;
  }
}
function drawClient(parent, row) {
  let y = row.top;
  for (const part of row.parts) {
    if (part.kind === "lease") drawLease(parent, row.id, part, y);
    else if (part.kind === "renewals") drawRenewals(parent, row.id, y);
    else if (part.kind === "clock") drawClock(parent, row.id, y);
    y += part.height;
  }
}

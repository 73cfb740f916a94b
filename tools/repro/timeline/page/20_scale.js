// Creates elements, writes times as text, and manages the visible part of the run.

const SVG = "http://www.w3.org/2000/svg";
function $(id) {
  return document.getElementById(id);
}
/// Creates an element with attributes. `text` is never read as HTML.
function html(tag, attributes, text) {
  const node = document.createElement(tag);
  for (const key in attributes) node.setAttribute(key, attributes[key]);
  if (text !== undefined) node.textContent = text;
  return node;
}
const tips = new WeakMap();
function svg(parent, tag, attributes, text, tip) {
  const node = document.createElementNS(SVG, tag);
  for (const key in attributes) node.setAttribute(key, attributes[key]);
  if (text !== undefined && text !== null) node.textContent = text;
  if (tip) tips.set(node, tip);
  parent.appendChild(node);
  return node;
}

/// Cuts digits off instead of rounding, as the program does. So both show the same time.
function seconds(at, decimals = 3) {
  const unit = Math.pow(10, 6 - decimals);
  return (Math.trunc(at / unit) * unit / 1e6).toFixed(decimals) + " s";
}
function duration(length) {
  const size = Math.abs(length);
  if (size < 1000) return length + " µs";
  if (size < 1e6) return +(length / 1000).toFixed(size < 1e4 ? 2 : size < 1e5 ? 1 : 0) + " ms";
  return +(length / 1e6).toFixed(size < 1e7 ? 3 : 1) + " s";
}
function range(from, to) {
  return seconds(from) + " to " + (to >= run.end ? "the end" : seconds(to)) + " (" + duration(to - from) + ")";
}

const view = { from: 0, to: run.end, width: 800, left: 0, narrow: false };
const shortest = 200;  // the smallest visible part, in microseconds

function x(at) {
  return view.left + (at - view.from) / (view.to - view.from) * (view.width - view.left);
}
function timeAt(position) {
  const part = (position - view.left) / (view.width - view.left);
  return Math.round(view.from + part * (view.to - view.from));
}
function setView(from, to) {
  const length = Math.min(Math.max(to - from, shortest), run.end);
  from = Math.min(Math.max(0, from + (to - from - length) / 2), run.end - length);
  view.from = Math.round(from);
  view.to = Math.round(from + length);
  redraw();
}
function zoom(factor, around) {
  const at = around === undefined ? (view.from + view.to) / 2 : around;
  setView(at - (at - view.from) * factor, at + (view.to - at) * factor);
}
function pan(by) {
  const from = Math.min(Math.max(0, view.from + by), run.end - (view.to - view.from));
  setView(from, from + view.to - view.from);
}
/// If `at` is not visible, moves the view so that `at` is in the middle.
function reveal(at) {
  const margin = (view.to - view.from) * 0.04;
  if (at >= view.from + margin && at <= view.to - margin) return;
  const half = (view.to - view.from) / 2;
  setView(at - half, at + half);
}

/// Returns a round distance between ticks, for about `count` ticks in the view.
function tickStep(count) {
  const rough = (view.to - view.from) / Math.max(1, count);
  const power = Math.pow(10, Math.floor(Math.log10(rough)));
  for (const factor of [1, 2, 5, 10]) if (power * factor >= rough) return Math.max(1, power * factor);
  return power * 10;
}
function tickText(at, step) {
  const decimals = Math.min(6, Math.max(0, Math.ceil(-Math.log10(step / 1e6))));
  return (at / 1e6).toFixed(decimals);
}

let pending = false;
/// Draws at the next frame. Several calls before that frame draw only once.
function redraw() {
  if (pending) return;
  pending = true;
  requestAnimationFrame(() => {
    pending = false;
    draw();
  });
}

/// Estimates the width of a text well enough to keep labels apart.
const ruler = document.createElement("canvas").getContext("2d");
const widths = new Map();
function textWidth(text, size = 11) {
  const key = size + text;
  let width = widths.get(key);
  if (width === undefined) {
    ruler.font = size + "px system-ui, sans-serif";
    width = ruler.measureText(text).width * 1.04;
    if (widths.size > 20000) widths.clear();
    widths.set(key, width);
  }
  return width;
}
/// Like fit(), for one of several names. If another name begins in the same way, leaves out that
/// beginning, so that the part that differs stays.
function fitName(name, others, room, size) {
  const cut = fit(name, room, size);
  const alike = others.filter((other) => other !== name && other.startsWith(cut.slice(0, -1)));
  if (cut === name || !alike.length) return cut;
  let same = 0;
  while (same < name.length && alike.every((other) => other[same] === name[same])) ++same;
  const word = name.slice(0, same).search(/[^-_./: ]*$/);
  const from = Math.min(Math.max(word, same - 4), name.length - 4);
  if (from < 2) return cut;
  const tail = (each) => "…" + each.slice(from);
  return fitName(tail(name), alike.map(tail), room, size);
}
/// Cuts `text` to fit into `room` pixels. Returns an empty string if too little would be left.
function fit(text, room, size = 11) {
  if (textWidth(text, size) <= room) return text;
  let length = Math.floor(text.length * room / textWidth(text, size));
  while (length > 2 && textWidth(text.slice(0, length) + "…", size) > room) --length;
  return length > 2 ? text.slice(0, length) + "…" : "";
}

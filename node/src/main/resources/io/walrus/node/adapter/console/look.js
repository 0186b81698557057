// Builds elements and formats values. Everything from the server becomes text, never markup.

/** Control characters and direction overrides could disguise a name or a payload. */
const UNSAFE = /[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/g;
export const safe = text => String(text).replace(UNSAFE, '\ufffd');

export function el(name, properties = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(properties)) {
    if (key.startsWith('data-') || key.startsWith('aria-') || key === 'role') {
      element.setAttribute(key, value);
    } else {
      element[key] = value;
    }
  }
  element.append(...children.flat().filter(child => child !== null && child !== undefined && child !== false)
    .map(child => child instanceof Node ? child : safe(child)));
  return element;
}

export const byId = id => document.getElementById(id);
export const link = (href, ...children) => el('a', {href}, ...children);
export const badge = (text, state = 'plain') => el('span', {className: 'badge', 'data-state': state}, text);

const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
export const count = number => number === undefined || number === null ? '–' : whole.format(number);
export const plural = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;
export const entryCount = number => plural(number, 'entry', 'entries');

/** Shows a sum of a row, which is a lower bound if some partitions could not be fetched. */
export function total(row, key) {
  if (row[key] === undefined || (!row.complete && row[key] === 0)) return 'unknown';
  return row.complete ? count(row[key]) : `≥ ${count(row[key])}`;
}

export function bytes(number) {
  if (number === undefined || number === null) return '–';
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  while (number >= 1024 && unit < units.length - 1) { number /= 1024; unit++; }
  return `${number >= 100 || Number.isInteger(number) ? whole.format(number) : number.toFixed(1)} ${units[unit]}`;
}

/** 0 means that nothing was measured. */
export function micros(number) {
  if (!number) return '–';
  return number < 1000 ? `${number} µs` : number < 1e6 ? `${(number / 1000).toFixed(1)} ms` : `${(number / 1e6).toFixed(2)} s`;
}

const UNITS = [[86400000, 'day'], [3600000, 'hour'], [60000, 'minute'], [1000, 'second'], [1, 'millisecond']];

/** Rounds down to the largest unit. */
export function age(millis) {
  if (!millis) return '–';
  const [size, unit] = UNITS.find(([size]) => millis >= size);
  return size === 1 ? 'under 1 second' : plural(Math.floor(millis / size), unit);
}

/** Puts a rule such as "age=604800000,unread" into words. */
export function retention(rule) {
  const parts = new Map(rule.split(',').map(part => part.split('=')));
  const exact = millis => { const [size, unit] = UNITS.find(([size]) => millis % size === 0); return plural(millis / size, unit); };
  const limits = Object.entries({age: exact, bytes, entries: entryCount})
    .filter(([name]) => parts.has(name)).map(([name, format]) => format(Number(parts.get(name))));
  if (limits.length === 0) return parts.has('unread') ? 'unread entries' : 'everything';
  return limits.join(' or ') + (parts.has('unread') ? ', and all unread entries' : '');
}

export const clock = millis => new Date(millis).toLocaleTimeString('en-GB');

export function dayAndClock(millis) {
  const date = new Date(Number(millis));
  if (Number.isNaN(date.getTime())) return `${millis} ms after 1970`;
  const two = number => String(number).padStart(2, '0');
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock(date)}`;
}

/** Changes only what differs, so that a refresh keeps the focus and the selected text. */
export function fill(parent, ...children) {
  patch(parent, el('div', {}, ...children));
}

function patch(parent, wanted) {
  const nodes = [...wanted.childNodes];
  nodes.forEach((node, i) => {
    const old = parent.childNodes[i];
    if (!old) {
      parent.append(node);
    } else if (old.nodeName !== node.nodeName) {
      old.replaceWith(node);
    } else if (old instanceof Text) {
      if (old.data !== node.data) old.data = node.data;
    } else if (!old.isEqualNode(node)) {
      for (const name of old.getAttributeNames()) if (!node.hasAttribute(name)) old.removeAttribute(name);
      for (const {name, value} of node.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      patch(old, node);
    }
  });
  while (parent.childNodes.length > nodes.length) parent.lastChild.remove();
}

/** Returns a function that restores the current focus, also to a cell of the map that was redrawn. */
export function focusKeeper() {
  const was = document.activeElement;
  const key = was?.dataset?.key;
  return () => (was?.isConnected ? was : key && document.querySelector(`[data-key="${CSS.escape(key)}"]`) || null)?.focus();
}

/** Lets a long address wrap anywhere but in its port number. */
export const hostAndPort = text => text.split(/(?=:\d+$)/).map((part, i) => el('span', {className: i === 0 ? 'host' : 'port'}, part));

export const column = (head, cell) => ({head, cell, className: 'text'});
export const numeric = (head, cell) => ({head, cell, className: 'num'});

/** On a narrow screen each row becomes a card, whose cells are labelled by data-label. */
export function table(columns, rows) {
  return el('table', {},
    el('thead', {}, el('tr', {}, columns.map(({head, className}) => el('th', {className, scope: 'col'}, head)))),
    el('tbody', {}, rows.map(row => el('tr', {}, columns.map(({head, cell, className}) => el('td', {className, 'data-label': head}, cell(row)))))));
}

export const tiles = figures => figures.map(([value, what]) => el('li', {}, el('b', {}, value), el('span', {}, what)));
export const facts = pairs => el('dl', {}, pairs.flatMap(([name, ...value]) => [el('dt', {}, name), el('dd', {}, ...value)]));

/** Says why there is nothing to show, and what to do. */
export function empty(text, command) {
  return el('p', {className: 'empty'}, text, command && [' ', el('code', {}, command)]);
}

export const warning = (...children) => el('div', {className: 'warning'}, ...children);

/** Lists the parts of an answer that could not be fetched. */
export function problems(answer) {
  if (!answer.problemCount) return null;
  const more = answer.problemCount - answer.problems.length;
  return warning(el('b', {}, 'This page is incomplete.'),
    el('ul', {}, answer.problems.map(problem => el('li', {}, problem)), more > 0 && el('li', {}, `There ${more === 1 ? 'is' : 'are'} ${plural(more, 'more problem')}.`)));
}

export const failure = (error, hasOlderData) => warning(error.message, hasOlderData && ' The last known state is shown.');

/** What a topic keeps, by its retention rule and by compaction. */
export const kept = topic => !topic.isCompacted ? retention(topic.retention)
  : topic.retention === 'everything' ? 'latest of each key' : `latest of each key, ${retention(topic.retention)}`;

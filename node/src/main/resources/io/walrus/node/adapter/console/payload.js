// Shows one entry. Its bytes are decoded here and always become text.
import {badge, bytes, count, dayAndClock, el, facts} from './look.js';

const PREVIEW_CHARS = 200;
const PREVIEW_BYTES = 48;
const PREVIEW_HEADERS = 4;
const INDENT_MAX = 32;

const decode = encoded => Uint8Array.from(atob(encoded.base64.replace(/-/g, '+').replace(/_/g, '/')), sign => sign.charCodeAt(0));
const hexPairs = data => [...data].map(byte => byte.toString(16).padStart(2, '0'));
const absent = text => el('i', {className: 'absent'}, text);

/** Returns null for binary data. A truncated value may end in the middle of a character. */
function textOf(data, isCut) {
  try {
    const text = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(data, {stream: isCut});
    return /[\u0000-\u0008\u000e-\u001a\u001c-\u001f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Indents the original tokens. Printing the parsed value would round large numbers and drop repeated keys. */
function indentJson(text) {
  try { JSON.parse(text); } catch { return null; }
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, INDENT_MAX))}`;
  return text.match(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g).map(token => {
    if (token === '{' || token === '[') { depth++; return token + newLine(); }
    if (token === '}' || token === ']') { depth--; return newLine() + token; }
    return token === ',' ? token + newLine() : token === ':' ? ': ' : token;
  }).join('');
}

function hexDump(data) {
  const width = matchMedia('(max-width: 48rem)').matches ? 8 : 16;
  const lines = [];
  for (let at = 0; at < data.length; at += width) {
    const line = data.slice(at, at + width);
    const signs = [...line].map(byte => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.').join('');
    lines.push(`${at.toString(16).padStart(4, '0')}  ${hexPairs(line).join(' ').padEnd(width * 3)}${signs}`);
  }
  return lines.join('\n');
}

/** Returns the text to show, or null if the bytes are shown as hex. */
function shownText(encoded, data, format) {
  if (format === 'hex') return null;
  return format === 'text' ? new TextDecoder().decode(data) : textOf(data, encoded.cut);
}

/** A key, or the name or value of a header. */
function field(encoded, format) {
  if (!encoded) return absent('null');
  if (encoded.length === 0) return absent('empty');
  const data = decode(encoded);
  return (shownText(encoded, data, format) ?? `0x${hexPairs(data).join('')}`) + (encoded.cut ? '…' : '');
}

const header = (one, format) => [field(one.name, 'auto'), ' = ', field(one.value, format)];

function preview(entry, format) {
  if (entry.nullValue || entry.length === 0) return absent(entry.nullValue ? 'null value' : 'empty');
  const data = decode(entry);
  const text = shownText(entry, data, format);
  if (text !== null) return text.length > PREVIEW_CHARS ? `${text.slice(0, PREVIEW_CHARS)}…` : text;
  return [el('span', {className: 'badge'}, 'hex'), hexPairs(data.slice(0, PREVIEW_BYTES)).join(' ') + (entry.length > PREVIEW_BYTES ? '…' : '')];
}

function value(entry, format) {
  if (entry.nullValue || entry.length === 0) return [];
  const data = decode(entry);
  const text = shownText(entry, data, format);
  const json = text !== null && format !== 'text' && !entry.cut ? indentJson(text) : null;
  return [
    format === 'json' && json === null && !entry.cut && el('p', {className: 'note'}, 'This value is not valid JSON.'),
    el('pre', {}, json ?? text ?? hexDump(data)),
    entry.cut && el('p', {className: 'note'}, `Only the first ${bytes(data.length)} of ${bytes(entry.length)} are shown.`),
  ];
}

/** Returns an entry without the line of JSON that a dead letter puts before the original value. */
function original(entry) {
  if (!entry.deadLetter) return entry;
  const data = decode(entry);
  const start = entry.deadLetter.payloadStart;
  const firstLine = new TextDecoder().decode(data.slice(0, start));
  return {...entry, firstLine, nullValue: /"nullValue"\s*:\s*true/.test(firstLine), length: entry.length - start, base64: btoa(String.fromCharCode(...data.slice(start)))};
}

const reason = letter => letter.why || absent('no reason was given');

const letterFacts = ({deadLetter: letter, firstLine}) => !letter ? [] : [
  ['Reason', reason(letter)],
  ['Failed in', `group ${letter.group} of ${letter.topic}`],
  ['Deliveries', count(letter.deliveries)],
  ['Stored first line', el('code', {}, firstLine)],
];

function details(entry, format) {
  const headers = entry.headers ?? [];
  return el('div', {className: 'entry-body'}, facts([
    ...letterFacts(entry),
    ...(entry.key ? [['Key', el('code', {}, field(entry.key, format))]] : []),
    ...headers.map(one => ['Header', el('code', {}, header(one, format))]),
    ...(entry.headerCount > headers.length ? [['Headers', `${count(entry.headerCount - headers.length)} more are not shown`]] : []),
    ...(entry.timestampMillis === undefined ? [] : [['Producer time', dayAndClock(entry.timestampMillis)]]),
    ...(entry.notBeforeMillis === undefined ? [] : [['Not before', dayAndClock(entry.notBeforeMillis)]]),
    ['Appended', new Date(entry.appendedMillis).toISOString()],
    ['Size', bytes(entry.length)],
  ]), value(entry, format));
}

/** A row that expands to the whole record. */
export function entryRow(stored, format) {
  const entry = original(stored);
  const headers = (entry.headers ?? []).slice(0, PREVIEW_HEADERS);
  const row = el('details', {className: 'entry', 'data-offset': entry.topicOffset, 'data-partition': entry.partition ?? ''}, el('summary', {tabIndex: -1},
    el('span', {className: 'offset'}, entry.partition !== undefined && el('span', {className: 'badge', title: `Partition ${entry.partition}`}, entry.partition), count(entry.topicOffset)),
    el('span', {className: 'when'}, dayAndClock(entry.appendedMillis)),
    el('span', {className: 'key'}, entry.key && field(entry.key, format)),
    el('span', {className: 'content'}, el('span', {className: 'preview'}, preview(entry, format)),
      entry.deadLetter && el('span', {className: 'reason'}, badge('dead letter', 'bad'), reason(entry.deadLetter)),
      headers.map(one => el('span', {className: 'header'}, header(one, format))),
      entry.headerCount > headers.length && el('span', {className: 'header'}, `${count(entry.headerCount - headers.length)} more`))));
  row.addEventListener('toggle', () => row.append(details(entry, format)), {once: true});
  return row;
}

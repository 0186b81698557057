// Entries by their place. Bytes are decoded here and shown as text, whatever they pretend to be.
import {byId, bytes, count, dayAndClock, el, empty, focusKeeper, table} from './look.js';

const HEX_BYTES_A_LINE = 16;

function decode(base64) {
  return Uint8Array.from(atob(base64.replace(/-/g, '+').replace(/_/g, '/')), sign => sign.charCodeAt(0));
}

const asText = data => new TextDecoder().decode(data).replace(/[\u0000-\u0008\u000b-\u001f\u007f\u202a-\u202e\u2066-\u2069]/g, '\ufffd');

function asJson(data) {
  try { return JSON.stringify(JSON.parse(new TextDecoder('utf-8', {fatal: true}).decode(data)), null, 2); } catch { return `Not valid JSON: ${asText(data)}`; }
}

function asHex(data) {
  const lines = [];
  for (let at = 0; at < data.length; at += HEX_BYTES_A_LINE) {
    const line = [...data.slice(at, at + HEX_BYTES_A_LINE)];
    lines.push(at.toString(16).padStart(6, '0') + '  ' + line.map(byte => byte.toString(16).padStart(2, '0')).join(' ').padEnd(HEX_BYTES_A_LINE * 3)
      + ' ' + line.map(byte => byte > 31 && byte < 127 ? String.fromCharCode(byte) : '.').join(''));
  }
  return lines.join('\n');
}

const FORMS = {text: asText, json: asJson, hex: asHex};

const absent = text => el('i', {className: 'absent'}, text);

const timeText = millis => Number.isNaN(new Date(millis).getTime()) ? `${millis} ms after 1970` : dayAndClock(millis);

/** A key, or the name or value of a header: as text unless it is binary or the reader wants hex. */
function field(encoded, isHex) {
  if (encoded === null) return absent('null');
  if (encoded.length === 0) return absent('empty');
  const data = decode(encoded.base64);
  const text = asText(data);
  const isBinary = (encoded.cut ? text.slice(0, -1) : text).includes('\ufffd');
  return el('code', {}, (isHex || isBinary ? `0x${[...data].map(byte => byte.toString(16).padStart(2, '0')).join('')}` : text) + (encoded.cut ? ' …' : ''));
}

/** The value, below whatever else the record has. */
function content(entry, format) {
  const isHex = format === 'hex';
  const headers = entry.headers ?? [];
  const facts = [
    ...(entry.key ? [['key', field(entry.key, isHex)]] : []),
    ...headers.map(header => ['header', field(header.name, false), ' = ', field(header.value, isHex)]),
    ...(entry.headerCount > headers.length ? [['headers', `${count(entry.headerCount - headers.length)} more`]] : []),
    ...(entry.timestampMillis === undefined ? [] : [['producer time', timeText(entry.timestampMillis)]]),
    ...(entry.notBeforeMillis === undefined ? [] : [['not before', timeText(entry.notBeforeMillis)]]),
  ];
  const value = entry.nullValue ? absent('null value') : entry.length === 0 ? '(empty)' : FORMS[format](decode(entry.base64)) + (entry.cut ? ' …' : '');
  const list = el('dl', {className: 'record'}, ...facts.flatMap(([name, ...parts]) => [el('dt', {}, name), el('dd', {}, ...parts)]));
  return el('div', {}, ...(facts.length > 0 ? [list] : []), el('pre', {}, value));
}

export class Browser {
  constructor() {
    this.next = null;
    this.page = null;
    this.isOpen = false;
    this.known = null;
    this.partitions = new Map();
    this.giveFocusBack = null;
    byId('browse-form').addEventListener('submit', event => { event.preventDefault(); this.read(); });
    byId('browse-topic').addEventListener('change', () => this.offerPartitions());
    byId('browse-next').addEventListener('click', () => this.readNext());
    byId('browse-form-of').addEventListener('change', () => this.draw());
    byId('browse-close').addEventListener('click', () => this.close());
    document.addEventListener('keydown', event => {
      if (event.key === 'Escape' && this.isOpen && !document.querySelector('dialog[open]')) this.close();
    });
  }

  topics(list) {
    this.partitions = new Map(list.map(topic => [topic.name, topic.partitions]));
    this.offerTopics(list);
    this.offerPartitions();
  }

  offerPartitions() {
    const partitions = this.partitions.get(byId('browse-topic').value) ?? 1;
    const input = byId('browse-partition');
    byId('browse-partition-label').hidden = partitions === 1;
    if (input.max === String(partitions - 1)) return;
    input.max = partitions - 1;
    if (Number(input.value) >= partitions) input.value = 0;
  }

  offerTopics(list) {
    const select = byId('browse-topic');
    const names = list.map(topic => topic.name);
    if (this.known && names.join('\n') === this.known.join('\n')) return;
    this.known = names;
    const chosen = select.value;
    select.replaceChildren(...names.map(name => el('option', {value: name}, name)));
    if (names.includes(chosen)) select.value = chosen;
    if (names.length === 0) byId('browse-result').replaceChildren(empty('No topics yet. Create one and append an entry:', "walrus topic create events; walrus put events 'hello'"));
    else if (!this.isOpen) this.invite();
  }

  invite() {
    byId('browse-result').replaceChildren(empty('Enter a segment and an offset, or select a segment in the map. Reading here does not move any cursor.'));
  }

  /** Opens for somebody who comes from elsewhere on the page, and goes back there when it is closed. */
  async enter(topic, segment, offset) {
    this.giveFocusBack = focusKeeper();
    await this.open(topic, segment, offset);
    byId('browse-result').focus({preventScroll: true});
  }

  close() {
    const focused = document.activeElement;
    const isWithin = byId('browse-result').contains(focused) || focused === byId('browse-close') || focused === byId('browse-next');
    this.page = null;
    this.isOpen = false;
    this.invite();
    if (isWithin) (this.giveFocusBack ?? (() => byId('browse-read').focus()))();
    this.giveFocusBack = null;
    this.draw();
  }

  /** The name is that of a topic, or of a partition such as orders@2. */
  open(name, segment, offset = 0) {
    const [topic, partition = 0] = name.split('@');
    byId('browse-topic').value = topic;
    this.offerPartitions();
    byId('browse-partition').value = partition;
    byId('browse-segment').value = segment;
    byId('browse-offset').value = offset;
    const read = this.read();
    byId('browse').scrollIntoView({block: 'nearest'});
    return read;
  }

  readNext() {
    byId('browse-segment').value = this.next.segment;
    byId('browse-offset').value = this.next.offset;
    this.read();
  }

  async read() {
    const topic = byId('browse-topic').value;
    if (!topic) return;
    this.isOpen = true;
    const name = this.partitions.get(topic) > 1 ? `${topic}@${Number(byId('browse-partition').value)}` : topic;
    const query = new URLSearchParams({segment: byId('browse-segment').value || 1, offset: byId('browse-offset').value || 0});
    try {
      const response = await fetch(`/api/v1/topics/${encodeURIComponent(name)}/entries?${query}`);
      const answer = await response.json();
      this.page = response.ok ? answer : null;
      if (!response.ok) byId('browse-result').replaceChildren(empty(answer.error));
    } catch {
      this.page = null;
      byId('browse-result').replaceChildren(empty('The node did not respond.'));
    }
    this.draw();
  }

  draw() {
    const page = this.page;
    byId('browse-next').disabled = !page;
    byId('browse-close').disabled = !this.isOpen;
    if (!page) return;
    this.next = page.next;
    if (page.entries.length === 0) {
      byId('browse-result').replaceChildren(empty(page.next.segment > Number(byId('browse-segment').value)
        ? `No more entries in this segment. Select "Next" to continue with segment ${page.next.segment}.` : 'No entries at this offset yet.'));
      return;
    }
    const format = byId('browse-form-of').value;
    byId('browse-result').replaceChildren(table(['place', 'topic offset', 'size', 'entry'], page.entries.map(entry => [
      `${page.segment}:${count(entry.offset)}`, count(entry.topicOffset), bytes(entry.length), content(entry, format)]), [1, 2]));
    // A stop for Tab only where there is something to scroll, else a hundred of them stand before what follows.
    for (const pre of byId('browse-result').querySelectorAll('pre')) {
      if (pre.scrollWidth > pre.clientWidth || pre.scrollHeight > pre.clientHeight) pre.tabIndex = 0;
    }
  }
}

// The entries of one partition or of all, newest first: paging, jumps, search and the live tail.
import {REFRESH_MILLIS, step} from './lists.js';
import {byId, count, dayAndClock, el, empty, entryCount, failure, fill, plural, problems} from './look.js';
import {entryRow} from './payload.js';
import {api, go, here, params, Poller} from './router.js';
import {TopicTail} from './tail.js';
import {transactionLink} from './transactions.js';

const TAIL_MILLIS = 1000;
const TAIL_ROWS_MAX = 500;

/** Clears every parameter that selects a position. */
const NEWEST = {before: null, from: null, offset: null, segment: null, time: null, tail: null, next: null};

/** These parameters apply to a single partition. */
const IN_PARTITION = ['before', 'from', 'offset', 'segment', 'time'];

const offsets = (from, to) => to - from === 1 ? `offset ${count(from)}` : `offsets ${count(from)}–${count(to - 1)}`;

export class EntryBrowser {
  constructor(topic) {
    this.topic = topic;
    this.element = el('section', {}, byId('entries-template').content.cloneNode(true));
    this.poller = new Poller(() => this.topicTail?.next() ?? api(this.isAcross ? 'cluster/search' : 'cluster/entries', this.request()), page => this.show(page), error => this.fail(error), REFRESH_MILLIS);
    const on = (id, type, handler) => this.element.querySelector(`#${id}`).addEventListener(type, handler);
    on('entries-form', 'submit', event => { event.preventDefault(); this.submit(); });
    on('start', 'change', () => { if (this.offerStart()) this.submit(); });
    on('partition', 'change', () => go(here(byId('partition').value === 'all' ? {...NEWEST, partition: null, tail: params().get('tail')}
      : {...NEWEST, partition: byId('partition').value, time: params().get('time'), tail: params().get('tail')})));
    on('format', 'change', () => go(here({format: byId('format').value}), {replace: true}));
    on('tail', 'click', () => this.toggleTail());
    on('entries', 'keydown', event => this.move(event));
    on('entries', 'focusin', event => { if (event.target.matches('summary')) this.setTabStop(event.target); });
  }

  onTopic({partitions}) {
    const select = byId('partition');
    const hasGrown = this.partitions === 1 && partitions > 1;
    this.partitions = partitions;
    while (select.length <= partitions) select.add(new Option(select.length - 1));
    byId('partition-label').hidden = partitions === 1;
    if (hasGrown && this.isTailing) this.update();
  }

  update() {
    const asked = params();
    const isRedraw = this.format !== undefined && this.format !== (asked.get('format') ?? 'auto') && this.selection === here({format: null});
    this.format = asked.get('format') ?? 'auto';
    this.selection = here({format: null});
    byId('format').value = this.format;
    if (isRedraw) {
      this.redraw();
      return;
    }
    this.showControls(asked);
    this.last = null;
    this.topicTail = this.isAcross && this.isTailing ? new TopicTail(this.topic, asked.get('search')) : null;
    this.poller.intervalMillis = this.isTailing ? TAIL_MILLIS : REFRESH_MILLIS;
    fill(byId('range'), asked.has('search') ? 'Searching…' : 'Loading…');
    this.poller.restart();
  }

  stop() { this.poller.stop(); }

  showControls(asked) {
    this.isTailing = asked.has('tail');
    byId('tail').setAttribute('aria-pressed', this.isTailing);
    this.isAcross = this.partitions > 1 && !['partition', ...IN_PARTITION].some(name => asked.has(name));
    this.element.classList.toggle('across', this.isAcross);
    byId('start-label').hidden = this.isAcross;
    fill(byId('offset-head'), this.isAcross ? 'Partition and offset' : 'Offset');
    byId('partition').value = this.isAcross ? 'all' : asked.get('partition') ?? 0;
    byId('search').value = asked.get('search') ?? '';
    byId('start').value = asked.has('time') ? 'time' : asked.has('offset') ? 'offset' : asked.get('from') === '0' ? 'oldest' : 'newest';
    byId('offset').value = asked.get('offset') ?? '';
    byId('time').value = dayAndClock(Number(asked.get('time') ?? Date.now())).replace(' ', 'T');
    this.offerStart();
  }

  /** Shows the field that the selected start needs, and returns true if it needs none. */
  offerStart() {
    const start = byId('start').value;
    for (const name of ['offset', 'time']) byId(`${name}-label`).hidden = byId(name).disabled = start !== name;
    return start === 'newest' || start === 'oldest';
  }

  submit() {
    const start = {
      newest: () => ({tail: params().get('tail')}),
      oldest: () => ({from: 0}),
      offset: () => ({offset: byId('offset').valueAsNumber}),
      time: () => ({time: new Date(byId('time').value).getTime()}),
    }[byId('start').value]();
    go(here({...NEWEST, ...start, search: byId('search').value}));
  }

  toggleTail() {
    go(here(this.isTailing ? {...NEWEST, before: this.last?.to} : {...NEWEST, tail: 1}));
  }

  request() {
    const asked = Object.fromEntries(params());
    if (this.isAcross) return {topic: this.topic, search: asked.search, next: asked.next};
    const place = this.isTailing ? {since: this.last?.to}
      : asked.segment ? {segment: asked.segment, offset: asked.offset} : {before: asked.before, from: asked.offset ?? asked.from, time: asked.time};
    return {topic: this.topic, partition: asked.partition, search: asked.search, ...place};
  }

  fail(error) {
    // Entries that the token may no longer read must not stay on screen.
    if (error.status === 403 || error.status === 404) Object.assign(this, {last: null, entries: []});
    this.element.classList.toggle('refused', error.status === 403);
    fill(byId('entries-problems'), failure(error, this.last !== null));
    if (this.last === null) ['range', 'entries', 'entries-pager', 'entries-pager-below'].forEach(id => fill(byId(id)));
  }

  show(page) {
    this.element.classList.remove('refused');
    fill(byId('entries-problems'), problems(page));
    if (this.isAcross) {
      if (this.isTailing) this.followAcross(page); else this.showAcross(page);
      return;
    }
    // Outside the live tail, a request is repeated only until it succeeds.
    if (!this.isTailing && page.complete && (page.problemCount === 0 || page.entries.length > 0)) this.poller.stop();
    if (this.last && this.last.topicId !== page.topicId) {
      // The topic was deleted and created again, so its offsets start over.
      this.update();
    } else if (this.last && this.isTailing) {
      this.append(page);
    } else if (!this.last || ['from', 'to', 'end', 'problemCount'].some(key => this.last[key] !== page[key])) {
      this.last = page;
      this.entries = page.entries;
      this.redraw();
      this.describe(page);
      this.markTarget(page);
    }
  }

  followAcross(page) {
    const isFirst = this.last?.topicId !== page.topicId;
    this.last = page;
    fill(byId('range'), `Following new entries${params().has('search') ? ' that match' : ''} in ${plural(page.ends.length, 'partition')}.`);
    if (isFirst) {
      this.entries = page.entries;
      this.redraw();
      ['entries-pager', 'entries-pager-below'].forEach(id => fill(byId(id)));
    } else {
      this.prepend(page.entries, page.gaps);
    }
  }

  showAcross(page) {
    if (page.problemCount === 0 || page.entries.length > 0) this.poller.stop();
    this.last = page;
    this.entries = page.entries;
    this.redraw();
    const isSearch = params().has('search');
    const isFirst = !params().has('next');
    const found = `Found ${plural(page.entries.length, 'match', 'matches')} in ${isFirst && !page.next && page.problemCount === 0 ? 'all ' : ''}${entryCount(page.scanned)}`;
    fill(byId('range'), isSearch ? `${found}.${page.next ? ` ${plural(page.partitionsLeft, 'partition has', 'partitions have')} more to search.` : ''}`
      : `Showing ${entryCount(page.entries.length)} from the topic's ${count(page.partitions)} partitions.`);
    for (const id of ['entries-pager', 'entries-pager-below']) {
      fill(byId(id), (page.next || !isFirst) && [step('Newest', !isFirst && here(NEWEST)), step(isSearch ? 'Search older' : 'Older', page.next && here({next: page.next}))]);
    }
  }

  redraw() {
    const place = row => `${row.dataset.partition} ${row.dataset.offset}`;
    const open = new Set([...byId('entries').querySelectorAll('details[open]')].map(place));
    const rows = (this.entries ?? []).map(entry => entryRow(entry, this.format));
    if (this.drawn === this.selection) rows.forEach(row => { row.open = open.has(place(row)); });
    this.drawn = this.selection;
    byId('entries').replaceChildren(...(rows.length > 0 || !this.last ? rows : [this.nothing(this.last)]));
    this.setTabStop(byId('entries').querySelector('summary'));
  }

  nothing(page) {
    if (this.isTailing) return empty('Waiting for entries…');
    if (page.problemCount > 0) return empty('No entries could be fetched.');
    if (this.isAcross && (page.scanned > 0 || page.next || params().has('next'))) return empty(page.next ? 'Nothing was found so far, but there is more to search.' : 'No entry matches.');
    if (page.hasMarkers && page.scanned === 0) return empty('There are no committed entries in this range.');
    if (this.isAcross || page.start === page.end) return empty('There are no entries. Append one:', `walrus put ${this.topic} 'hello'`);
    return empty(page.scanned > 0 ? 'No entry in this range matches.' : page.from === page.end ? 'There are no entries at or after that point.' : 'There are no entries before that point.');
  }

  append(page) {
    if (page.to <= this.last.to || page.from === page.to) return;
    this.prepend(page.entries, page.from > this.last.to ? [{from: this.last.to, to: page.from}] : []);
    this.last = page;
  }

  /** Adds what the live tail has found. If entries arrive faster than it shows them, it says how many it left out. */
  prepend(entries, gaps) {
    const list = byId('entries');
    const shown = entries.slice(0, TAIL_ROWS_MAX - 1);
    const skipped = gaps.reduce((sum, gap) => sum + gap.to - gap.from, entries.length - shown.length);
    const where = gaps.length === 1 && shown.length === entries.length ? ` (${offsets(gaps[0].from, gaps[0].to)}${this.isAcross ? ` of partition ${gaps[0].partition}` : ''})` : '';
    this.entries = [...shown, ...this.entries].slice(0, TAIL_ROWS_MAX);
    if (shown.length > 0) list.querySelector('.empty')?.remove();
    if (skipped > 0) list.prepend(el('p', {className: 'gap'}, `Skipped ${entryCount(skipped)} to keep up${where}.`));
    list.prepend(...shown.map(entry => entryRow(entry, this.format)));
    while (list.children.length > TAIL_ROWS_MAX) list.lastChild.remove();
    if (!list.querySelector('summary[tabindex="0"]')) this.setTabStop(list.querySelector('summary'));
  }

  describe(page) {
    const isSearch = params().has('search');
    const all = page.end - page.start - page.holes;
    const counted = `${page.hasMarkers && all > 0 ? 'at most ' : ''}${entryCount(all)}`;
    const range = page.from === page.to ? '' : offsets(page.from, page.to);
    const searched = `Found ${plural(page.entries.length, 'match', 'matches')} in ${page.scanned === all ? `all ${entryCount(all)}` : `${count(page.scanned)} of ${counted}`}`;
    fill(byId('range'), this.isTailing ? `Following new entries${isSearch ? ' that match' : ''}.`
      : !range ? counted : isSearch ? `${searched} (${range}).` : `Showing ${range} of ${counted}.`,
      Boolean(page.heldBackBy) && el('div', {}, 'An ', transactionLink(page.heldBackBy, 'open transaction'), ` holds back the entries from offset ${count(page.end)}.`));
    const newer = page.to < page.end && here({...NEWEST, from: page.to});
    const older = page.from > page.start && here({...NEWEST, before: page.from});
    for (const id of ['entries-pager', 'entries-pager-below']) {
      fill(byId(id), !this.isTailing && (newer || older) && [step(isSearch ? 'Search newer' : 'Newer', newer), step(isSearch ? 'Search older' : 'Older', older)]);
    }
  }

  /** A jump lands on the oldest entry of the page, which is its last row. */
  markTarget(page) {
    const row = byId('entries').querySelector(`[data-offset="${page.from}"]`);
    if (!row || !['offset', 'time', 'segment'].some(name => params().has(name))) return;
    if (params().has('segment')) byId('offset').value = page.from;
    row.classList.add('target');
    row.firstChild.focus();
  }

  setTabStop(summary) {
    for (const other of byId('entries').querySelectorAll('summary')) other.tabIndex = other === summary ? 0 : -1;
  }

  move(event) {
    const all = [...byId('entries').querySelectorAll('summary')];
    const at = all.indexOf(event.target);
    const next = at >= 0 && {ArrowDown: all[at + 1], ArrowUp: all[at - 1], Home: all[0], End: all.at(-1)}[event.key];
    if (next) {
      event.preventDefault();
      next.focus();
    }
  }
}

// The segment map: who wrote what, now and at any event that the node remembers.
import {PagedList} from './lists.js';
import {byId, clock, count, el, empty, entryCount, fill, kept, link, plural, total} from './look.js';
import {nodeState} from './overview.js';
import {api, go, params, placeAddress, topicAddress} from './router.js';

const COLOURS = 8;
const colour = node => String((node - 1) % COLOURS);

/** Only the row of a whole topic has the entries of the open segments. */
const totals = topic => plural(topic.segmentCount, 'segment')
  + (topic.entries === undefined ? '' : `, ${topic.complete ? entryCount(topic.entries) : `${total(topic, 'entries')} entries`}`);

/** Events from the time when a topic had one partition use its plain name. */
const storedName = name => name.replace(/@0$/, '');

const nodes = ids => `${ids.length === 1 ? 'node' : 'nodes'} ${ids.join(', ')}`;

const place = (ids, isUploaded) => [ids.length > 0 && `on ${nodes(ids)}`, isUploaded && 'in the object store'].filter(Boolean).join(' and ') || 'not on any node';

/** The map of one topic, or of all. */
export function segmentList(topic) {
  let map = null;
  return new PagedList({path: 'segments', values: {topic}, what: 'topic', isSearchable: !topic,
    none: empty('No topics yet. Create one:', 'walrus topic create events'),
    async load(answer) { return {...answer, node: await nodeState()}; },
    draw(body, answer) {
      const isNew = !byId('rows');
      if (isNew) {
        body.replaceChildren(byId('map-template').content.cloneNode(true));
        map = new SegmentMap();
      }
      map.show(answer.rows, answer.node);
      if (isNew && params().has('event')) map.goTo(Number(params().get('event')));
    }});
}

class SegmentMap {
  constructor() {
    this.rows = byId('rows');
    this.topics = [];
    this.steps = [];
    this.isNow = true;
    this.focused = null;
    /** The expanded topics, with their partitions as last fetched. */
    this.expanded = new Map();
    const when = byId('when');
    when.addEventListener('input', () => this.goTo(when.value));
    byId('rows').addEventListener('keydown', event => this.move(event));
    byId('rows').addEventListener('focusin', event => { this.stopAt(event.target); this.tell(event.target); });
    byId('rows').addEventListener('mouseover', event => this.tell(event.target));
    byId('rows').addEventListener('click', event => this.choose(event.target));
  }

  /** Shows the map as it was behind that many rotations. */
  goTo(step) {
    byId('when').value = step;
    this.isNow = Number(byId('when').value) === this.steps.length;
    this.draw();
  }

  show(topics, {cluster, events}) {
    this.topics = topics;
    this.nodes = cluster.nodes;
    this.leader = cluster.raft.leader;
    this.steps = events.filter(event => event.segments > 0);
    const when = byId('when');
    when.max = this.steps.length;
    when.disabled = this.steps.length === 0;
    if (this.isNow) when.value = this.steps.length;
    for (const name of [...this.expanded.keys()]) {
      if (this.topics.some(topic => topic.name === name && topic.partitions > 1)) this.fetchPartitions(name); else this.expanded.delete(name);
    }
    this.draw();
  }

  toggle(name) {
    if (!this.expanded.delete(name)) {
      this.expanded.set(name, {partitions: [], isFetching: false});
      this.fetchPartitions(name);
    }
    this.draw();
  }

  async fetchPartitions(name) {
    const state = this.expanded.get(name);
    if (state.isFetching) return;
    state.isFetching = true;
    try {
      state.partitions = (await api(`topics/${encodeURIComponent(name)}`)).partitionDetails ?? state.partitions;
    } catch {
      // The status line reports a node that does not respond, and the next refresh tries again.
    }
    state.isFetching = false;
    if (this.rows.isConnected) this.draw();
  }

  /** How many segments a topic had behind step number `at`. */
  sizeAt(topic, at) {
    if (this.isNow) return Infinity;
    const name = storedName(topic.name);
    for (let i = at - 1; i >= 0; i--) if (storedName(this.steps[i].topic) === name) return this.steps[i].segments;
    const later = this.steps.slice(at).find(step => storedName(step.topic) === name);
    return later ? later.segments - 1 : Infinity;
  }

  draw() {
    const at = Number(byId('when').value);
    byId('when-text').textContent = this.steps.length === 0 ? 'now (no rollovers yet)'
      : this.isNow ? 'now' : at === 0 ? 'before the first event' : `${clock(this.steps[at - 1].millis)}, event ${at} of ${this.steps.length}`;
    this.legend();
    const active = document.activeElement?.dataset?.key;
    const rows = this.topics.flatMap(topic => topic.partitions > 1 ? this.partitionRows(topic, at) : [this.row(topic, at)]).filter(row => row);
    // The one stop for Tab is set before the rows are compared with what stands there: a map that says the same stays as it is.
    const cells = rows.flatMap(row => [...row.querySelectorAll('button.cell')]);
    const stop = cells.find(cell => cell.dataset.key === (active ?? this.focused)) ?? cells[cells.length - 1];
    if (stop) stop.tabIndex = 0;
    fill(byId('rows'), ...rows);
    if (active && document.activeElement?.dataset?.key !== active) byId('rows').querySelector(`[data-key="${CSS.escape(active)}"]`)?.focus();
  }

  /** One row for the topic and, if it is expanded, one for each partition. */
  partitionRows(topic, at) {
    if (this.sizeAt(topic, at) === 0) return [];
    const partitions = this.expanded.get(topic.name)?.partitions;
    const toggle = el('button', {type: 'button', className: 'toggle', 'data-key': topic.name, 'aria-expanded': String(partitions !== undefined)}, `${count(topic.partitions)} partitions`);
    const cells = partitions || !this.isNow ? [] : topic.openSegments.map((segment, i) => this.cell({name: `${topic.name}@${i}`}, segment, false));
    if (cells.length > 0 && topic.partitions > cells.length) cells.push(el('span', {className: 'more'}, `${count(topic.partitions - cells.length)} more`));
    const rows = [el('div', {className: 'row'}, el('div', {className: 'name'}, link(topicAddress(topic.name), topic.name), toggle, el('small', {}, totals(topic)), el('small', {}, `keeps ${kept(topic)}`)), el('div', {className: 'cells'}, ...cells))];
    rows.push(...(partitions ?? []).map(partition => this.row(partition, at, true)));
    if (partitions?.length > 0 && topic.partitions > partitions.length) {
      rows.push(empty(`The other ${count(topic.partitions - partitions.length)} partitions are listed on the topic's Partitions tab.`));
    }
    return rows;
  }

  row(topic, at, isPartition = false) {
    const size = this.sizeAt(topic, at);
    const shown = topic.segments.filter(segment => segment.number <= size);
    if (shown.length === 0 && size !== Infinity) return null;
    const first = topic.segments[0].number;
    const cells = shown.map((segment, i) => this.cell(topic, segment, !this.isNow && i === shown.length - 1));
    if (first > 1) cells.unshift(el('span', {className: 'more'}, `${count(first - 1)} earlier`));
    const holders = [...new Set(shown.flatMap(segment => segment.replicas))].sort((a, b) => a - b);
    const where = place(holders, shown.some(segment => segment.uploaded));
    const about = [totals(topic), where, ...(isPartition ? [] : [`keeps ${kept(topic)}`])];
    return el('div', {className: isPartition ? 'row partition' : 'row'}, el('div', {className: 'name'}, isPartition ? topic.name : link(topicAddress(topic.name), topic.name), ...about.map(text => el('small', {}, text))), el('div', {className: 'cells'}, ...cells));
  }

  cell(topic, segment, wasOpen) {
    const state = wasOpen ? 'open' : segment.state;
    const says = `${topic.name}, segment ${segment.number}: node ${segment.leader}, ${state}`
      + (segment.entries === undefined || wasOpen ? '' : `, ${entryCount(segment.entries)}`) + `, epoch ${segment.epoch}`
      + `, ${place(segment.replicas, segment.uploaded)}`
      + (segment.missingReplicas > 0 ? `, ${segment.missingReplicas} replica${segment.missingReplicas === 1 ? '' : 's'} missing` : '');
    return el('button', {type: 'button', className: 'cell', tabIndex: -1, 'data-state': state, 'data-missing': String(segment.missingReplicas), 'data-leader': colour(segment.leader),
      'data-key': `${topic.name} ${segment.number}`, 'data-start': String(segment.firstOffset ?? 0), 'data-says': says, 'aria-label': says}, String(segment.leader));
  }

  legend() {
    fill(byId('legend'), ...this.nodes.map(node => el('li', {}, el('i', {className: 'cell', 'data-leader': colour(node.id)}), `node ${node.id}${node.live || !this.leader ? '' : node.draining ? ' (draining)' : ' (down)'}`)),
      el('li', {}, 'dashed: open'), el('li', {}, 'striped: count unknown'), el('li', {}, 'black corner: a replica is missing'));
  }

  cells() { return [...byId('rows').querySelectorAll('button.cell')]; }

  tell(target) {
    if (target.dataset?.says) {
      byId('cell').textContent = target.dataset.says;
      this.focused = target.dataset.key;
    }
  }

  choose(target) {
    if (!target.dataset?.key) return;
    const [name, number] = target.dataset.key.split(' ');
    if (number === undefined) this.toggle(name); else go(placeAddress(name, number, target.dataset.start));
  }

  move(event) {
    const cells = this.cells();
    const at = cells.indexOf(event.target);
    if (at < 0) return;
    const row = [...event.target.parentElement.querySelectorAll('button.cell')];
    const rows = [...byId('rows').querySelectorAll('.cells')].filter(cells => cells.querySelector('button.cell'));
    const rowAt = rows.indexOf(event.target.parentElement);
    const inRow = row.indexOf(event.target);
    const there = cells => cells?.querySelectorAll('button.cell');
    const vertical = to => { const next = there(rows[to]); return next ? next[Math.min(inRow, next.length - 1)] : undefined; };
    const next = {ArrowRight: row[inRow + 1], ArrowLeft: row[inRow - 1], Home: row[0], End: row[row.length - 1],
      ArrowDown: vertical(rowAt + 1), ArrowUp: vertical(rowAt - 1)}[event.key];
    if (next) {
      event.preventDefault();
      next.focus();
    }
  }

  /** The map is one stop for Tab: the cell that had the focus last. */
  stopAt(cell) {
    if (!cell.classList.contains('cell')) return;
    for (const other of this.cells()) other.tabIndex = other === cell ? 0 : -1;
  }
}

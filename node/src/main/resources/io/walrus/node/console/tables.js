// The parts that are tables and lists.
import {byId, bytes, clock, count, dayAndClock, el, empty, fill, micros, table} from './look.js';

const EVENTS_SHOWN = 100;
const OFFSETS_SHOWN = 200;

export function tiles(picture) {
  const beat = picture.beat ?? {};
  const node = picture.node;
  const shown = [
    [count(beat.entries), 'entries/s'],
    [`${bytes(beat.bytes)}/s`, 'throughput'],
    [micros(beat.appendP99), 'append p99'],
    [micros(beat.syncP99), 'sync p99'],
    [node.leaseMillisLeft > 0 ? `${(node.leaseMillisLeft / 1000).toFixed(1)} s` : 'none', 'lease remaining'],
    [bytes(node.disk.freeBytes), 'disk free'],
    [count(node.connections), 'connections'],
  ];
  fill(byId('tiles'), ...shown.map(([number, what]) => el('li', {}, el('b', {}, number), el('span', {}, what))));
}

export function health(node) {
  byId('who').textContent = `node ${node.id} · clients at ${node.clientAddress} · ${node.version}`;
  document.title = `Walrus node ${node.id}${node.health.ready ? '' : ': not ready'}`;
  say(node.health.ready ? 'good' : 'bad', node.health.sentence);
}

/** Written only when it changes: it is read out then. */
export function replicas(report) {
  const line = byId('replicas');
  line.dataset.state = report.complete ? 'good' : 'bad';
  if (line.textContent !== report.sentence) line.textContent = report.sentence;
}

export function say(state, sentence) {
  const box = byId('health');
  box.dataset.state = state;
  box.querySelector('.sign').textContent = {good: '✓', bad: '✕'}[state] ?? '…';
  if (byId('sentence').textContent !== sentence) byId('sentence').textContent = sentence;
}

export function cursors(list) {
  const sorted = [...list].sort((a, b) => b.lag - a.lag || a.topic.localeCompare(b.topic) || a.cursor.localeCompare(b.cursor));
  fill(byId('cursors'), sorted.length === 0
    ? empty('This node does not lead any topics. To see a topic\'s cursors, open the console of its leader.')
    : table(['topic', 'cursor', 'next place', 'lag'], sorted.map(one => [one.topic, one.cursor, `${one.segment}:${one.offset}`, count(one.lag)]), [3]));
}

export function groups(list) {
  const sorted = [...list].sort((a, b) => b.waiting - a.waiting || a.topic.localeCompare(b.topic) || a.group.localeCompare(b.group));
  fill(byId('groups'), sorted.length === 0
    ? empty('This node does not coordinate any groups. Run "walrus group list TOPIC" to list the groups of a topic.')
    : table(['topic', 'group', 'waiting', 'delayed', 'in flight', 'overdue', 'redelivered', 'dead letters', 'missed', 'oldest', 'order'], sorted.map(one => [
      one.topic, one.group, ...[one.waiting, one.delayed, one.taken, one.overdue, one.redelivered, one.deadLetters, one.missed].map(count), `${count(Math.round(one.oldestMillis / 1000))} s`, one.byKey ? 'by key' : '']), [2, 3, 4, 5, 6, 7, 8, 9]));
}

/** The groups that are furthest behind come first. A group with several partitions has a row with its total lag. */
export function kafkaGroups(list) {
  byId('kafka').hidden = list.length === 0;
  const sorted = [...list].sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0) || a.group.localeCompare(b.group) || a.topic.localeCompare(b.topic));
  const numbers = offset => [String(offset.partition), count(offset.committed), count(offset.end), count(offset.lag)];
  const rows = sorted.flatMap(one => one.offsets.length === 1 ? [[one.group, one.topic, ...numbers(one.offsets[0])]]
    : [[one.group, one.topic, 'total', '', '', count(one.lag)], ...one.offsets.map(offset => ['', '', ...numbers(offset)])]);
  fill(byId('kafka-groups'), table(['group', 'topic', 'partition', 'committed offset', 'end offset', 'lag'], rows.slice(0, OFFSETS_SHOWN), [2, 3, 4, 5]),
    ...(rows.length > OFFSETS_SHOWN ? [empty('The remaining offsets are listed at /api/v1/kafka-groups')] : []));
}

export function cluster(cluster) {
  fill(byId('nodes'), cluster.nodes.length === 0
    ? empty('This node is not a member of a cluster yet.')
    : table(['node', 'state', 'client address', 'segments led', 'Raft index'], cluster.nodes.map(node => [
      String(node.id) + (node.id === cluster.raft.leader ? ' ★' : ''), cluster.raft.leader === 0 ? 'unknown' : node.live ? 'live' : node.draining ? 'draining' : 'down', node.clientAddress, count(node.segmentsLed), count(node.replicatedIndex)]), [3, 4]));
  const raft = cluster.raft;
  fill(byId('raft'), ...[
    ['metadata leader ★', raft.leader ? `node ${raft.leader}` : 'unknown'],
    ['term', count(raft.term)],
    ['last index, applied index', `${count(raft.lastIndex)}, ${count(raft.appliedIndex)}`],
    ['this node', raft.role],
  ].flatMap(([name, value]) => [el('dt', {}, name), el('dd', {}, value)]));
}

export function disk(node) {
  const used = node.disk.totalBytes - node.disk.freeBytes;
  fill(byId('disk'),
    el('p', {className: 'note'}, `${bytes(node.disk.freeBytes)} of ${bytes(node.disk.totalBytes)} is free. The log uses ${bytes(node.log.bytesOnDisk)} in ${count(node.log.streams)} streams.`),
    el('progress', {max: node.disk.totalBytes, value: used, 'aria-label': 'Disk usage'}),
    ...(node.disk.forecast ? [el('p', {className: 'note'}, `Note: ${node.disk.forecast}.`)] : []),
    el('dl', {}, el('dt', {}, 'data'), el('dd', {}, node.dataDir), el('dt', {}, 'fsync'), el('dd', {}, node.fsync),
      el('dt', {}, 'syncs'), el('dd', {}, `${count(node.log.syncs)}${node.log.failed ? ' (a sync FAILED; check the disk and restart this node)' : ''}`),
      el('dt', {}, 'last start'), el('dd', {}, `${dayAndClock(node.startedMillis)}; ${node.recovery.summary}`)));
}

export function events(list) {
  fill(byId('events'), list.length === 0 ? empty('No events yet.')
    : table(['time', 'event', 'topic', 'details'], list.slice(-EVENTS_SHOWN).reverse().map(event => [clock(event.millis), event.kind, event.topic, event.what])));
}

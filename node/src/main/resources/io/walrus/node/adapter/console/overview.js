// The status line of every page, and the overview of the cluster and of this node.
import {Charts} from './charts.js';
import {REFRESH_MILLIS} from './lists.js';
import {badge, byId, bytes, clock, column, count, dayAndClock, el, empty, facts, fill, hostAndPort, micros, numeric, plural, problems, table, tiles, warning} from './look.js';
import {api, Poller} from './router.js';

const EVENTS_KEPT = 1000;
const EVENTS_SHOWN = 50;
const GAP_MILLIS = 2500;
const HEALTH_MILLIS = 2000;

let seesAll = true;
let state = null;
let charts = null;
let chartedMillis = 0;
let onFirstState;
const firstState = new Promise(resolve => { onFirstState = resolve; });

/** Resolves to the latest answer of /cluster/overview, with all events so far. */
export const nodeState = () => firstState.then(() => state);

/** Names a node in a table, and says so if it is down. */
export function nodeName(id) {
  const isDown = reasons.some(reason => reason.node === id && reason.code === 'node_down');
  return [`node ${id}`, isDown && ' ', isDown && badge('down', 'bad')];
}

async function load() {
  const known = state?.events ?? [];
  const answer = await api('cluster/overview', {after: known.at(-1)?.number});
  // A restarted node numbers its events from the beginning.
  if (state && state.node.startedMillis !== answer.node.startedMillis) return api('cluster/overview');
  return {...answer, events: [...known, ...answer.events].slice(-EVENTS_KEPT)};
}

const statePoller = new Poller(load, answer => {
  // The token's rights have changed, and with them the pages that it may open.
  if ('replicas' in answer !== seesAll) return location.reload();
  state = answer;
  onFirstState();
  fill(byId('who'), `Served by node ${state.node.id}`, el('br'), `Version ${state.node.version}`);
  draw();
}, () => {}, 1000);

const VERDICTS = {
  healthy: ['good', '✓', 'The cluster is healthy.'],
  degraded: ['warn', '!', 'The cluster is degraded.'],
  failing: ['bad', '✕', 'The cluster is failing: it cannot serve some requests.'],
};

/** The reasons that keep a node from working, with their badges. */
const NODE_FAULTS = {node_down: 'down', log_failed: 'log failed', disk_full: 'disk full', disk_hangs: 'disk hangs', out_of_files: 'out of files', disk_slow: 'slow disk', process_slow: 'slow process', link_slow: 'slow link', link_broken: 'broken link', no_lease: 'no lease', cut_off: 'cut off'};

let reasons = [];
let levels = null;
let said = null;

const healthPoller = new Poller(() => api('health'), health => {
  reasons = health.reasons;
  levels = health.feature_level;
  const [mood, sign, sentence] = VERDICTS[health.verdict];
  const unchecked = health.partly_checked.length === 0 ? '' : ` Some nodes (${health.partly_checked.join(', ')}) run an earlier release, which does not report all faults.`;
  say(mood, sign, sentence + unchecked, [...causesFirst(reasons).map(reason => reason.message), ...health.notes ?? []]);
  draw();
}, error => say('bad', '✕', `${error.message} This page shows the last known state and will reconnect automatically.`, []), HEALTH_MILLIS);

export function startStatus(viewer) {
  seesAll = viewer.seesAll;
  statePoller.restart();
  healthPoller.restart();
}

/** The node at fault comes first. */
function causesFirst(all) {
  const faults = all.filter(reason => reason.code in NODE_FAULTS);
  return [...faults, ...all.filter(reason => !faults.includes(reason))];
}

/** A screen reader announces each change, so an unchanged verdict is left alone. */
function say(mood, sign, sentence, messages) {
  const text = [sentence, ...messages].join();
  if (text === said) return;
  said = text;
  byId('health').dataset.state = mood;
  fill(byId('health').querySelector('.sign'), sign);
  fill(byId('sentence'), sentence, messages.length > 0 && el('ul', {}, messages.map(message => el('li', {}, message))));
}

/** The other nodes are asked only while the overview is open. The status line reports a failure. */
let members = {rows: [], warnings: []};
const memberPoller = new Poller(() => api('cluster/nodes'), answer => { members = answer; draw(); }, () => {}, REFRESH_MILLIS);

/** The overview is part of index.html, so that its charts survive a visit to another page. */
export const overview = {
  element: el('div'),
  update() { byId('overview').hidden = false; memberPoller.restart(); draw(); },
  stop() { byId('overview').hidden = true; memberPoller.stop(); },
};

function draw() {
  if (!state || byId('overview').hidden) return;
  drawCluster(state);
  drawNode(state.node, state.beat ?? {});
  drawRaft(state.cluster);
  drawCharts(state.beat);
  fill(byId('events'), state.events.length === 0 ? empty('No events yet.') : table([
    column('Time', event => clock(event.millis)), column('Event', event => event.kind), column('Topic', event => event.topic),
    {...column('Details', event => event.what), className: 'text long'},
  ], state.events.slice(-EVENTS_SHOWN).reverse()));
}

async function drawCharts(beat) {
  charts ??= new Charts();
  if (!beat) return;
  const hasGap = beat.millis - chartedMillis > GAP_MILLIS;
  chartedMillis = beat.millis;
  charts.add(hasGap ? await api('history').catch(() => [beat]) : [beat]);
}

function upgradeAdvice({current, possible, older_members: older, waiting}) {
  return [
    possible > current && [`Feature level ${possible} is available. To see what it enables, run `, el('code', {}, `walrus cluster upgrade${older.length > 0 ? ` --to ${possible}` : ''} --dry-run`), '. '],
    older.length > 0 && `The newest feature level needs the new version on ${older.map(one => `node ${one.node}`).join(', ')}. `,
    waiting.length > 0 && `Waiting for an upgrade: ${waiting.join('; ')}.`,
  ].flat();
}

function drawCluster({cluster, replicas, topicCount, partitionCount, node}) {
  const leader = cluster.raft.leader;
  fill(byId('cluster-tiles'), tiles([
    [count(topicCount), topicCount === 1 ? 'topic' : 'topics'],
    [count(partitionCount), partitionCount === 1 ? 'partition' : 'partitions'],
    [leader ? `${cluster.nodes.filter(one => one.live).length} of ${cluster.nodes.length}` : 'unknown', 'nodes up'],
    [count(node.health.segmentsWithTooFewReplicas), 'under-replicated segments'],
  ]));
  fill(byId('upgrade'), levels?.higher_levels.length > 0 && el('p', {}, upgradeAdvice(levels)));
  fill(byId('replicas'), replicas.sentence);
  fill(byId('placement'), problems(members), members.warnings.length > 0 && warning(el('b', {}, 'Placement warnings'), el('ul', {}, members.warnings.map(text => el('li', {}, text)))),
    members.rows.map(rebalancing));
  const own = one => members.rows.find(row => row.id === one.id) ?? {};
  const fault = one => reasons.find(reason => reason.node === one.id && reason.code in NODE_FAULTS);
  const condition = one => fault(one) ? badge(NODE_FAULTS[fault(one).code], 'bad')
    : !leader ? badge('unknown') : one.draining ? badge('draining') : one.live ? badge('up', 'good') : badge('down', 'bad');
  fill(byId('nodes'), cluster.nodes.length === 0 ? empty('This node is not a member of a cluster yet.') : table([
    column('Node', one => `Node ${one.id}${one.id === node.id ? ' (this node)' : ''}`),
    column('State', one => [condition(one), one.nearlyFull && badge('disk nearly full', 'bad')]),
    column('Role', one => one.id === leader ? 'voter, metadata leader' : one.voter ? 'voter' : 'learner'),
    column('Zone', one => one.zone || '–'),
    {...column('Client address', one => hostAndPort(one.clientAddress)), className: 'text double address'},
    numeric('Partitions led', one => count(one.segmentsLed)),
    numeric('Size', one => bytes(own(one).logicalBytes)),
    numeric('Stored', one => bytes(own(one).storedBytes)),
    numeric('Disk free', one => bytes(own(one).freeBytes)),
  ], cluster.nodes));
}

export function rebalancing({id, pendingBytes, pendingLeaders, movedBytes, waitingFor}) {
  const left = [pendingBytes > 0 && `about ${bytes(pendingBytes)} to receive`, pendingLeaders > 0 && `${plural(pendingLeaders, 'partition')} to hand over`].filter(Boolean);
  if (left.length === 0 && !waitingFor) return null;
  return el('p', {className: 'note'}, left.length > 0 && `Node ${id} is rebalancing, with ${left.join(' and ')}. `,
    movedBytes > 0 && `It has received ${bytes(movedBytes)} since it started. `, waitingFor && `Rebalancing on node ${id} is waiting for ${waitingFor}.`);
}

function drawNode(node, beat) {
  fill(byId('node-title'), `This node (node ${node.id})`);
  fill(byId('tiles'), tiles([
    [count(beat.entries), 'entries/s'],
    [`${bytes(beat.bytes)}/s`, 'throughput'],
    [micros(beat.appendP99), 'append p99'],
    [micros(beat.syncP99), 'sync p99'],
    [node.leaseMillisLeft > 0 ? `${(node.leaseMillisLeft / 1000).toFixed(1)} s` : 'none', 'lease remaining'],
    [count(node.connections), 'connections'],
  ]));
  fill(byId('disk'),
    el('p', {className: 'note'}, `${bytes(node.disk.freeBytes)} of ${bytes(node.disk.totalBytes)} is free. The log uses ${bytes(node.log.bytesOnDisk)} in ${plural(node.log.streams, 'stream')}.`),
    el('progress', {max: node.disk.totalBytes, value: node.disk.totalBytes - node.disk.freeBytes, 'aria-label': 'Disk usage'}),
    node.disk.forecast && el('p', {className: 'note'}, `Note: ${node.disk.forecast}.`),
    facts([['Data', node.dataDir], ['fsync', node.fsync],
      ['Syncs', `${count(node.log.syncs)}${node.log.failed ? ' (a sync FAILED; check the disk and restart this node)' : ''}`],
      ['Last start', `${dayAndClock(node.startedMillis)}; ${node.recovery.summary}`]]));
}

function drawRaft({raft, nodes}) {
  const indexes = nodes.filter(one => one.replicatedIndex !== undefined).map(one => `node ${one.id}: ${count(one.replicatedIndex)}`);
  fill(byId('raft'), facts([['Metadata leader', raft.leader ? `node ${raft.leader}` : 'unknown'], ['This node', raft.role], ['Feature level', levels?.current ?? 'unknown'],
    ['Term', count(raft.term)], ['Last index', count(raft.lastIndex)], ['Applied index', count(raft.appliedIndex)],
    ...(indexes.length > 0 ? [['Replicated index', indexes.join('; ')]] : [])]));
}

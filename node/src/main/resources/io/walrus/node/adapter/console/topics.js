// The lists of topics and cursors, and the page of one topic.
import {actionBar, appendAction} from './actions.js';
import {EntryBrowser} from './entries.js';
import {groupList, kafkaGroupList, partitionLink} from './groups.js';
import {heading, PagedList, REFRESH_MILLIS} from './lists.js';
import {badge, bytes, column, count, el, empty, facts, failure, fill, kept, link, numeric, plural, problems, retention, tiles, total} from './look.js';
import {segmentList} from './map.js';
import {nodeName} from './overview.js';
import {api, params, Poller, topicAddress} from './router.js';

/** Shows the number of segment replicas that are missing, which is unrelated to the replicas per segment. */
const missing = row => row.missingReplicas > 0 ? badge(count(row.missingReplicas), 'bad') : '0';

const sizes = [numeric('Size', row => bytes(row.bytes)), numeric('Stored', row => bytes(row.storedBytes))];

const compaction = topic => topic.awaitsOptIn ? `off until you run: walrus topic config ${topic.name} --compact` : topic.isCompacted ? 'on' : 'off';

const UPLOADS = {no_store: 'off, because the cluster has no object store', compacted: 'off, because the topic is compacted'};

const tierTiles = tiers => tiers ? [[bytes(tiers.localBytes), 'sealed, on the nodes'], [bytes(tiers.remoteBytes), 'in the object store'],
  tiers.uploads === 'on' ? [bytes(tiers.pendingBytes), `to upload, in ${plural(tiers.pendingSegments, 'segment')}`] : ['off', 'uploads']] : [];

export const topicList = () => new PagedList({path: 'topics', what: 'topic', none: empty('No topics yet. Create one:', 'walrus topic create events'), columns: [
  column('Topic', topic => link(topicAddress(topic.name), topic.name)),
  numeric('Entries', topic => total(topic, 'entries')),
  ...sizes,
  numeric('Partitions', topic => count(topic.partitions)),
  numeric('Segments', topic => count(topic.segmentCount)),
  numeric('Groups', topic => topic.groups > 0 ? link(topicAddress(topic.name, {tab: 'groups'}), count(topic.groups)) : '0'),
  numeric('Kafka groups', topic => topic.kafkaGroups > 0 ? link(topicAddress(topic.name, {tab: 'kafka-groups'}), count(topic.kafkaGroups)) : '0'),
  numeric('Replicas', topic => count(topic.replicas)),
  numeric('Missing replicas', missing),
  column('Retention', kept),
]});

export const cursorList = topic => new PagedList({path: 'cursors', values: {topic, used: true}, what: 'cursor', hasLag: true, hint: 'Search cursors and topics', none: empty('No cursor is in use.'), columns: [
  column('Cursor', row => row.cursor),
  column('Topic', row => partitionLink(row)),
  numeric('Lag', row => row.lag === undefined ? 'unknown' : count(row.lag)),
  numeric('Next offset', row => row.lag > 0 ? partitionLink(row, count(row.offset), {offset: row.offset}) : count(row.offset)),
  numeric('End offset', row => count(row.end)),
]});

const partitionList = topic => new PagedList({path: 'partitions', values: {topic}, what: 'partition', none: empty('This topic has no partitions.'), columns: [
  column('Partition', row => partitionLink(row)),
  numeric('Entries', row => total(row, 'entries')),
  ...sizes,
  numeric('Start offset', row => count(row.start)),
  numeric('End offset', row => count(row.end)),
  numeric('Segments', row => count(row.segmentCount)),
  column('Leader', row => nodeName(row.leader)),
  column('Replica nodes', row => row.replicas.join(', ')),
  numeric('Missing replicas', missing),
]});

function settings() {
  const element = el('section');
  return {element, update() {}, stop() {}, onTopic: topic => fill(element, facts([
    ['Retention', `${retention(topic.retention)} (${topic.hasOwnRetention ? 'set for this topic' : 'the cluster\'s default'})`],
    ['Compression', topic.isCompressed ? 'on' : 'off'], ['Compaction', compaction(topic)],
    ['Tiered storage', UPLOADS[topic.tiers?.uploads] ?? topic.tiers?.uploads ?? 'off'],
    ['Replicas', count(topic.replicas)], ['Partitions', count(topic.partitions)], ['Read rule', topic.reads], ['Topic id', topic.id],
    ...Object.entries(topic.settings)]))};
}

const TABS = new Map([
  ['entries', ['Entries', name => new EntryBrowser(name)]],
  ['groups', ['Groups', groupList]],
  ['kafka-groups', ['Kafka groups', kafkaGroupList]],
  ['cursors', ['Cursors', cursorList]],
  ['partitions', ['Partitions', partitionList]],
  ['segments', ['Segments', segmentList]],
  ['settings', ['Settings', settings]],
]);

export function topicPage(name) {
  const warnings = el('div', {id: 'topic-problems', role: 'status'});
  const figures = el('ul', {className: 'tiles', id: 'figures'});
  const tiers = el('ul', {className: 'tiles', id: 'tiers', hidden: true});
  const tabs = el('nav', {className: 'tabs', 'aria-label': 'Parts of this topic'});
  const body = el('div');
  let topic = null;
  let tab = null;
  let view = null;
  const actions = actionBar({topic: name}, [appendAction(name)], () => { poller.restart(); view?.update(); });

  const poller = new Poller(() => api('cluster/topic', {topic: name}), answer => {
    topic = answer;
    fill(warnings, topic.problemCount > 0 && el('div', {className: 'totals'}, problems(topic)));
    tabs.hidden = body.hidden = false;
    fill(figures, tiles([[total(topic, 'entries'), topic.entries === 1 && topic.complete ? 'entry' : 'entries'],
      ...(topic.bytes > 0 ? [[bytes(topic.storedBytes), topic.storedBytes < topic.bytes ? `stored${topic.tiers ? ' locally' : ''}, of ${bytes(topic.bytes)}` : 'stored']] : []), [count(topic.partitions), topic.partitions === 1 ? 'partition' : 'partitions'],
      [count(topic.segmentCount), topic.segmentCount === 1 ? 'segment' : 'segments'], [count(topic.replicas), topic.replicas === 1 ? 'replica per segment' : 'replicas per segment'],
      ...(topic.missingReplicas > 0 ? [[missing(topic), topic.missingReplicas === 1 ? 'missing replica' : 'missing replicas']] : []), [topic.isCompacted ? 'compacted' : retention(topic.retention), 'retention']]));
    fill(tiers, tiles(tierTiles(topic.tiers)));
    tiers.hidden = !topic.tiers;
    if (view) view.onTopic?.(topic); else showTab();
  }, error => {
    const isGone = error.status === 404;
    tabs.hidden = body.hidden = isGone;
    if (isGone) fill(figures);
    tiers.hidden ||= isGone;
    fill(warnings, failure(error, topic !== null && !isGone));
  }, REFRESH_MILLIS);

  function showTab() {
    const wanted = TABS.has(params().get('tab')) ? params().get('tab') : 'entries';
    if (wanted !== tab) {
      view?.stop();
      tab = wanted;
      view = TABS.get(tab)[1](name);
      body.replaceChildren(view.element);
      view.onTopic?.(topic);
      fill(tabs, [...TABS].map(([key, [title]]) => el('a', {href: topicAddress(name, {tab: key === 'entries' ? null : key}), 'aria-current': key === tab ? 'page' : 'false'}, title)));
    }
    view.update();
  }

  return {
    element: el('div', {}, heading('Topics', '/topics', name), actions.element, warnings, figures, tiers, tabs, body),
    update() { if (topic) showTab(); else poller.restart(); },
    stop() { actions.stop(); poller.stop(); view?.stop(); },
  };
}

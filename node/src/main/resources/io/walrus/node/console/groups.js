// The lists and pages of worker groups and of Kafka consumer groups.
import {heading, PagedList} from './lists.js';
import {age, badge, column, count, el, empty, facts, fill, link, numeric, tiles, total} from './look.js';
import {address, topicAddress} from './router.js';

/** Links to the entries of the partition that a row is about. */
export function partitionLink(row, text = row.partitions > 1 ? `${row.topic}@${row.partition}` : row.topic, values = {}) {
  return link(topicAddress(row.topic, {partition: row.partitions > 1 ? row.partition : null, ...values}), text);
}

const topicColumn = column('Topic', row => link(topicAddress(row.topic), row.topic));
const coordinator = column('Coordinator', row => row.coordinator ? `node ${row.coordinator}` : '–');
const deadLetters = row => row.deadLetters > 0 ? badge(total(row, 'deadLetters'), 'bad') : total(row, 'deadLetters');

const COUNTS = [
  numeric('Waiting', row => total(row, 'waiting')),
  numeric('Dead letters', deadLetters),
  numeric('In flight', row => total(row, 'taken')),
  numeric('Overdue', row => total(row, 'overdue')),
  numeric('Oldest', row => age(row.oldestMillis)),
];

export const groupList = topic => new PagedList({path: 'groups', values: {topic}, what: 'group', hint: 'Search groups and topics',
  none: empty('No groups yet. Create one:', `walrus group create ${topic ?? 'TOPIC'} NAME`),
  columns: [column('Group', row => link(address('/group', {topic: row.topic, group: row.group}), row.group)), topicColumn, ...COUNTS]});

export const kafkaGroupList = topic => new PagedList({path: 'kafka-groups', values: {topic}, what: 'subscription', hint: 'Search groups and topics',
  none: empty(`No Kafka consumer group has committed an offset${topic ? ' in this topic' : ''}.`),
  columns: [column('Group', row => link(address('/kafka-group', {group: row.group}), row.group || '(no name)')), topicColumn,
    numeric('Lag', row => total(row, 'lag')), numeric('Partitions', row => count(row.partitions)), coordinator]});

function pageWith(top, list) {
  return {element: el('div', {}, ...top, list.element), update: () => list.update(), stop: () => list.stop()};
}

export function groupPage(topic, group) {
  const summary = el('div', {id: 'figures'});
  const position = row => row.segment === undefined ? '–' : partitionLink(row, `${row.segment}:${row.offset}`, {segment: row.segment, offset: row.offset});
  return pageWith([heading('Groups', '/groups', group), summary], new PagedList({path: 'group', values: {topic, group}, what: 'partition',
    none: empty('This group has no partitions.'),
    columns: [column('Partition', row => partitionLink(row)), ...COUNTS, column('Position', position), coordinator],
    onAnswer: answer => fill(summary, groupSummary(answer.summary))}));
}

function groupSummary(row) {
  // Every dead letter starts with a line of JSON that names its group.
  const letters = row.deadLetters > 0 ? link(topicAddress(row.deadLetterTopic, {search: `"group":"${row.group}"`}), row.deadLetterTopic) : row.deadLetterTopic;
  const rules = row.maxDeliveries === undefined ? [] : [
    ['Ordering', row.byKey ? 'by key' : 'none'],
    ['Delivery limit', row.maxDeliveries === 0 ? 'none' : count(row.maxDeliveries)],
    ['Dead-letter topic', letters],
    ['Oldest unfinished entry', age(row.oldestMillis)],
    ...(row.deadLetters > 0 ? [['To redeliver the dead letters', el('code', {}, `walrus group redrive ${row.topic} ${row.group}`)]] : []),
  ];
  return [
    el('ul', {className: 'tiles'}, tiles([[total(row, 'waiting'), 'waiting'], [deadLetters(row), 'dead letters'], [total(row, 'taken'), 'in flight'], [total(row, 'overdue'), 'overdue'],
      [total(row, 'delayed'), 'delayed'], ...(row.byKey ? [[total(row, 'blocked'), 'blocked by key']] : []), [total(row, 'redelivered'), 'redelivered'], [total(row, 'missed'), 'missed']])),
    el('section', {}, facts([['Topic', link(topicAddress(row.topic), row.topic)], ...rules])),
  ];
}

export function kafkaGroupPage(group) {
  const summary = el('ul', {className: 'tiles', id: 'figures'});
  const committed = row => row.lag > 0 && row.committed >= 0 ? partitionLink(row, count(row.committed), {offset: row.committed}) : count(row.committed);
  return pageWith([heading('Kafka groups', '/kafka-groups', group), summary], new PagedList({path: 'kafka-group', values: {group}, what: 'partition',
    none: empty('This Kafka group has not committed any offsets.'),
    columns: [column('Partition', row => partitionLink(row)), numeric('Lag', row => row.complete ? count(row.lag) : 'unknown'),
      numeric('Committed offset', committed), numeric('End offset', row => count(row.end))],
    onAnswer: ({summary: row}) => fill(summary, row.partitions > 0 && tiles([[total(row, 'lag'), 'lag'], [count(row.partitions), row.partitions === 1 ? 'partition' : 'partitions'], [`node ${row.coordinator}`, 'coordinator']]))}));
}

// The lists and pages of worker groups and of Kafka consumer groups.
import {actionBar, moveAction, redriveAction} from './actions.js';
import {heading, PagedList, REFRESH_MILLIS} from './lists.js';
import {age, badge, byId, column, count, el, empty, facts, failure, fill, link, numeric, problems, table, tiles, total} from './look.js';
import {nodeName} from './overview.js';
import {address, api, Poller, topicAddress} from './router.js';

/** Links to the entries of the partition that a row is about. */
export function partitionLink(row, text = row.partitions > 1 ? `${row.topic}@${row.partition}` : row.topic, values = {}) {
  return link(topicAddress(row.topic, {partition: row.partitions > 1 ? row.partition : null, ...values}), text);
}

const topicColumn = column('Topic', row => row.topic ? link(topicAddress(row.topic), row.topic) : '–');
const coordinator = column('Coordinator', row => row.coordinator ? nodeName(row.coordinator) : '–');
const deadLetters = row => row.deadLetters > 0 ? badge(total(row, 'deadLetters'), 'bad') : total(row, 'deadLetters');

/** A worker that waits for entries asks again within a minute. */
const SILENT_MILLIS = 70000;

/** Workers are anonymous, so only their requests and holds show whether there are any. */
function workers(row) {
  if (row.taken > 0) return badge('working', 'good');
  if (row.lastTakeMillis < SILENT_MILLIS) return badge('polling', 'good');
  return !row.complete ? badge('unknown') : badge('none seen', row.waiting + row.overdue > row.delayed ? 'warn' : 'plain');
}

const ago = millis => millis === undefined ? '–' : `${age(Math.max(1, millis))} ago`;

const KAFKA_STATES = {Stable: 'good', PreparingRebalance: 'warn', CompletingRebalance: 'warn', Assigning: 'warn', Reconciling: 'warn'};
const kafkaState = row => badge(row.state ?? 'unknown', KAFKA_STATES[row.state]);

const COUNTS = [
  numeric('Waiting', row => total(row, 'waiting')),
  numeric('Dead letters', deadLetters),
  numeric('In flight', row => total(row, 'taken')),
  numeric('Overdue', row => total(row, 'overdue')),
  numeric('Oldest', row => age(row.oldestMillis)),
];

const GROUP_COLUMNS = [column('Group', row => link(address('/group', {topic: row.topic, group: row.group}), row.group)), topicColumn, ...COUNTS, column('Workers', workers)];

const KAFKA_COLUMNS = [column('Group', row => link(address('/kafka-group', {group: row.group}), row.group || '(no name)')), topicColumn,
  numeric('Lag', row => row.topic ? total(row, 'lag') : '–'), column('State', kafkaState), numeric('Members', row => count(row.memberCount)),
  numeric('Partitions', row => count(row.partitions)), coordinator];

export const groupList = topic => new PagedList({path: 'groups', values: {topic}, what: 'group', hasLag: true, hint: 'Search groups and topics',
  none: empty('No groups yet. Create one:', `walrus group create ${topic ?? 'TOPIC'} NAME`), columns: GROUP_COLUMNS});

export const kafkaGroupList = topic => new PagedList({path: 'kafka-groups', values: {topic}, what: 'subscription', hasLag: true, hint: 'Search groups and topics',
  none: empty(topic ? 'No Kafka consumer group reads this topic.' : 'There are no Kafka consumer groups.'), columns: KAFKA_COLUMNS});

const BACKLOG_ROWS = 5;
const BACKLOGS = [
  {path: 'groups', title: 'Groups', columns: GROUP_COLUMNS, lagOf: row => (row.waiting ?? 0) + (row.deadLetters ?? 0)},
  {path: 'kafka-groups', title: 'Kafka groups', columns: KAFKA_COLUMNS, lagOf: row => row.lag ?? 0},
];

function backlogOf({path, title, columns, lagOf}, answer) {
  const rows = [...answer.rows].sort((one, other) => Number(lagOf(other)) - Number(lagOf(one))).slice(0, BACKLOG_ROWS);
  return [problems(answer), rows.length > 0 && el('h3', {}, title), rows.length > 0 && table(columns, rows), answer.total > rows.length && el('p', {className: 'note'},
    answer.pages > 1 && `Only the first ${answer.rows.length} of ${count(answer.total)} were compared. `, link(address(`/${path}`, {sort: 'lag'}), 'Sort all by lag'))];
}

/** The overview's groups that are furthest behind. It asks for one page of each list, because sorting all of them asks every coordinator. */
export const backlog = new Poller(() => Promise.all(BACKLOGS.map(({path}) => api(`cluster/${path}`))),
  answers => fill(byId('backlog'), answers.every(answer => answer.total === 0 && !answer.problemCount)
    ? el('p', {className: 'note'}, 'No group reads a topic yet. Readers with a named cursor are listed under ', link(address('/cursors'), 'Cursors'), '.')
    : answers.flatMap((answer, i) => backlogOf(BACKLOGS[i], answer))),
  error => fill(byId('backlog'), failure(error)), REFRESH_MILLIS);

function pageWith(top, list, actions) {
  return {element: el('div', {}, ...top, list.element), update: () => list.update(), stop() { list.stop(); actions?.stop(); }};
}

export function groupPage(topic, group) {
  const summary = el('div', {id: 'figures'});
  const position = row => row.topicOffset === undefined ? '–' : partitionLink(row, count(row.topicOffset), {offset: row.topicOffset});
  const list = new PagedList({path: 'group', values: {topic, group}, what: 'partition', hasLag: true,
    none: empty('This group has no partitions.'),
    columns: [column('Partition', row => partitionLink(row)), ...COUNTS, column('Workers', workers), numeric('Offset', position), coordinator],
    onAnswer: answer => fill(summary, groupSummary(answer.summary))});
  const actions = actionBar({topic, group}, [moveAction(topic, group), redriveAction(topic, group)], () => list.update());
  return pageWith([heading('Groups', '/groups', group), actions.element, summary], list, actions);
}

function groupSummary(row) {
  // Every dead letter starts with a line of JSON that names its group.
  const letters = row.deadLetterTopic === undefined ? 'hidden from this token'
    : row.deadLetters > 0 ? link(topicAddress(row.deadLetterTopic, {search: `"group":"${row.group}"`}), row.deadLetterTopic) : row.deadLetterTopic;
  const rules = row.maxDeliveries === undefined ? [] : [
    ['Workers', workers(row)],
    ['Last request for entries', ago(row.lastTakeMillis)],
    ['Last acknowledgement', ago(row.lastAckMillis)],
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

/** Joins consecutive partitions, as in "0–2, 5". */
function ranges(sorted) {
  const runs = [];
  for (const index of sorted) if (runs.at(-1)?.[1] === index - 1) runs.at(-1)[1] = index; else runs.push([index, index]);
  return runs.map(([first, last]) => first === last ? first : `${first}–${last}`).join(', ');
}

const MEMBER_COLUMNS = [
  column('Client', member => member.clientId || '(no name)'),
  column('Host', member => member.host.replace(/^\//, '')),
  {...column('Assignment', member => Object.keys(member.assignment).length === 0 ? 'none'
    : Object.entries(member.assignment).map(([topic, partitions]) => el('div', {}, link(topicAddress(topic), topic), `: ${ranges(partitions)}`))), className: 'text double'},
  {...column('Member id', member => [member.id, member.instanceId && el('div', {className: 'absent'}, `static member ${member.instanceId}`)]), className: 'text double'},
];

function memberSection({summary: row, members, problemCount}) {
  const none = row.memberCount === 0 ? 'This group has no members. Its consumers have stopped, or they assign their partitions themselves.'
    : row.state === undefined ? 'The coordinator did not report the members. It may run an earlier release, or be unable to write.'
      : problemCount > 0 ? 'The members could not be fetched.' : 'The members are hidden, because this token may not read all of the group\'s topics.';
  return el('section', {}, el('h2', {}, 'Members'), members?.length > 0 ? el('div', {className: 'scroll'}, table(MEMBER_COLUMNS, members)) : empty(none));
}

export function kafkaGroupPage(group) {
  const summary = el('ul', {className: 'tiles', id: 'figures'});
  const members = el('div', {id: 'members'});
  const committed = row => row.committed === undefined ? (row.complete ? 'none' : '–')
    : row.lag > 0 && row.committed >= 0 ? partitionLink(row, count(row.committed), {offset: row.committed}) : count(row.committed);
  const owner = (row, all) => all?.find(member => member.assignment[row.topic]?.includes?.(row.partition));
  const columns = all => [column('Partition', row => partitionLink(row)), numeric('Lag', row => row.complete ? count(row.lag) : 'unknown'),
    numeric('Committed offset', committed), numeric('End offset', row => count(row.end)), column('Assigned to', row => owner(row, all)?.clientId || owner(row, all)?.id || '–')];
  return pageWith([heading('Kafka groups', '/kafka-groups', group), summary, members], new PagedList({path: 'kafka-group', values: {group}, what: 'partition', hasLag: true,
    none: empty('No partitions were found for this Kafka group.'),
    draw: (body, answer) => fill(body, table(columns(answer.members), answer.rows)),
    onAnswer(answer) {
      const row = answer.summary;
      const isKnown = row.coordinator !== undefined;
      fill(summary, isKnown && tiles([[row.partitions > 0 ? total(row, 'lag') : '–', 'lag'], [kafkaState(row), 'state'], [count(row.memberCount), row.memberCount === 1 ? 'member' : 'members'],
        [count(row.partitions), row.partitions === 1 ? 'partition' : 'partitions'], [row.protocol ?? '–', 'protocol'], [row.assignor || '–', 'assignor'], [nodeName(row.coordinator), 'coordinator']]));
      fill(members, isKnown && memberSection(answer));
    }}));
}

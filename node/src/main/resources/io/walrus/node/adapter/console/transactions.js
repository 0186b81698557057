// The list of unfinished transactions, and the page of one.
import {heading, PagedList, REFRESH_MILLIS} from './lists.js';
import {age, badge, column, count, dayAndClock, el, empty, facts, failure, fill, link, numeric, plural, problems, table, tiles} from './look.js';
import {nodeName} from './overview.js';
import {address, api, Poller, topicAddress} from './router.js';

const LISTED_MAX = 3;
const READERS = {cursor: 'cursor', group: 'group', kafka_group: 'Kafka group'};

export const transactionLink = (number, text = String(number)) => link(address('/transaction', {number}), text);
const state = row => badge(row.state, row.state === 'open' ? 'plain' : 'warn');
const ageOf = row => age(Math.max(1, row.ageMillis));

function partition(name) {
  const [topic, index] = name.split('@');
  return link(topicAddress(topic, {partition: index}), name);
}

function participant(part) {
  switch (part.kind) {
    case 'records': return ['records in ', partition(part.topic)];
    case 'kafka_offsets': return ['offsets of a Kafka group'];
    case 'deleted': return ['a deleted topic or group'];
    default: return [`${part.kind} ${part.name} of `, partition(part.topic)];
  }
}

function reader({kind, name, topic: stored}) {
  const [topic] = stored.split('@');
  const target = kind === 'group' ? address('/group', {topic, group: name}) : kind === 'kafka_group' ? address('/kafka-group', {group: name}) : address('/cursors', {q: `${stored} ${name}`});
  return [`${READERS[kind]} `, link(target, name)];
}

const lines = (items, all, draw) => [...items.map(item => el('div', {}, ...draw(item))), all > items.length && el('div', {className: 'absent'}, `and ${count(all - items.length)} more`)];

/** A reader is listed once, however many of its partitions are held back. */
function heldBack(row) {
  const all = [...new Map(row.readers.map(one => [`${one.kind} ${one.topic.split('@')[0]} ${one.name}`, one])).values()];
  return all.length === 0 ? '–' : lines(all.slice(0, LISTED_MAX), all.length, reader);
}

export const transactionList = () => new PagedList({path: 'transactions', what: 'transaction', hint: 'Search ids and numbers',
  none: empty('There are no unfinished transactions.'),
  columns: [column('Number', row => transactionLink(row.number)), column('Transactional id', row => row.id), column('State', state), numeric('Age', ageOf),
    {...column('Changes', row => lines(row.participants.slice(0, LISTED_MAX), row.participantCount, participant)), className: 'text double'},
    {...column('Holds back', heldBack), className: 'text double'}]});

const READER_COLUMNS = [column('Reader', reader), column('Topic', row => partition(row.topic)), numeric('Offset', row => count(row.offset)),
  numeric('Stops at', row => count(row.stopsAt)), numeric('Lag', row => count(row.lag))];

function details(row) {
  return [
    el('ul', {className: 'tiles'}, tiles([[state(row), 'state'], [ageOf(row), 'age'], [age(row.timeoutMillis), 'timeout'], [row.coordinator ? nodeName(row.coordinator) : '–', 'coordinator']])),
    el('section', {}, facts([['Transactional id', row.id], ['Producer', `${row.producer}, epoch ${row.epoch}`], ['Began', dayAndClock(row.startMillis)],
      ['Changes', ...lines(row.participants, row.participantCount, participant)],
      ...(row.state === 'open' ? [['To abort it', el('code', {}, `walrus transaction abort ${row.number}`)]] : [])])),
    el('section', {}, el('h2', {}, 'Readers that it holds back'),
      row.readers.length > 0 ? el('div', {className: 'scroll'}, table(READER_COLUMNS, row.readers)) : empty('No cursor or group was found before its records.'),
      row.readerCount > row.readers.length && empty(`This list omits ${plural(row.readerCount - row.readers.length, 'reader')}.`)),
  ];
}

export function transactionPage(number) {
  const status = el('div', {role: 'status'});
  const body = el('div', {id: 'figures'});
  const poller = new Poller(() => api('cluster/transaction', {number}), answer => {
    const [row] = answer.transactions;
    fill(status, problems(answer));
    fill(body, row ? details(row) : answer.problemCount === 0 && empty('No unfinished transaction has this number. It may have ended.'));
  }, error => fill(status, failure(error, body.hasChildNodes())), REFRESH_MILLIS);
  return {element: el('div', {}, heading('Transactions', '/transactions', `Transaction ${number}`), status, body), update: () => poller.restart(), stop: () => poller.stop()};
}

// Shows the view that the address names. A view has an element, update() for a change of its parameters, and stop().
import {backlog, groupList, groupPage, kafkaGroupList, kafkaGroupPage} from './groups.js';
import {listenForShortcuts} from './help.js';
import {byId, el, safe} from './look.js';
import {segmentList} from './map.js';
import {overview, startStatus} from './overview.js';
import {address, currentPath, params, startRouter} from './router.js';
import {signIn} from './session.js';
import {cursorList, topicList, topicPage} from './topics.js';
import {transactionList, transactionPage} from './transactions.js';

const titled = (title, list) => ({title, create: () => {
  const view = list();
  return {element: el('div', {}, el('h1', {tabIndex: -1}, title), view.element), update: () => view.update(), stop: () => view.stop()};
}});

const home = {element: overview.element, update() { overview.update(); backlog.restart(); }, stop() { overview.stop(); backlog.stop(); }};

function decoded(part) {
  try { return decodeURIComponent(part); } catch { return part; }
}

function route() {
  const [, first, name] = currentPath().split('/');
  const topic = params().get('topic') ?? '';
  const group = params().get('group') ?? '';
  const number = params().get('number') ?? '';
  switch (first) {
    case 'topics': return {section: '/topics', ...(name ? {title: decoded(name), create: () => topicPage(decoded(name))} : titled('Topics', topicList))};
    case 'groups': return {section: '/groups', ...titled('Groups', groupList)};
    case 'group': return {section: '/groups', title: `${group} of ${topic}`, create: () => groupPage(topic, group)};
    case 'kafka-groups': return {section: '/kafka-groups', ...titled('Kafka groups', kafkaGroupList)};
    case 'kafka-group': return {section: '/kafka-groups', title: group, create: () => kafkaGroupPage(group)};
    case 'cursors': return {section: '/cursors', ...titled('Cursors', cursorList)};
    case 'transactions': return {section: '/transactions', ...titled('Transactions', transactionList)};
    case 'transaction': return {section: '/transactions', title: `Transaction ${number}`, create: () => transactionPage(number)};
    case 'segments': return {section: '/segments', ...titled('Segments', segmentList)};
    default: return viewer.seesAll ? {section: '/', title: 'Overview', create: () => home} : {section: '/topics', ...titled('Topics', topicList)};
  }
}

let view = null;
let shown = null;

function show() {
  const {section, title, create} = route();
  const key = `${location.pathname} ${title}`;
  if (key === shown) {
    view.update();
    return;
  }
  const isFirst = view === null;
  view?.stop();
  shown = key;
  view = create();
  byId('view').replaceChildren(view.element);
  document.title = `${safe(title)} · Walrus`;
  for (const item of document.querySelectorAll('header nav a')) item.ariaCurrent = item.getAttribute('href') === address(section) ? 'page' : null;
  view.update();
  if (!isFirst) {
    scrollTo(0, 0);
    document.querySelector('main h1').focus({preventScroll: true});
  }
}

const viewer = await signIn();
listenForShortcuts();
startStatus(viewer);
startRouter(show);

// The address bar holds the state of every view. This file changes it, and fetches data from the node.

const TIMEOUT_MILLIS = 20000;

/** The path under which a proxy serves the console, such as /walrus, or an empty string. */
const PREFIX = new URL('.', import.meta.url).pathname.slice(0, -1);

export const currentPath = () => location.pathname.slice(PREFIX.length) || '/';
export const params = () => new URLSearchParams(location.search);

/** With "?still", each view is fetched once. */
const isStill = params().has('still');

/** Adds the prefix, and leaves out the parameters that have no value. */
export function address(path, values = {}) {
  const query = new URLSearchParams(Object.entries(values).filter(([, value]) => value !== undefined && value !== null && value !== '')).toString();
  return PREFIX + (query ? `${path}?${query}` : path);
}

export const here = changes => address(currentPath(), {...Object.fromEntries(params()), ...changes});
export const topicAddress = (name, values) => address(`/topics/${encodeURIComponent(name)}`, values);

/** The name is that of a topic, or of a partition such as orders@2. */
export function placeAddress(name, segment, offset) {
  const [topic, partition] = name.split('@');
  return topicAddress(topic, {partition, segment, offset});
}

let onChange = () => {};

export function go(target, {replace = false} = {}) {
  history[replace || target === location.pathname + location.search ? 'replaceState' : 'pushState'](null, '', target);
  onChange();
}

export function startRouter(show) {
  onChange = show;
  // Relative addresses would change their meaning with each view.
  for (const one of document.querySelectorAll('header nav a, link[rel=icon]')) one.href = new URL(one.href).pathname;
  addEventListener('popstate', show);
  document.addEventListener('click', event => {
    const href = event.target.closest('a[href]')?.getAttribute('href');
    if (!href?.startsWith('/') || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    go(href);
  });
  go(withoutOldLink(), {replace: true});
}

/** Earlier releases had a single page, and linked to entries and events with parameters. */
function withoutOldLink() {
  const asked = params();
  if (currentPath() === '/' && asked.get('topic')) return placeAddress(asked.get('topic'), asked.get('segment') ?? 1, asked.get('offset') ?? 0);
  if (currentPath() === '/' && asked.has('event')) return address('/segments', {event: asked.get('event')});
  return location.pathname + location.search;
}

/** A producer's timestamp or a committed offset can be too large for a Number. */
const exactIntegers = (key, value, context) => Number.isInteger(value) && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source) ? BigInt(context.source) : value;

/** One proxy may serve the consoles of several clusters. */
const TOKEN_KEY = `token${PREFIX}`;
let unsavedToken = null;

/** The token lasts as long as the tab, or until the next reload if the browser blocks storage. */
export const savedToken = {
  get() { try { return sessionStorage.getItem(TOKEN_KEY); } catch { return unsavedToken; } },
  set(token) { try { sessionStorage.setItem(TOKEN_KEY, token); } catch { unsavedToken = token; } },
  clear() { try { sessionStorage.removeItem(TOKEN_KEY); } catch { unsavedToken = null; } },
};

/** The reload discards everything that the token has fetched. */
export function signOut() {
  savedToken.clear();
  location.reload();
}

export const sentence = text => `${text[0].toUpperCase()}${text.slice(1)}.`;

/** Posts the body if there is one. Fails with a sentence for the user, and with the HTTP status if there is one. */
export async function api(path, values, body) {
  const token = savedToken.get();
  // The first header keeps the browser from asking for a password itself.
  const headers = {'X-Requested-With': 'XMLHttpRequest', ...(token && {Authorization: `Bearer ${token}`})};
  const post = body && {method: 'POST', body: JSON.stringify(body), headers: {...headers, 'Content-Type': 'application/json'}};
  let response, answer;
  try {
    response = await fetch(location.origin + address(`/api/v1/${path}`, values), {headers, ...post, signal: AbortSignal.timeout(TIMEOUT_MILLIS)});
    answer = JSON.parse(await response.text(), exactIntegers);
  } catch {
    throw new Error('The node is not responding.');
  }
  // The token was revoked or has lost rights. The page starts over with what is left.
  if (response.status === 401 && path !== 'session') location.reload();
  if (!response.ok) throw Object.assign(new Error(sentence(answer.error)), {status: response.status});
  return answer;
}

/** Repeats a request while the tab is visible. An answer that arrives after a restart is dropped. */
export class Poller {
  constructor(load, show, fail, intervalMillis) {
    Object.assign(this, {load, show, fail, intervalMillis, round: 0});
  }

  async restart() {
    this.stop();
    const round = this.round;
    const [show, outcome] = await this.load().then(answer => [this.show, answer], error => [this.fail, error]);
    if (round !== this.round) return;
    if (!isStill) this.schedule();
    show(outcome);
  }

  schedule() {
    this.timer = setTimeout(() => document.hidden ? this.schedule() : this.restart(), this.intervalMillis);
  }

  stop() {
    this.round++;
    clearTimeout(this.timer);
  }
}

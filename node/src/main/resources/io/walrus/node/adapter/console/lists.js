// A list that the node searches and pages, so that only the rows on screen are fetched.
import {count, el, empty, failure, fill, link, plural, problems, table} from './look.js';
import {address, api, go, here, params, Poller} from './router.js';

export const REFRESH_MILLIS = 3000;
const TYPING_MILLIS = 150;

/** A link that stays in place, and keeps the focus, when it has no target. */
export function step(text, href) {
  return href ? el('a', {href, className: 'button'}, text) : el('a', {className: 'button', tabIndex: -1, role: 'link', 'aria-disabled': 'true'}, text);
}

export class PagedList {
  /**
   * path and values: the request under /api/v1/cluster/. what: the noun for a row. none: shown if there are no rows.
   * columns, or draw(body, answer): how the rows look. load: adds to an answer. onAnswer: sees each answer. hasLag: offers to sort by lag.
   */
  constructor({path, values = {}, what, none, columns, isSearchable = true, hasLag = false, hint = `Search ${what}s`, load = answer => answer, onAnswer = () => {},
    draw = (body, answer) => fill(body, table(columns, answer.rows))}) {
    Object.assign(this, {what, none, draw, onAnswer});
    this.search = el('input', {id: 'search', type: 'search', maxLength: 256, placeholder: hint, 'aria-label': hint, autocomplete: 'off', spellcheck: false});
    this.search.addEventListener('input', () => this.typed());
    this.sort = el('button', {type: 'button', id: 'sort', onclick: () => go(here({sort: params().get('sort') === 'lag' ? null : 'lag', page: null}))}, 'Sort by lag');
    this.problems = el('div', {role: 'status'});
    this.range = el('span', {id: 'range', role: 'status'});
    this.steps = el('span');
    this.body = el('div', {id: 'list', className: 'scroll'}, empty('Loading…'));
    this.element = el('section', {}, isSearchable && el('div', {className: 'toolbar'}, this.search, hasLag && this.sort, el('div', {className: 'pager'}, this.range, this.steps)), this.problems, this.body);
    this.poller = new Poller(() => api(`cluster/${path}`, {...values, search: params().get('q'), page: params().get('page'), sort: params().get('sort')}).then(load),
      answer => this.show(answer), error => this.fail(error), REFRESH_MILLIS);
  }

  /** Refining a search replaces it in the history, so that Back does not undo single letters. */
  typed() {
    clearTimeout(this.typing);
    this.typing = setTimeout(() => go(here({q: this.search.value, page: null}), {replace: params().has('q')}), TYPING_MILLIS);
  }

  update() {
    const text = params().get('q') ?? '';
    if (this.search.value !== text) this.search.value = text;
    this.sort.ariaPressed = params().get('sort') === 'lag';
    this.poller.restart();
  }

  stop() {
    clearTimeout(this.typing);
    this.poller.stop();
  }

  fail(error) {
    if (error.status === 404) this.hasRows = false;
    fill(this.problems, failure(error, this.hasRows));
    if (!this.hasRows) fill(this.body);
  }

  show(answer) {
    const {page, pages, pageSize, matches, rows} = answer;
    const first = (page - 1) * pageSize + 1;
    const all = matches === answer.total ? plural(matches, this.what) : `${plural(matches, 'match', 'matches')} in ${plural(answer.total, this.what)}`;
    fill(this.range, pages > 1 ? `${count(first)}–${count(first + rows.length - 1)} of ${all}` : all);
    fill(this.steps, pages > 1 && [step('Previous', page > 1 && here({page: page - 1})), step('Next', page < pages && here({page: page + 1}))]);
    fill(this.problems, problems(answer));
    this.hasRows = rows.length > 0;
    if (this.hasRows) {
      this.draw(this.body, answer);
    } else if (answer.total > 0) {
      this.body.replaceChildren(empty(`No ${this.what} matches this search.`));
    } else {
      this.body.replaceChildren(answer.problemCount > 0 ? empty(`No ${this.what}s could be fetched.`) : this.none);
    }
    this.onAnswer(answer);
  }
}

/** The title of a page about one topic or group, below a link to its list. */
export const heading = (listName, listPath, title) => el('div', {}, el('p', {className: 'crumb'}, link(address(listPath), listName), ' /'), el('h1', {tabIndex: -1}, title));

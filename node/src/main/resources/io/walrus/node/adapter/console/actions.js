// The buttons and the dialog for changes. Only a request that the node has previewed can be confirmed.
import {REFRESH_MILLIS} from './lists.js';
import {byId, dayAndClock, el, fill, warning} from './look.js';
import {api, Poller, sentence} from './router.js';

const field = (text, control, className = '') => el('label', {className}, text, control);
const numberInput = (name, more) => el('input', {name, type: 'number', min: 0, max: Number.MAX_SAFE_INTEGER, ...more});
const numberIn = input => input.value === '' ? undefined : input.valueAsNumber;

export const appendAction = topic => ({
  name: 'append', label: 'Append a record', title: `Append a record to ${topic}`,
  fields: () => [
    field('Key (optional)', el('input', {name: 'key', autocomplete: 'off', spellcheck: false}), 'grow'),
    field('Partition', numberInput('partition', {placeholder: 'Automatic'})),
    field('Value', el('textarea', {name: 'value', rows: 5, spellcheck: false}), 'whole'),
  ],
  request: ({key, value, partition}) => ({topic, key: key.value || undefined, value: value.value, partition: numberIn(partition)}),
});

export const moveAction = (topic, group) => ({
  name: 'move', label: 'Move the group', title: `Move group ${group} of ${topic}`,
  fields() {
    const inputs = [numberInput('offset', {required: true}),
      el('input', {name: 'time', type: 'datetime-local', step: 1, min: '1970-01-02T00:00', max: '9999-12-31T00:00', required: true, value: dayAndClock(Date.now()).replace(' ', 'T')})];
    const offer = () => inputs.forEach(input => { input.parentElement.hidden = input.disabled = input.name !== to.value; });
    const to = el('select', {name: 'to', onchange: offer}, ['Beginning', 'End', 'Offset', 'Time'].map(text => new Option(text, text.toLowerCase())));
    const fields = [field('Move to', to), field('Offset', inputs[0]), field('Local time', inputs[1]), field('Partition', numberInput('partition', {placeholder: 'All'}))];
    offer();
    return fields;
  },
  request: ({to, offset, time, partition}) => ({topic, group, to: to.value, offset: numberIn(offset), time: new Date(time.value).getTime(), partition: numberIn(partition)}),
});

export const redriveAction = (topic, group) => ({
  name: 'redrive', label: 'Redrive dead letters', title: `Redrive the dead letters of group ${group}`,
  fields: () => [],
  request: () => ({topic, group}),
});

/** A button for each action. If the viewer may not take one, its button is disabled and a note gives the reason. */
export function actionBar(subject, actions, onChanged) {
  let isStopped = false;
  const changed = () => { if (!isStopped) onChanged(); };
  const buttons = actions.map(action => el('button', {type: 'button', id: action.name, disabled: true, 'aria-haspopup': 'dialog', 'aria-describedby': 'action-note',
    onclick: () => openDialog(action, changed)}, `${action.label}…`));
  const note = el('p', {id: 'action-note', className: 'note'});
  const poller = new Poller(() => api('cluster/actions', subject), ({refusals}) => {
    for (const button of buttons) button.disabled = button.id in refusals;
    fill(note, [...new Set(actions.map(action => refusals[action.name]))].filter(Boolean).map(sentence).join(' '));
  }, () => {}, REFRESH_MILLIS);
  poller.restart();
  return {element: el('div', {className: 'actions'}, buttons, note), stop() { isStopped = true; poller.stop(); byId('action')?.close(); }};
}

function openDialog(action, onChanged) {
  byId('action')?.remove();
  document.body.append(byId('action-template').content.cloneNode(true));
  const dialog = byId('action');
  const [title, outcome, preview, confirm, close] = ['title', 'outcome', 'preview', 'confirm', 'close'].map(part => byId(`action-${part}`));
  const [form, fields] = dialog.querySelectorAll('form, fieldset');
  let previewed = null;

  /** Shows a text and at most one next step. */
  function show(content, next) {
    fill(outcome, content);
    for (const button of [preview, confirm]) button.hidden = button !== next;
    fields.disabled = !next;
    // With the focus on the text, a repeated Enter confirms nothing.
    if (content) outcome.focus();
  }

  form.addEventListener('input', () => show(null, preview));
  form.addEventListener('submit', async event => {
    event.preventDefault();
    show(el('p', {}, 'Checking the consequences…'));
    try {
      const answer = await api(`actions/${action.name}/preview`, {}, action.request(form.elements));
      previewed = answer.request;
      show(el('ul', {}, answer.consequences.map(text => el('li', {}, text))), confirm);
    } catch (error) {
      show(warning(error.message), preview);
    }
  });
  confirm.addEventListener('click', async event => {
    // The second half of a double click on Preview can land here.
    if (event.detail > 1) return;
    show(el('p', {}, 'Waiting for the node…'));
    fill(close, 'Close');
    close.disabled = true;
    try {
      show(el('p', {}, (await api(`actions/${action.name}`, {}, previewed)).message));
    } catch (error) {
      show(warning(error.message, !error.status && ' The action may have taken effect, so check before you repeat it.'), preview);
    }
    close.disabled = false;
    onChanged();
  });
  close.addEventListener('click', () => dialog.close());
  dialog.addEventListener('cancel', event => { if (close.disabled) event.preventDefault(); });
  dialog.addEventListener('close', () => dialog.remove());

  fill(title, action.title);
  fill(confirm, action.label);
  fields.append(...action.fields());
  dialog.showModal();
  if (fields.children.length === 0) form.requestSubmit();
}

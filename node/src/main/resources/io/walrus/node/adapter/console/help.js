// The keys that work on every page, and the dialog that lists them.
import {byId, focusKeeper} from './look.js';

export function listenForShortcuts() {
  const dialog = byId('help');
  let giveFocusBack = () => {};
  const toggle = () => {
    if (dialog.open) { dialog.close(); return; }
    giveFocusBack = focusKeeper();
    dialog.showModal();
  };
  byId('help-open').addEventListener('click', toggle);
  byId('help-close').addEventListener('click', () => dialog.close());
  dialog.addEventListener('close', () => giveFocusBack());
  document.addEventListener('keydown', event => {
    if (event.ctrlKey || event.altKey || event.metaKey || event.target.matches('input[type=search]') || byId('action')) return;
    if (event.key === '?') {
      event.preventDefault();
      toggle();
    } else if (event.key === '/' && byId('search')) {
      event.preventDefault();
      byId('search').focus();
      byId('search').select();
    }
  });
}

// Signing in and out. The token stays in this tab, and only this page's own requests carry it.
import {byId, el, fill, warning} from './look.js';
import {api, savedToken, signOut} from './router.js';

const RETRY_MILLIS = 2000;
const PASSWORD_PREFIX = 'basic:';

/** A password travels as a bearer token too, because actions refuse basic authentication. */
const passwordToken = (user, password) => PASSWORD_PREFIX + btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)));

/** Resolves to what the viewer may see, once the node has accepted a token or needs none. */
export async function signIn() {
  for (;;) {
    try {
      return welcome(await api('session'));
    } catch (error) {
      if (error.status === 401) return welcome(await askForToken());
      fill(byId('sentence'), `${error.message} This page will reconnect automatically.`);
      await new Promise(resolve => setTimeout(resolve, RETRY_MILLIS));
    }
  }
}

function askForToken() {
  const say = text => fill(byId('sign-in-problem'), text && warning(text));
  const kind = savedToken.get()?.startsWith(PASSWORD_PREFIX) ? 'login' : 'token';
  say(savedToken.get() && `You were signed out, because this node no longer accepts your ${kind}.`);
  savedToken.clear();
  document.body.classList.add('signed-out');
  byId('sign-in').hidden = false;
  byId('plain-http').hidden = isSecureContext;
  byId('user').focus();
  return new Promise(resolve => byId('sign-in').addEventListener('submit', async event => {
    event.preventDefault();
    const user = byId('user').value.trim();
    const token = user ? passwordToken(user, byId('token').value) : byId('token').value.trim();
    if (!/^[ -~]+$/.test(token)) {
      say('This is not a token. Enter your user name too, or paste the line that "walrus token" printed.');
      return;
    }
    savedToken.set(token);
    try {
      resolve(await api('session'));
    } catch (error) {
      savedToken.clear();
      const refusal = user ? 'The user name or the password is wrong, this node accepts no passwords, or no ACL allows this user to describe a topic.'
        : 'This node does not know that token, or the token may not read any topic.';
      say(error.status === 401 ? refusal : error.message);
    }
  }));
}

function welcome(viewer) {
  document.body.classList.remove('signed-out');
  byId('sign-in').hidden = true;
  byId('token').value = '';
  document.querySelector('header nav a').hidden = !viewer.seesAll;
  if (viewer.name !== undefined) {
    // A browser that has stored the token as a password sends it by itself, and cannot be made to stop. Actions need a sign-in.
    byId('viewer').replaceChildren(el('p', {}, 'Signed in as ', el('b', {}, viewer.name)),
      savedToken.get() ? el('button', {type: 'button', id: 'sign-out', onclick: signOut}, 'Sign out')
        : el('button', {type: 'button', id: 'sign-in-open', onclick: () => askForToken().then(() => location.reload())}, 'Sign in for actions'));
  }
  return viewer;
}

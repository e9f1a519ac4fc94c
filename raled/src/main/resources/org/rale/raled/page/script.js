'use strict';
// Keeps the page up to date with what the server renders, and says so when there is no answer.
(() => {
  const EVERY_MS = 2000;
  const LATE_MS = 5000;
  const live = document.getElementById('live');
  const silence = document.getElementById('silence');
  const shown = (selector) => live.querySelector(selector);
  let heard = Date.now();
  let seenAt = shown('time')?.textContent;
  let failed = false;
  let next = 0;

  // Changes only what differs: a selection, the focus and the place of a screen reader stay.
  function update(old, fresh) {
    if (old.nodeType === Node.TEXT_NODE) {
      if (old.data !== fresh.data) old.data = fresh.data;
      return;
    }
    // Keep the user's choice until the server changes its own default.
    if (old.hasAttribute('data-open') !== fresh.hasAttribute('data-open')) old.open = fresh.open;
    for (const { name } of [...old.attributes]) {
      if (name !== 'open' && !fresh.hasAttribute(name)) old.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (name !== 'open' && old.getAttribute(name) !== value) old.setAttribute(name, value);
    }
    const children = [...fresh.childNodes];
    children.forEach((child, at) => {
      const present = old.childNodes[at];
      const isSame =
        present?.nodeName === child.nodeName && present.dataset?.key === child.dataset?.key;
      if (isSame) update(present, child);
      else if (present) present.replaceWith(child);
      else old.append(child);
    });
    while (old.childNodes.length > children.length) old.lastChild.remove();
  }

  async function ask() {
    clearTimeout(next);
    // AbortSignal.timeout would be shorter, and older browsers lack it.
    const patience = new AbortController();
    const timer = setTimeout(() => patience.abort(), LATE_MS);
    try {
      const answer = await fetch('page/live', {
        cache: 'no-store',
        signal: patience.signal,
      });
      if (!answer.ok) throw new Error(answer.statusText);
      const html = `<main id="live">\n${await answer.text()}</main>`;
      const page = new DOMParser().parseFromString(html, 'text/html');
      update(live, page.getElementById('live'));
      heard = Date.now();
      seenAt = shown('time').textContent;
      failed = false;
    } catch {
      failed = true;
    } finally {
      clearTimeout(timer);
    }
    tell();
    clearTimeout(next);
    next = setTimeout(ask, EVERY_MS);
  }

  function tell() {
    const age = Date.now() - heard;
    const late = failed && age > LATE_MS;
    const node = shown('.where b')?.textContent ?? 'This node';
    let text = '';
    if (late) {
      text = `${node} is not responding. This page is out of date.`;
      if (shown('th a')) text += ' Follow the links to the other nodes.';
      if (seenAt) shown('time').textContent = `${seenAt}, ${Math.round(age / 1000)} s ago`;
    }
    if (silence.textContent !== text) silence.textContent = text;
    document.title = `${late ? 'No answer' : shown('h1').textContent} · ${node}`;
  }

  setInterval(tell, 1000);
  document.addEventListener('visibilitychange', () => document.hidden || ask());
  next = setTimeout(ask, 1000);
})();

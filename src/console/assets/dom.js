// Helpers shared by the console's scripts. All HTML that the scripts insert is rendered and escaped by the server.

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function byId(id) {
  const element = document.getElementById(id);
  if (!element) throw new Error(`the page has no #${id}`);
  return element;
}

/** The storage key of the last audit's result. A sign-out clears it. */
export const AUDIT_KEY = "razz-audit";

/** The path of this page, without a trailing slash. */
export const here = location.pathname.replace(/\/+$/, "");

/**
 * Like `fetch`, but fails on an error status. If the token has expired, it reloads the page, which asks for a new one.
 * @param {string} url
 * @param {RequestInit} [options]
 * @returns {Promise<Response>}
 */
export async function request(url, options) {
  const response = await fetch(url, options);
  if (response.redirected) location.reload();
  if (response.redirected || !response.ok) throw new Error(`status ${response.status}`);
  return response;
}

/**
 * Sends a form without leaving the page.
 * @param {SubmitEvent} event
 * @param {AbortSignal} [signal]
 * @returns {Promise<Response>}
 */
export function post(event, signal) {
  const form = /** @type {HTMLFormElement} */ (event.target);
  const body = new URLSearchParams({ script: "1" });
  new FormData(form).forEach((value, name) => {
    if (typeof value === "string") body.append(name, value);
  });
  // Safari before 16.4 ignores a submitter that is passed to `FormData`.
  const button = /** @type {HTMLButtonElement | null} */ (event.submitter);
  if (button?.name) body.set(button.name, button.value);
  return request(form.action, { method: "POST", body, signal });
}

/**
 * Calls `take` with each line of a response as it arrives.
 * @param {Response} response
 * @param {(line: string) => void} take
 * @returns {Promise<void>}
 */
export async function readLines(response, take) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  while (reader) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split("\n");
    rest = lines.pop() ?? "";
    lines.filter(Boolean).forEach(take);
  }
}

/**
 * Writes `value` if given, and returns the stored value. Returns "" if the browser blocks storage, which is optional.
 * @param {"localStorage" | "sessionStorage"} storage
 * @param {string} key
 * @param {string} [value]
 * @returns {string}
 */
export function stored(storage, key, value) {
  try {
    if (value !== undefined) window[storage].setItem(key, value);
    return window[storage].getItem(key) ?? "";
  } catch {
    return "";
  }
}

/**
 * Returns a function that reports the milliseconds elapsed since this call. It uses two clocks, because the monotonic
 * clock can stop while a phone sleeps, and the wall clock can be set back.
 * @returns {() => number}
 */
export function stopwatch() {
  const [steady, wall] = [performance.now(), Date.now()];
  return () => Math.max(performance.now() - steady, Date.now() - wall);
}

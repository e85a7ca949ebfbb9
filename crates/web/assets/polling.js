// Waiting quietly: the node names the seconds between two polls, and each page adds its own jitter.

/** The longest pause after a failure, and on a node that has connections to spare. With jitter, it stays below a minute. */
export const USUAL_SECONDS_MAX = 45;
/** The longest pause that a node asks for when it is short of connections. */
const SECONDS_MAX = 600;

/**
 * Waits for about this long. A tab that is looked at again waits no longer.
 * @param {number} seconds
 * @returns {Promise<void>}
 */
export function rest(seconds) {
  return new Promise((done) => {
    const timer = setTimeout(wake, Math.min(seconds, SECONDS_MAX) * (750 + Math.random() * 500));
    const onChange = () => document.hidden || wake();
    addEventListener("visibilitychange", onChange);
    function wake() {
      clearTimeout(timer);
      removeEventListener("visibilitychange", onChange);
      done();
    }
  });
}

/**
 * The seconds until the next poll. After a failure they double.
 * @param {Response | undefined} answer
 * @param {number} before
 */
export const nextInterval = (answer, before) =>
  answer?.ok ? Number(answer.headers.get("x-poll-interval") ?? before) : Math.min(2 * before, USUAL_SECONDS_MAX);

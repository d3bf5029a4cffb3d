/** Schedules the rendering of changes. */
import { options } from 'preact';

/** User events, whose effects are rendered at once. */
const USER_EVENTS = ['keydown', 'input', 'change', 'click', 'submit', 'pointermove'];

/**
 * Renders received data once per frame, and the effects of a user event before the next event. Two
 * keys can be pressed within a frame, and the second key must reach the dialog or row that the
 * first key opened.
 */
export function installRenderScheduler(): void {
  let pendingRender: (() => void) | undefined;
  const flushRender = (): void => {
    const render = pendingRender;
    pendingRender = undefined;
    render?.();
  };

  options.debounceRendering = (render) => {
    pendingRender = render;
    // Use a timer for a page in the background, where browsers run no animation frames.
    if (document.hidden) setTimeout(flushRender);
    else requestAnimationFrame(flushRender);
  };

  for (const event of USER_EVENTS) addEventListener(event, flushRender);
}

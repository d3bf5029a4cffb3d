/** The only way to skip a test: the platform lacks something, and the output says what. */
import type { Context } from 'mocha';

const NEED_IN_TITLE = / \[(needs [^\]]+)\]/;

/** In a `before` hook, this skips the whole suite. The reason travels in the title, since Mocha has no place for it. */
export function needs(context: Context, requirement: string, isMet: boolean): asserts isMet {
  if (isMet) return;

  const running = context.runnable();
  const skipped = 'type' in running && running.type === 'hook' ? running.parent : running;
  if (skipped !== undefined && !NEED_IN_TITLE.test(skipped.title)) skipped.title += ` [needs ${requirement}]`;
  context.skip();
}

export function needsLinux(context: Context, reason: string): void {
  needs(context, `Linux: ${reason}`, process.platform === 'linux');
}

export const reasonIn = (title: string): string | undefined => NEED_IN_TITLE.exec(title)?.[1];

export const withoutReason = (title: string): string => title.replace(NEED_IN_TITLE, '');

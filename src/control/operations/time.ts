/** Reads and advances the broker's clock. */
import { Type } from 'typebox';
import { advanceVirtualClock } from '../../lab/time.ts';
import { defineOperation } from '../operation.ts';

const nowSchema = Type.Integer({
  description: "Time of the broker's clock, in milliseconds since the Unix epoch",
});

export const TIME_OPERATIONS = [
  defineOperation({
    method: 'GET',
    path: 'time',
    summary: "Get the time of the broker's clock",
    isMutating: false,
    runsOnOneBroker: true,
    responseSchema: Type.Object({ now: nowSchema }),
    run: ({ time }) => ({ now: time.now() }),
  }),
  defineOperation({
    method: 'POST',
    path: 'time/advance',
    summary: "Advance the broker's clock",
    description:
      'Triggers everything that is due by then, in order: retention, compaction, and timeouts of sessions and transactions. ' +
      'Requests that arrive during the advance are processed after it. In a cluster, the clocks of all running brokers advance together.',
    isMutating: true,
    // Brokers in one process share a clock, so only one of them advances it.
    runsOnOneBroker: 'in each process',
    body: Type.Object({
      by: Type.Union([Type.String(), Type.Number()], {
        description: 'Milliseconds, or a duration like 7d, 90s or 1h30m',
      }),
      keepMembers: Type.Optional(
        Type.Boolean({
          description:
            'Members stay in their groups, as if they had been active all the time, unless their clients have disconnected. ' +
            'By default, their sessions expire',
        }),
      ),
    }),
    example: { body: { by: '1h30m' } },
    responseSchema: Type.Object({
      now: nowSchema,
      advancedMs: Type.Number(),
      note: Type.String({ description: 'The effect on clients, whose clocks have not advanced' }),
    }),
    run: ({ time }, { body: { by: duration, ...options } }) =>
      advanceVirtualClock(time, duration, options),
  }),
  defineOperation({
    method: 'POST',
    path: 'time/reset',
    summary: "Undo all advances of the broker's clock",
    description: 'Sessions and timers continue. A reset of the broker includes this.',
    isMutating: true,
    runsOnOneBroker: 'in each process',
    responseSchema: Type.Object({ now: nowSchema }),
    run: ({ time }) => {
      time.reset();
      return { now: time.now() };
    },
  }),
];

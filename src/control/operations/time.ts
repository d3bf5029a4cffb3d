/** Reads and advances the broker's clock. */
import { Type } from 'typebox';
import { advanceVirtualClock } from '../../lab/time.ts';
import { operation } from '../operation.ts';

const now = Type.Integer({ description: "Time of the broker's clock, in milliseconds since the Unix epoch" });

export const TIME_OPERATIONS = [
  operation({
    method: 'GET',
    path: 'time',
    summary: "Get the time of the broker's clock",
    changes: false,
    actsOnce: true,
    answer: Type.Object({ now }),
    run: ({ time }) => ({ now: time.now() }),
  }),
  operation({
    method: 'POST',
    path: 'time/advance',
    summary: "Advance the broker's clock",
    description:
      'Triggers everything that is due by then, in order: retention, compaction, and timeouts of sessions and transactions. ' +
      'Requests that arrive during the advance are processed after it. In a cluster, the clocks of all running brokers advance together.',
    changes: true,
    actsOnce: 'in each process',
    body: Type.Object({
      by: Type.Union([Type.String(), Type.Number()], { description: 'Milliseconds, or a duration like 7d, 90s or 1h30m' }),
      keepMembers: Type.Optional(
        Type.Boolean({
          description:
            'Members stay in their groups, as if they had been active all the time, unless their clients have disconnected. ' +
            'By default, their sessions expire',
        }),
      ),
    }),
    example: { body: { by: '1h30m' } },
    answer: Type.Object({
      now,
      advancedMs: Type.Number(),
      note: Type.String({ description: 'The effect on clients, whose clocks have not advanced' }),
    }),
    run: ({ time }, { body: { by, ...options } }) => advanceVirtualClock(time, by, options),
  }),
  operation({
    method: 'POST',
    path: 'time/reset',
    summary: "Undo all advances of the broker's clock",
    description: 'Sessions and timers continue. A reset of the broker includes this.',
    changes: true,
    actsOnce: 'in each process',
    answer: Type.Object({ now }),
    run: ({ time }) => {
      time.reset();
      return { now: time.now() };
    },
  }),
];

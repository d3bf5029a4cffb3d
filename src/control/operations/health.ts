/** Reports whether the broker is ready for clients. */
import { Type } from 'typebox';
import { defineOperation } from '../operation.ts';

export const HEALTH_OPERATIONS = [
  defineOperation({
    method: 'GET',
    path: '/health',
    summary: 'Check whether the broker is ready',
    description:
      'The broker is ready when its logs are recovered, its metadata is loaded, its listeners accept requests, and no log directory is offline. In a cluster, the controller must also have unfenced it, and a controller must be active, except during an election.',
    isMutating: false,
    responseSchema: Type.Object({
      isReady: Type.Boolean(),
      reasons: Type.Array(Type.String(), { description: 'Why it is not ready' }),
    }),
    run: (laboratory) => laboratory.health(),
    merge: (responses, brokerIds) => ({
      isReady: responses.every(({ isReady }) => isReady),
      reasons: responses.flatMap(({ reasons }, index) =>
        reasons.map((reason) => `broker ${brokerIds[index]}: ${reason}`),
      ),
    }),
    respondWhileDown: (startupBlocker) => ({
      isReady: false,
      reasons: [
        startupBlocker ??
          'the broker is not running, or still starting: it may be recovering its logs',
      ],
    }),
    shouldRespondWith503: ({ isReady }) => !isReady,
  }),
];

/** Expected changes are those of Apache Kafka's PartitionChangeBuilder. */
import { expect } from 'chai';
import {
  computePartitionChange,
  type PartitionChangeRules,
  type PartitionChange,
  type TargetPartitionState,
} from '../../../src/machine/metadata/partition-change-rules.ts';
import { NO_LEADER_CHANGE, type PartitionImage } from '../../../src/machine/metadata/topic-image.ts';

const HEALTHY: PartitionImage = {
  index: 0,
  replicas: [0, 1, 2],
  directories: [],
  isr: [0, 1, 2],
  elr: [],
  lastKnownElr: [],
  removingReplicas: [],
  addingReplicas: [],
  leader: 1,
  recovering: false,
  leaderEpoch: 0,
  partitionEpoch: 0,
};
const OFFLINE = { leader: -1, isr: [], lastKnownElr: [0] };
const RULES: PartitionChangeRules = {
  election: 'online',
  isElrEnabled: true,
  minInsyncReplicas: 2,
  uncleanShutdownBrokerId: -1,
  bumpsEpochOnIsrShrink: false,
  isAcceptableLeader: () => true,
};
const OLD_RULES = { isElrEnabled: false, bumpsEpochOnIsrShrink: true };
const only = (liveId: number) => ({ isAcceptableLeader: (id: number) => id === liveId });

type Case = readonly [
  string,
  Partial<PartitionImage>,
  Partial<TargetPartitionState>,
  Partial<PartitionChangeRules>,
  Partial<PartitionChange>,
];

const CASES: readonly Case[] = [
  ['keeps an eligible leader', {}, {}, {}, {}],
  ['elects the preferred replica on request', {}, {}, { election: 'preferred' }, { leader: 0 }],
  ['elects no preferred replica outside the ISR', { isr: [1], elr: [0] }, {}, { election: 'preferred' }, {}],
  [
    'elects a member of the ELR if the ISR is empty',
    { ...OFFLINE, elr: [0, 1, 2] },
    {},
    only(1),
    { leader: 1, isr: [1], eligibleLeaderReplicas: [0, 2], lastKnownElr: [] },
  ],
  ['elects the last known leader', OFFLINE, {}, {}, { leader: 0, isr: [0], leaderRecoveryState: 1, lastKnownElr: [] }],
  ['does not start a recovery twice', { ...OFFLINE, recovering: true }, {}, {}, { leader: 0, isr: [0], lastKnownElr: [] }],
  ['waits for the ELR before the last known leader', { ...OFFLINE, elr: [1] }, {}, only(0), {}],
  ['waits for the ISR before the last known leader', { ...OFFLINE, isr: [1] }, {}, only(0), {}],
  ['elects none of several last known leaders', { ...OFFLINE, lastKnownElr: [0, 1] }, {}, {}, {}],
  ['elects no last known leader if ELRs are disabled', OFFLINE, {}, { isElrEnabled: false }, {}],
  ['keeps a last known leader', { lastKnownElr: [0] }, {}, only(9), { leader: -1 }],
  [
    'clears the ELR in an unclean election',
    { ...OFFLINE, elr: [1] },
    {},
    { election: 'unclean', ...only(2) },
    { leader: 2, isr: [2], leaderRecoveryState: 1, eligibleLeaderReplicas: [], lastKnownElr: [] },
  ],
  [
    'leaves only an unclean leader in the ISR',
    { isr: [0, 1] },
    { isr: [0] },
    { election: 'unclean', ...only(2) },
    { leader: 2, isr: [2], leaderRecoveryState: 1 },
  ],
  [
    'clears the ELR if the feature is disabled',
    { isr: [1], elr: [0] },
    {},
    { isElrEnabled: false },
    { eligibleLeaderReplicas: [] },
  ],
  ['elects no former member of the ISR if ELRs are disabled', {}, { isr: [] }, { isElrEnabled: false }, { leader: -1 }],
  [
    'keeps a broker that stopped uncleanly out of the ELR',
    {},
    { isr: [] },
    { uncleanShutdownBrokerId: 1, ...only(9) },
    { leader: -1, isr: [], eligibleLeaderReplicas: [0, 2], lastKnownElr: [1] },
  ],
  ['raises the leader epoch for a smaller ISR before 3.6', {}, { isr: [1] }, OLD_RULES, { leader: 1, isr: [1] }],
  ['keeps the leader epoch for a larger ISR before 3.6', { isr: [1] }, { isr: [1, 2] }, OLD_RULES, { isr: [1, 2] }],
  ['replaces a leader that leaves the ISR before 3.6', {}, { isr: [2] }, OLD_RULES, { leader: 2, isr: [2] }],
  ['replaces a member of the ISR by a lower id', { isr: [1, 2] }, { isr: [1, 0] }, {}, { isr: [1, 0] }],
  ['replaces a member of the ISR by a higher id', { isr: [1, 0] }, { isr: [1, 2] }, {}, { isr: [1, 2] }],
  ['starts a recovery', {}, { recovering: true }, {}, { leaderRecoveryState: 1 }],
  ['ends a recovery', { recovering: true }, { recovering: false }, {}, { leaderRecoveryState: 0 }],
  ['does not remove the only in-sync replica', { isr: [1], addingReplicas: [1], removingReplicas: [1] }, {}, {}, {}],
];

describe('the change of a partition', () => {
  for (const [title, state, target, rules, change] of CASES) {
    it(title, () => {
      const partition = { ...HEALTHY, ...state };
      expect(computePartitionChange(partition, { ...partition, ...target }, { ...RULES, ...rules })).to.deep.equal({
        leader: NO_LEADER_CHANGE,
        ...change,
      });
    });
  }
});

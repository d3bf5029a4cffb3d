/**
 * Upgrades and downgrades of features, with the errors and messages of Apache Kafka's controller. Either all features of a
 * request change, or none.
 */
import { expect } from 'chai';
import { UpgradeType, updateFeatures } from '../../../src/machine/metadata/feature-operations.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { ErrorCode } from '../../../src/wire/generated/errors.ts';
import { INITIAL_FEATURES, SUPPORTED_FEATURES } from '../../../src/machine/metadata/features.ts';
import { Cluster } from './cluster.ts';

const { UPGRADE, SAFE_DOWNGRADE: SAFE, UNSAFE_DOWNGRADE: UNSAFE } = UpgradeType;
const TRANSACTION = 'transaction.version';
const METADATA = 'metadata.version';
const KRAFT = 'kraft.version';
const ELR = 'eligible.leader.replicas.version';
const MIN_ISR = 'min.insync.replicas';
const NONE = [ErrorCode.NONE, null];

type Updates = readonly (readonly [feature: string, level: number, upgradeType?: number])[];

function requestOf(updates: Updates, validateOnly = false) {
  const featureUpdates = updates.map(([feature, maxVersionLevel, upgradeType = UPGRADE]) => ({
    feature,
    maxVersionLevel,
    allowDowngrade: false,
    upgradeType,
  }));
  return { timeoutMs: 0, featureUpdates, validateOnly };
}

function update(cluster: Cluster, updates: Updates, validateOnly = false): readonly [number, string | null] {
  const { error, message } = cluster.perform('updateFeatures', requestOf(updates, validateOnly));
  return [error, message];
}

const at = (metadataVersion: number): Cluster => {
  const cluster = new Cluster({ elr: false });
  cluster.apply([{ kind: 'FeatureLevelRecord', value: { name: METADATA, featureLevel: metadataVersion } }]);
  return cluster;
};

describe('updating features', () => {
  it('needs the registration and the support of every other voter', () => {
    const cluster = new Cluster();
    cluster.otherVoterIds = [2];
    const upgrade = (): string | null => update(cluster, [[TRANSACTION, 2]])[1];
    expect(upgrade()).to.include('controller 2 has not registered');
    const features = [{ name: TRANSACTION, minSupportedVersion: 0, maxSupportedVersion: 1 }];
    cluster.perform('registerController', { controllerId: 2, endpoints: [], features });
    expect(upgrade()).to.include('Controller 2 only supports versions 0-1');
    cluster.perform('registerController', { controllerId: 2, endpoints: [] });
    expect(upgrade()).to.equal(null);
  });

  it('upgrades and downgrades a level, and removes a feature at level 0', () => {
    const cluster = new Cluster();
    expect(update(cluster, [[TRANSACTION, 2]])).to.deep.equal(NONE);
    expect(cluster.changes).to.deep.equal([{ kind: 'featureChanged', name: TRANSACTION }]);
    expect(update(cluster, [[TRANSACTION, 1, SAFE]])).to.deep.equal(NONE);
    expect(cluster.image.featureLevel(TRANSACTION)).to.equal(1);
    expect(update(cluster, [[TRANSACTION, 0, UNSAFE]])).to.deep.equal(NONE);
    expect([...cluster.image.features.keys()]).to.deep.equal([METADATA, ELR]);
  });

  it('changes nothing if validateOnly is true, or if one of several features is rejected', () => {
    const cluster = new Cluster();
    expect(update(cluster, [[TRANSACTION, 2]], true)).to.deep.equal(NONE);
    const [error, message] = update(cluster, [
      [TRANSACTION, 2],
      [ELR, 2],
    ]);
    expect([error, message]).to.deep.equal([
      ErrorCode.INVALID_UPDATE_VERSION,
      `Invalid update version 2 for feature ${ELR}. Local controller 1 only supports versions 0-1`,
    ]);
    expect(cluster.image.featureLevel(TRANSACTION)).to.equal(0);
    expect(cluster.records).to.deep.equal([]);
  });

  const refusals: readonly (readonly [what: string, Updates[0], why: string])[] = [
    ['an unknown upgrade type', [TRANSACTION, 2, 0], 'The controller does not support the given upgrade type.'],
    ['a level below 0', [TRANSACTION, -1, SAFE], 'A feature version cannot be less than 0.'],
    ['an unknown level', [METADATA, 34], 'Local controller 1 only supports versions 7-33'],
    ['an unknown feature', ['no.such', 1], 'Local controller 1 does not support this feature.'],
    ['an unknown feature at level 0', ['no.such', 0, SAFE], 'Feature no.such not found.'],
    [
      'a downgrade as an upgrade',
      [ELR, 0],
      "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.",
    ],
    ['an upgrade as a downgrade', [TRANSACTION, 1, SAFE], "Can't downgrade to a newer version."],
    ['a downgrade of kraft.version', [KRAFT, 0, UNSAFE], "Can't downgrade the version of this feature."],
  ];
  for (const [what, one, why] of refusals) {
    const [name, level] = one;
    it(`refuses ${what}`, () => {
      const message = `Invalid update version ${level} for feature ${name}. ${why}`;
      expect(update(new Cluster(), [one])).to.deep.equal([ErrorCode.INVALID_UPDATE_VERSION, message]);
    });
  }

  it('refuses a level that another broker does not support', () => {
    const cluster = new Cluster();
    const version = 4;
    const value = { ...registration(cluster), features: [{ name: METADATA, minSupportedVersion: 7, maxSupportedVersion: 33 }] };
    cluster.apply([{ kind: 'RegisterBrokerRecord', value, version }]);
    expect(update(cluster, [[TRANSACTION, 1]])[1]).to.match(/Broker 2 does not support this feature\.$/);
  });

  it('downgrades metadata.version only to a level with the same record formats', () => {
    expect(update(at(29), [[METADATA, 23, SAFE]])).to.deep.equal(NONE);
    for (const [type, why] of [
      [SAFE, 'Refusing to perform the requested downgrade because it might delete metadata information.'],
      [UNSAFE, 'Unsafe metadata downgrade is not supported in this version.'],
    ] as const) {
      const message = `Unsupported metadata.version downgrade from 29 to 22. ${why}`;
      expect(update(at(29), [[METADATA, 22, type]])).to.deep.equal([ErrorCode.INVALID_UPDATE_VERSION, message]);
    }
  });

  it('upgrades metadata.version together with a feature that depends on it', () => {
    const cluster = at(22);
    const message = `Invalid update version 1 for feature ${ELR}. ${ELR} could not be set to 1 because it depends on metadata.version level 23`;
    expect(update(cluster, [[ELR, 1]])).to.deep.equal([ErrorCode.INVALID_UPDATE_VERSION, message]);
    expect(
      update(cluster, [
        [ELR, 1],
        [METADATA, 23],
      ]),
    ).to.deep.equal(NONE);
    expect([cluster.image.featureLevel(ELR), cluster.image.featureLevel(METADATA)]).to.deep.equal([1, 23]);
  });

  it('sets a cluster-wide min.insync.replicas when ELR is enabled', () => {
    const cluster = new Cluster({ elr: false, properties: { [MIN_ISR]: '3' } });
    cluster.alter(ConfigResourceType.BROKER, '1', [[MIN_ISR, 0, '2']]);
    expect(update(cluster, [[ELR, 1]])).to.deep.equal(NONE);
    expect(cluster.image.configsOf(ConfigResourceType.BROKER, '').get(MIN_ISR)).to.equal('3');
    expect(cluster.image.configsOf(ConfigResourceType.BROKER, '1').has(MIN_ISR)).to.equal(false);
    update(cluster, [[ELR, 1]]);
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['FeatureLevelRecord']);
  });

  it("reports the first error in Kafka's order", () => {
    const messages = [
      ['b', 'a'],
      ['a', 'b'],
    ].map(
      (names) =>
        update(
          new Cluster(),
          names.map((name) => [name, 9]),
        )[1],
    );
    expect(messages[0]).to.equal(messages[1]);
    expect(messages[0]).to.match(/feature a\./);
  });

  it('raises kraft.version only if all voters support it, and accepts its current level', () => {
    const upgrade = (kraftVersion: number, isSupported: boolean, validateOnly = false) => {
      const around = { ...new Cluster().around(), kraftVersion, canUpgradeQuorum: () => isSupported };
      const decision = updateFeatures(requestOf([[KRAFT, 1]], validateOnly), around);
      return [decision.reply.error, decision.kraftVersion];
    };
    expect(upgrade(0, true)).to.deep.equal([ErrorCode.NONE, 1]);
    expect(upgrade(0, true, true)).to.deep.equal([ErrorCode.NONE, undefined]);
    expect(upgrade(0, false)).to.deep.equal([ErrorCode.INVALID_UPDATE_VERSION, undefined]);
    expect(upgrade(1, false)).to.deep.equal([ErrorCode.NONE, undefined]);
    expect(update(new Cluster(), [[KRAFT, 1, SAFE]])).to.deep.equal(NONE);
  });

  it('keeps an upgrade of kraft.version if a later feature fails, unless it only validates', () => {
    const around = { ...new Cluster().around(), kraftVersion: 0 };
    const levels = [false, true].map(
      (validateOnly) =>
        updateFeatures(
          requestOf(
            [
              [KRAFT, 1],
              ['o', 1],
            ],
            validateOnly,
          ),
          around,
        ).kraftVersion,
    );
    expect(levels).to.deep.equal([1, undefined]);
  });

  it('accepts the initial levels of a cluster, which lack kraft.version', () => {
    expect([...INITIAL_FEATURES.keys()])
      .to.include(METADATA)
      .and.not.include(KRAFT);
    expect(update(new Cluster(), [...INITIAL_FEATURES])).to.deep.equal(NONE);
  });

  it('writes nothing for the level that an imitated release shows', () => {
    const release = { features: SUPPORTED_FEATURES, getEffectiveFeatureLevel: () => 21 };
    const decision = updateFeatures({ ...requestOf([[METADATA, 21]]), release }, new Cluster().around());
    expect([decision.reply.error, decision.records]).to.deep.equal([ErrorCode.NONE, []]);
  });

  it('does not take back the level that has changed the record formats', () => {
    expect(update(at(23), [[METADATA, 22, SAFE]])[1]).to.include('might delete metadata');
  });

  it('checks the registrations of other controllers from metadata.version 15 on', () => {
    const cluster = at(15);
    cluster.otherVoterIds = [2, 3];
    const features = [{ name: TRANSACTION, minSupportedVersion: 2, maxSupportedVersion: 2 }];
    for (const controllerId of [1, 2]) cluster.perform('registerController', { controllerId, endpoints: [], features });
    expect(update(cluster, [[TRANSACTION, 1]])[1]).to.match(/Controller 2 only supports versions 2$/);
    expect(update(cluster.finalize(METADATA, 14), [[TRANSACTION, 1]])).to.deep.equal(NONE);
  });

  it('enables a feature only from the lowest supported metadata.version on', () => {
    expect(update(at(7), [[TRANSACTION, 1]])).to.deep.equal(NONE);
    expect(update(at(6), [[TRANSACTION, 0]])).to.deep.equal(NONE);
    expect(update(at(6), [[TRANSACTION, 1]])[1]).to.include('depends on metadata.version=7');
  });

  it('changes no other configs when ELR is enabled, and none when it is disabled', () => {
    const cluster = new Cluster();
    cluster.create('a', { configs: { [MIN_ISR]: '2' } });
    cluster.alter(ConfigResourceType.BROKER, '1', [['message.max.bytes', 0, '5']]);
    update(cluster, [[ELR, 0, SAFE]]);
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['FeatureLevelRecord']);
    update(cluster, [[ELR, 1]]);
    expect(cluster.records.map(({ kind }) => kind)).to.deep.equal(['ConfigRecord', 'FeatureLevelRecord']);
  });
});

function registration(cluster: Cluster) {
  return {
    brokerId: 2,
    brokerEpoch: cluster.nextOffset,
    incarnationId: cluster.uuid(),
    endPoints: [],
    rack: null,
    fenced: true,
    logDirs: [],
  };
}

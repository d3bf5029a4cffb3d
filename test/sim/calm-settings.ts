/** Draws the settings of a calm seed from the valid ranges in `protocol/configs.json`. */
import { findBrokerRequirementProblem } from '../../src/config/broker-requirements.ts';
import { getEffectiveBrokerConfigValue } from '../../src/config/effective-values.ts';
import type { ConfigLayers } from '../../src/config/sources.ts';
import { parseConfigValue } from '../../src/config/value.ts';
import { BROKER_CONFIGS, type ConfigFact } from '../../src/wire/generated/configs.ts';
import { findExcuse } from './calm-excuses.ts';
import type { Plan } from './environment.ts';
import { type Layout, type Settings, settingsOf } from './layouts.ts';
import type { SeededRandom } from './seeded-random.ts';

/** The layout sets these, or they need something that the simulation lacks. */
const NOT_DRAWN =
  /^(?:node\.id|broker\.id|process\.roles|security\.inter\.broker\.protocol|remote\.log\.storage\.system\.enable)$/;
/** A seed draws all settings of one subject, since a limit often bites only beside another. */
const SUBJECTS = [
  /request.*bytes/,
  /request.*bytes/,
  /message.*bytes|fetch.*bytes|fetch\.session/,
  /^replica\.|replication\.(?:quota|throttled)/,
  /connection|^quota\./,
  /^controller\.|^broker\.|timeout/,
  /metadata\./,
  /^log\.|^producer\.|^compression\./,
  /^offsets?\./,
];
/** The lag of the layout is too short for a follower that backs off once. */
const BASE: Settings = { 'replica.lag.time.max.ms': '4000' };
const TYPE_LIMITS = ['32767', '2147483647', '9223372036854775807', '-2147483648'];
const ATTEMPTS = 8;

const DRAWN = BROKER_CONFIGS.filter(({ name, effectIndex }) => effectIndex !== undefined && !NOT_DRAWN.test(name));

export const toLayers = (layout: Layout, settings: Settings): ConfigLayers => ({
  properties: new Map(Object.entries({ ...settingsOf(layout, 1), ...settings })),
  clusterDefault: new Map(),
  perBroker: new Map(),
});

/** Returns a function that returns the effective value of a setting. */
export function readSettings({ layout, settings = {} }: Pick<Plan, 'layout' | 'settings'>): (name: string) => string {
  const layers = toLayers(layout, settings);
  return (name) => getEffectiveBrokerConfigValue(layers, name);
}

/** Draws a value again if a broker refuses it, or if it has an excuse. */
export function drawSettings(layout: Layout, random: SeededRandom): Settings {
  const subject = random.pick(SUBJECTS);
  const oneIn = random.pick([3, 10, 40]);
  const open = DRAWN.filter(({ name }) => subject.test(name) || random.oneIn(oneIn));
  let settings = BASE;

  // The second round has the values of the first: a memory limit may be small only if the largest request is.
  for (const round of [open, open.filter(() => random.oneIn(2))])
    for (const config of shuffle(round, random))
      for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
        const value = drawValue(config, settings, random);
        if (value === undefined) break;

        const changed = { ...settings, [config.name]: value };
        if (!parseConfigValue(config, value).ok || !isUsable(layout, changed)) continue;
        settings = changed;
        break;
      }
  return settings;
}

const isUsable = (layout: Layout, settings: Settings): boolean =>
  findBrokerRequirementProblem(toLayers(layout, settings)) === null &&
  findExcuse(layout, readSettings({ layout, settings })) === undefined;

function shuffle<T>(items: readonly T[], random: SeededRandom): T[] {
  const rest = [...items];
  return items.flatMap(() => rest.splice(random.below(rest.length), 1));
}

/** Undefined for free text. The value may be invalid. */
function drawValue(config: ConfigFact, settings: Settings, random: SeededRandom): string | undefined {
  const { type, valid = '' } = config;
  if (type === 'BOOLEAN') return random.pick(['true', 'false']);
  if (type === 'DOUBLE' && random.oneIn(2)) return `${random.between(0, 100) / 100}`;
  if (['SHORT', 'INT', 'LONG', 'DOUBLE'].includes(type)) return drawInteger(config, settings, random);

  const choices = /\[(.+)\]$/.exec(valid)?.[1]?.split(', ');
  if (choices === undefined) return undefined;
  const first = random.pick(choices);
  return type === 'LIST' ? choices.filter((choice) => choice === first || random.oneIn(2)).join() : first;
}

/** Favours the ends of the range, small values, and the values of related settings. */
function drawInteger({ name, valid = '' }: ConfigFact, settings: Settings, random: SeededRandom): string {
  const drawBelowPowerOfTwo = (exponent: number): string => `${random.below(2 ** random.between(1, exponent))}`;
  const drawNear = (values: readonly string[]): string => `${BigInt(random.pick(values)) + BigInt(random.pick([-1, 0, 0, 1]))}`;
  const words = name.split('.');
  const relatedValues = Object.entries(settings).flatMap(([other, value]) => {
    const otherWords = other.split('.');
    const isRelated = otherWords.at(-1) === words.at(-1) && otherWords.filter((word) => words.includes(word)).length > 2;
    return isRelated && other !== name && /^\d+$/.test(value) ? [value] : [];
  });

  if (relatedValues.length > 0 && random.oneIn(2)) return drawNear(relatedValues);
  if (random.oneIn(4)) return drawNear(valid.match(/-?\d+/g) ?? ['0']);
  if (random.oneIn(8)) return random.oneIn(2) ? random.pick(TYPE_LIMITS) : drawBelowPowerOfTwo(40);
  return drawBelowPowerOfTwo(name.endsWith('bytes') ? 18 : 13);
}

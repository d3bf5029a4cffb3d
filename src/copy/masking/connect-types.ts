/** The shapes of the named types of Kafka Connect and Debezium, whose sinks parse their values. */
import { isObject, type Json, JsonNumber } from '../../basics/json-text.ts';
import {
  buildConstantShape,
  buildEnumShape,
  buildIntegerShape,
  buildStructureShape,
  buildTextShape,
  type BytesEncoding,
  DATE_TIME_SHAPE,
  dateRangeOf,
  DAY_MS,
  signedRangeOf,
  UUID_SHAPE,
  type ValueShape,
  ZERO,
} from './value-shape.ts';

const buildTimeShape = (unitsPerMs: bigint): ValueShape =>
  buildIntegerShape([0n, DAY_MS * unitsPerMs - 1n]);

/** By the type and the last part of its name. */
const SHAPE_BY_NAMED_TYPE = new Map<string, ValueShape>([
  ['int32 Date', buildIntegerShape(dateRangeOf(1n))],
  ['int32 Time', buildTimeShape(1n)],
  ['int64 MicroTime', buildTimeShape(1000n)],
  ['int64 NanoTime', buildTimeShape(1_000_000n)],
  ['int64 Timestamp', buildIntegerShape(dateRangeOf(DAY_MS))],
  ['int32 Year', buildIntegerShape([1901n, 2155n], new JsonNumber('1970'))],
  ['string ZonedTimestamp', DATE_TIME_SHAPE],
  ['string IsoTimestamp', DATE_TIME_SHAPE],
  ['string IsoDate', buildConstantShape('1970-01-01Z')],
  ['string ZonedTime', buildConstantShape('00:00:00Z')],
  ['string IsoTime', buildConstantShape('00:00:00Z')],
  ['string Interval', buildConstantShape('P0Y0M0DT0H0M0S')],
  ['string Uuid', UUID_SHAPE],
  ['string Json', buildTextShape('{}')],
  ['string Xml', buildTextShape('<masked/>', (digits) => `<masked>${digits}</masked>`)],
]);

const NAME_PATTERN = /^(?:org\.apache\.kafka\.connect\.data|io\.debezium\.(?:time|data))\.(\w+)$/;

/** The point 0, 0 in the format "well-known binary". */
const ORIGIN_BYTES = Buffer.concat([Buffer.of(1, 1)], 21);

/** Returns undefined if the plain type of the format says all. */
export function findConnectTypeShape(
  type: Json,
  name: Json | undefined,
  parameters: Json | undefined,
): ValueShape | undefined {
  if (type === 'int8' || type === 'int16') {
    return buildIntegerShape(signedRangeOf(type === 'int8' ? 8 : 16));
  }

  const shortName = typeof name === 'string' ? NAME_PATTERN.exec(name)?.[1] : undefined;
  if (shortName === undefined || typeof type !== 'string') return undefined;

  const allowed = isObject(parameters) ? parameters.get('allowed') : undefined;
  if (type === 'string' && shortName.startsWith('Enum') && typeof allowed === 'string') {
    return buildEnumShape(allowed.split(/(?<!\\),/).map((text) => text.replaceAll('\\,', ',')));
  }
  return SHAPE_BY_NAMED_TYPE.get(`${type} ${shortName}`);
}

/** For the fields of Debezium's structs that allow fewer values than their types. */
export function findConnectFieldShape(
  structName: Json | undefined,
  fieldName: string,
  encoding: BytesEncoding,
): ValueShape | undefined {
  if (structName === 'io.debezium.data.VariableScaleDecimal' && fieldName === 'scale') {
    return buildStructureShape(ZERO);
  }

  const isGeometry =
    typeof structName === 'string' && structName.startsWith('io.debezium.data.geometry.');
  return isGeometry && fieldName === 'wkb'
    ? buildConstantShape(ORIGIN_BYTES.toString(encoding))
    : undefined;
}

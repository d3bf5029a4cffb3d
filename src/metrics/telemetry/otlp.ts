/**
 * Reads OpenTelemetry metrics (OTLP 1, MetricsData). Supports gauges and sums; Kafka clients push
 * no other types. Throws only DecodeError.
 */
import { type ProtobufField, readProtobufFields } from '../../wire/protobuf-fields.ts';

export type Attributes = readonly (readonly [name: string, value: string])[];

export interface DataPoint {
  readonly attributes: Attributes;
  readonly value: number;
}

export interface PushedMetric {
  readonly name: string;
  readonly description: string;
  readonly kind: 'gauge' | 'sum';
  /** Only for sums: the value never decreases. */
  readonly isMonotonic: boolean;
  /** Only for sums: the points are the increase since the last push. */
  readonly isDelta: boolean;
  /** The points include the attributes of their resource. */
  readonly points: readonly DataPoint[];
}

const DELTA_TEMPORALITY = 1;

export function* decodeOtlpMetrics(payload: Buffer): Generator<PushedMetric> {
  for (const resourceMetrics of readProtobufFields(payload)) {
    if (resourceMetrics.number !== 1) continue;
    const fields = [...readProtobufFields(resourceMetrics.bytes)];
    const resourceAttributes = fields
      .filter(({ number: fieldNumber }) => fieldNumber === 1)
      .flatMap(({ bytes }) => decodeAttributes(bytes, 1));
    for (const scopeMetrics of fields) {
      if (scopeMetrics.number !== 2) continue;
      for (const metric of readProtobufFields(scopeMetrics.bytes)) {
        if (metric.number === 2) yield* decodeMetric(metric.bytes, resourceAttributes);
      }
    }
  }
}

function* decodeMetric(message: Buffer, resourceAttributes: Attributes): Generator<PushedMetric> {
  let name = '';
  let description = '';
  let dataField: ProtobufField | undefined;
  for (const field of readProtobufFields(message)) {
    if (field.number === 1) name = field.text;
    else if (field.number === 2) description = field.text;
    else if (field.number === 5 || field.number === 7) dataField = field;
  }
  if (dataField === undefined) return;
  const points: DataPoint[] = [];
  let isMonotonic = false;
  let isDelta = false;
  for (const field of readProtobufFields(dataField.bytes)) {
    if (field.number === 1) points.push(decodeDataPoint(field.bytes, resourceAttributes));
    else if (field.number === 2) isDelta = field.int64 === DELTA_TEMPORALITY;
    else if (field.number === 3) isMonotonic = field.int64 !== 0;
  }
  yield {
    name,
    description,
    kind: dataField.number === 5 ? 'gauge' : 'sum',
    isMonotonic,
    isDelta,
    points,
  };
}

function decodeDataPoint(message: Buffer, resourceAttributes: Attributes): DataPoint {
  let value = 0;
  for (const field of readProtobufFields(message)) {
    if (field.number === 4) value = field.double;
    else if (field.number === 6) value = field.sfixed64;
  }
  return { attributes: [...resourceAttributes, ...decodeAttributes(message, 7)], value };
}

/** `number` is the field number of the attributes in the message. */
function decodeAttributes(message: Buffer, fieldNumber: number): (readonly [string, string])[] {
  return [...readProtobufFields(message)]
    .filter((field) => field.number === fieldNumber)
    .map(({ bytes }) => decodeAttribute(bytes));
}

function decodeAttribute(message: Buffer): readonly [string, string] {
  let name = '';
  let value = '';
  for (const field of readProtobufFields(message)) {
    if (field.number === 1) {
      name = field.text;
    } else if (field.number === 2) {
      for (const valueField of readProtobufFields(field.bytes)) {
        value = decodeAttributeValue(valueField);
      }
    }
  }
  return [name, value];
}

/** Lists and maps become empty strings, because labels cannot contain them. */
function decodeAttributeValue(field: ProtobufField): string {
  if (field.number === 1) return field.text;
  if (field.number === 2) return String(field.int64 !== 0);
  if (field.number === 3) return String(field.int64);
  return field.number === 4 ? String(field.double) : '';
}

/**
 * Reads OpenTelemetry metrics (OTLP 1, MetricsData). Supports gauges and sums; Kafka clients push no other types. Throws only
 * DecodeError.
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

const DELTA = 1;

export function* pushedMetrics(payload: Buffer): Generator<PushedMetric> {
  for (const resourceMetrics of readProtobufFields(payload)) {
    if (resourceMetrics.number !== 1) continue;
    const parts = [...readProtobufFields(resourceMetrics.bytes)];
    const resource = parts.filter(({ number }) => number === 1).flatMap(({ bytes }) => attributesOf(bytes, 1));
    for (const scopeMetrics of parts) {
      if (scopeMetrics.number !== 2) continue;
      for (const metric of readProtobufFields(scopeMetrics.bytes))
        if (metric.number === 2) yield* metricOf(metric.bytes, resource);
    }
  }
}

function* metricOf(message: Buffer, resource: Attributes): Generator<PushedMetric> {
  let name = '';
  let description = '';
  let data: ProtobufField | undefined;
  for (const field of readProtobufFields(message)) {
    if (field.number === 1) name = field.text;
    else if (field.number === 2) description = field.text;
    else if (field.number === 5 || field.number === 7) data = field;
  }
  if (data === undefined) return;
  const points: DataPoint[] = [];
  let isMonotonic = false;
  let isDelta = false;
  for (const field of readProtobufFields(data.bytes)) {
    if (field.number === 1) points.push(pointOf(field.bytes, resource));
    else if (field.number === 2) isDelta = field.int64 === DELTA;
    else if (field.number === 3) isMonotonic = field.int64 !== 0;
  }
  yield { name, description, kind: data.number === 5 ? 'gauge' : 'sum', isMonotonic, isDelta, points };
}

function pointOf(message: Buffer, resource: Attributes): DataPoint {
  let value = 0;
  for (const field of readProtobufFields(message)) {
    if (field.number === 4) value = field.double;
    else if (field.number === 6) value = field.sfixed64;
  }
  return { attributes: [...resource, ...attributesOf(message, 7)], value };
}

/** `number` is the field number of the attributes in the message. */
function attributesOf(message: Buffer, number: number): (readonly [string, string])[] {
  return [...readProtobufFields(message)].filter((field) => field.number === number).map(({ bytes }) => attributeOf(bytes));
}

function attributeOf(message: Buffer): readonly [string, string] {
  let name = '';
  let value = '';
  for (const field of readProtobufFields(message)) {
    if (field.number === 1) name = field.text;
    else if (field.number === 2) for (const one of readProtobufFields(field.bytes)) value = valueOf(one);
  }
  return [name, value];
}

/** Lists and maps become empty strings, because labels cannot contain them. */
function valueOf(field: ProtobufField): string {
  if (field.number === 1) return field.text;
  if (field.number === 2) return String(field.int64 !== 0);
  if (field.number === 3) return String(field.int64);
  return field.number === 4 ? String(field.double) : '';
}

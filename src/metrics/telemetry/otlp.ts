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

// The field numbers of OpenTelemetry's messages.
const MetricsDataField = { RESOURCE_METRICS: 1 } as const;
const ResourceMetricsField = { RESOURCE: 1, SCOPE_METRICS: 2 } as const;
const ResourceField = { ATTRIBUTES: 1 } as const;
const ScopeMetricsField = { METRICS: 2 } as const;
const MetricField = { NAME: 1, DESCRIPTION: 2, GAUGE: 5, SUM: 7 } as const;
/** A Gauge message has only the field DATA_POINTS, with the same field number as in a Sum. */
const SumField = { DATA_POINTS: 1, TEMPORALITY: 2, IS_MONOTONIC: 3 } as const;
const DataPointField = { AS_DOUBLE: 4, AS_INT: 6, ATTRIBUTES: 7 } as const;
const KeyValueField = { KEY: 1, VALUE: 2 } as const;
const AnyValueField = { STRING: 1, BOOL: 2, INT: 3, DOUBLE: 4 } as const;

export function* decodeOtlpMetrics(payload: Buffer): Generator<PushedMetric> {
  for (const resourceMetrics of readProtobufFields(payload)) {
    if (resourceMetrics.number !== MetricsDataField.RESOURCE_METRICS) continue;

    const fields = [...readProtobufFields(resourceMetrics.bytes)];
    const resourceAttributes = fields
      .filter((field) => field.number === ResourceMetricsField.RESOURCE)
      .flatMap(({ bytes }) => decodeAttributes(bytes, ResourceField.ATTRIBUTES));

    for (const scopeMetrics of fields) {
      if (scopeMetrics.number !== ResourceMetricsField.SCOPE_METRICS) continue;
      for (const metric of readProtobufFields(scopeMetrics.bytes)) {
        if (metric.number !== ScopeMetricsField.METRICS) continue;
        yield* decodeMetric(metric.bytes, resourceAttributes);
      }
    }
  }
}

function* decodeMetric(message: Buffer, resourceAttributes: Attributes): Generator<PushedMetric> {
  let name = '';
  let description = '';
  let dataField: ProtobufField | undefined;
  for (const field of readProtobufFields(message)) {
    if (field.number === MetricField.NAME) {
      name = field.text;
    } else if (field.number === MetricField.DESCRIPTION) {
      description = field.text;
    } else if (field.number === MetricField.GAUGE || field.number === MetricField.SUM) {
      dataField = field;
    }
  }
  if (dataField === undefined) return;

  const points: DataPoint[] = [];
  let isMonotonic = false;
  let isDelta = false;
  for (const field of readProtobufFields(dataField.bytes)) {
    if (field.number === SumField.DATA_POINTS) {
      points.push(decodeDataPoint(field.bytes, resourceAttributes));
    } else if (field.number === SumField.TEMPORALITY) {
      isDelta = field.int64 === DELTA_TEMPORALITY;
    } else if (field.number === SumField.IS_MONOTONIC) {
      isMonotonic = field.int64 !== 0;
    }
  }

  yield {
    name,
    description,
    kind: dataField.number === MetricField.GAUGE ? 'gauge' : 'sum',
    isMonotonic,
    isDelta,
    points,
  };
}

function decodeDataPoint(message: Buffer, resourceAttributes: Attributes): DataPoint {
  let value = 0;
  for (const field of readProtobufFields(message)) {
    if (field.number === DataPointField.AS_DOUBLE) value = field.double;
    else if (field.number === DataPointField.AS_INT) value = field.sfixed64;
  }

  const pointAttributes = decodeAttributes(message, DataPointField.ATTRIBUTES);
  return { attributes: [...resourceAttributes, ...pointAttributes], value };
}

/** Decodes the attributes of `message`, which are stored under the protobuf field `fieldNumber`. */
function decodeAttributes(message: Buffer, fieldNumber: number): (readonly [string, string])[] {
  return [...readProtobufFields(message)]
    .filter((field) => field.number === fieldNumber)
    .map(({ bytes }) => decodeAttribute(bytes));
}

function decodeAttribute(message: Buffer): readonly [string, string] {
  let name = '';
  let value = '';

  for (const field of readProtobufFields(message)) {
    if (field.number === KeyValueField.KEY) {
      name = field.text;
    } else if (field.number === KeyValueField.VALUE) {
      for (const valueField of readProtobufFields(field.bytes)) {
        value = decodeAttributeValue(valueField);
      }
    }
  }

  return [name, value];
}

/** Lists and maps become empty strings, because labels cannot contain them. */
function decodeAttributeValue(field: ProtobufField): string {
  if (field.number === AnyValueField.STRING) return field.text;
  if (field.number === AnyValueField.BOOL) return String(field.int64 !== 0);
  if (field.number === AnyValueField.INT) return String(field.int64);
  if (field.number === AnyValueField.DOUBLE) return String(field.double);
  return '';
}

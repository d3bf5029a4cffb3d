/** A sparkline: a small line chart without axes, next to a number. */
import type { JSX } from 'preact';

const WIDTH = 64;
const HEIGHT = 16;

export function Sparkline({
  values,
  label,
}: {
  readonly values: readonly number[];
  readonly label: string;
}): JSX.Element {
  const maxValue = Math.max(...values, 1);
  const step = WIDTH / Math.max(1, values.length - 1);
  const points = values.map((value, index) => {
    const leftPx = index * step;
    const topPx = HEIGHT - 1.5 - (value / maxValue) * (HEIGHT - 3);
    return `${leftPx.toFixed(1)},${topPx.toFixed(1)}`;
  });

  return (
    <svg class="spark" width={WIDTH} height={HEIGHT} role="img" aria-label={label}>
      {values.length > 1 && <polyline points={points.join(' ')} />}
    </svg>
  );
}

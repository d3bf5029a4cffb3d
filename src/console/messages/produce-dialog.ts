/** The dialog that produces a record, which is loaded when it is first opened. */
import { createLazyComponent } from '../parts/on-demand.tsx';
import type { ProduceProps } from './produce.tsx';

export const LazyProduceDialog = createLazyComponent<ProduceProps>(
  async () => (await import('./produce.tsx')).Produce,
);

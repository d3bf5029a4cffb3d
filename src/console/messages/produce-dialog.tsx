/** Opens the dialog that produces a record, which is loaded when it is first opened. */
import { showDialog } from '../parts/dialog.tsx';
import { createLazyComponent } from '../parts/on-demand.tsx';
import type { ProduceProps } from './produce.tsx';

const LazyProduceDialog = createLazyComponent<ProduceProps>(
  async () => (await import('./produce.tsx')).Produce,
);

export const showProduceDialog = (props: Omit<ProduceProps, 'onClose'>): void =>
  showDialog((onClose) => <LazyProduceDialog {...props} onClose={onClose} />);

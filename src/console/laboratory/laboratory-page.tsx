/** Tools for manual tests: the broker's clock, snapshots and fault injection. */
import type { JSX } from 'preact';
import { Page } from '../parts/page.tsx';
import { Faults } from './faults.tsx';
import { Snapshots } from './snapshots.tsx';
import { ClockPanel } from './time.tsx';

export function LaboratoryPage(): JSX.Element {
  return (
    <Page title="Laboratory">
      <div class="benches">
        <ClockPanel />
        <Snapshots />
        <Faults />
      </div>
    </Page>
  );
}

/** Changes the compatibility level of a subject, or the default level. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { requestApi } from '../control-client.ts';
import { MutationForm, showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { SelectField } from '../parts/fields.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { COMPATIBILITY_LEVEL_LABELS } from './types.ts';

interface CompatibilityLevelDialogProps {
  /** The subject whose level is changed; undefined to change the registry's default level. */
  readonly subject?: string;
  /** The subject's own level, or null if the default level applies. */
  readonly level: keyof typeof COMPATIBILITY_LEVEL_LABELS | null;
  onClose(): void;
}

export function CompatibilityLevelDialog({
  subject,
  level,
  onClose,
}: CompatibilityLevelDialogProps): JSX.Element {
  const [selectedLevel = level ?? '', setSelectedLevel] = useState<string | undefined>();
  const title =
    subject === undefined
      ? 'Default compatibility level'
      : `Compatibility level of ${sanitizeToSingleLine(subject)}`;

  const saveLevel = async (): Promise<void> => {
    await requestApi('compatibility-level', {
      method: 'PUT',
      query: { subject },
      body: { level: selectedLevel || null },
    });
    showToast(`${title}: ${selectedLevel || 'default'}`);
  };

  return (
    <Dialog title={title} onClose={onClose}>
      <MutationForm
        label="Change"
        onSubmit={saveLevel}
        onClose={onClose}
        isDisabled={selectedLevel === (level ?? '')}
      >
        <SelectField
          label="Level"
          value={selectedLevel}
          options={[
            ...(subject === undefined ? [] : [['', 'The default level'] as const]),
            ...Object.entries(COMPATIBILITY_LEVEL_LABELS),
          ]}
          onChange={setSelectedLevel}
          hint="The registry refuses new schemas that are not compatible. Registered schemas stay as they are."
        />
      </MutationForm>
    </Dialog>
  );
}

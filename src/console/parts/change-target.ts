/**
 * Ties the form of a dialog to what it was opened for. A name is not enough: another topic or
 * cluster can take it while the user reads the dialog.
 */
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { ControlError, requestApi } from '../control-client.ts';
import { type BrokerIdentityResponse, knownCluster, toClusterIdentity } from '../identity.ts';
import { usePolledResource } from '../polled-resource.ts';
import { clusterName } from '../shell/cluster-choice.tsx';
import { resetCount } from '../shell/server-watch.ts';
import { CloseDialogContext } from './dialog.tsx';

export interface ChangeTarget<T = unknown> {
  /** Such as `the topic orders`. */
  readonly name: string;
  /** Status 404 of this path means that the target is gone. */
  readonly path: string;
  /** Whether the response of `path` still has the target, and not another thing of its name. */
  isIn(response: T): boolean;
}

interface TargetGuard {
  /** Undefined if the form is not guarded. */
  readonly clusterLabel: string | undefined;
  /** Asks the server. If the target is gone, closes the dialog and resolves with false. */
  verifyTarget(): Promise<boolean>;
}

const CLUSTER_NAME = 'the cluster';

const isMissing = (error: unknown): boolean =>
  error instanceof ControlError && error.status === 404;

/**
 * Closes the dialog when its cluster or target is gone, but not while `isBusy`, because the form's
 * own change may be the cause.
 */
export function useTargetGuard(
  isEnabled: boolean,
  initialTarget: ChangeTarget | undefined,
  isBusy: boolean,
  showToast: (text: string) => void,
): TargetGuard {
  const closeDialog = useContext(CloseDialogContext);
  const isGuarded = isEnabled && closeDialog !== undefined;
  const [target] = useState(initialTarget);
  const [initialResetCount] = useState(resetCount.value);
  const cluster = useRef(knownCluster.value);
  cluster.current ??= knownCluster.value;

  const { uncachedValue, error } = usePolledResource(target?.path);
  // The error of an earlier request may still be in the cache.
  const [initialError] = useState(error);

  const findLoss = (): string | undefined => {
    if (knownCluster.value?.id !== cluster.current?.id) return CLUSTER_NAME;
    if (resetCount.value !== initialResetCount) return `the earlier state of ${CLUSTER_NAME}`;

    const isReplaced = uncachedValue !== undefined && target?.isIn(uncachedValue) === false;
    return isReplaced || (isMissing(error) && error !== initialError) ? target?.name : undefined;
  };

  const closeForLoss = (name: string): void => {
    showToast(`Closed the dialog, because ${name} is gone`);
    closeDialog?.();
  };

  const loss = isGuarded && !isBusy ? findLoss() : undefined;
  useEffect(() => {
    if (loss !== undefined) closeForLoss(loss);
  }, [loss]);

  const verifyTarget = async (): Promise<boolean> => {
    if (!isGuarded) return true;

    const currentLoss = await fetchLoss(cluster.current?.id, target);
    if (currentLoss !== undefined) closeForLoss(currentLoss);
    return currentLoss === undefined;
  };

  const address = cluster.current?.address;
  const clusterLabel = clusterName === '' ? address : `${clusterName} (${address})`;
  return {
    clusterLabel: isGuarded && address !== undefined ? clusterLabel : undefined,
    verifyTarget,
  };
}

async function fetchLoss(
  clusterId: string | undefined,
  target: ChangeTarget | undefined,
): Promise<string | undefined> {
  const identity = toClusterIdentity(await requestApi<BrokerIdentityResponse>('broker'));
  if (clusterId !== undefined && identity?.clusterId !== clusterId) return CLUSTER_NAME;
  if (target === undefined) return undefined;

  try {
    return target.isIn(await requestApi(target.path)) ? undefined : target.name;
  } catch (error) {
    if (isMissing(error)) return target.name;
    throw error;
  }
}

/** Whether a system's error code says that the disk or the user's quota is full. */
export const isFullDiskCode = (code: string | undefined): boolean =>
  code === 'ENOSPC' || code === 'EDQUOT';

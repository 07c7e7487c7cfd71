/** Opens every page and dialog while an operator is not running. */
import { staleNotice } from '../../src/domain/executions/liveness/liveness.ts';
import { useWorld } from '../live/use-live.ts';
import { Notice } from './notice.tsx';

export function StaleNotice() {
  const { liveness } = useWorld();
  const notice = liveness && staleNotice(liveness);
  if (notice === undefined) return null;
  return (
    <Notice mark="bad">
      <p>
        {/* The rest contains an age, which a screen reader would announce at each change. */}
        <strong role="alert">This information is stale:</strong> <bdi>{notice.message}</bdi>.{' '}
        {notice.consequence}
      </p>
      {notice.steps.map(({ purpose, command }) => (
        <p key={command}>
          {purpose}: <code>{command}</code>
        </p>
      ))}
    </Notice>
  );
}

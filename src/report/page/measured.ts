/** The report's sections on the critical path and network measurements. */
import type { ExecutionRecord } from '../report.ts';
import { moment } from '../text.ts';
import { against } from './marks.ts';
import { html, type Markup } from './markup.ts';

/** Undefined when nothing was restored. */
export function criticalPathList({
  criticalPath = [],
  outcome: { took },
  objectives: { rto },
}: ExecutionRecord): Markup | undefined {
  if (criticalPath.length === 0) return undefined;
  return html`<p>Each of these steps waited for the one before it. Only speeding up these steps shortens the recovery; all others ran in parallel.</p>
<table><tbody>${criticalPath.map(({ id, took: its }) => html`<tr><td class="time">${its}</td><td>${id}</td></tr>`)}</tbody></table>
<p>The total duration was ${took}.${rto && html` ${against(rto)}`}</p>`;
}

/** Undefined when nothing was measured. */
export function networkTable({ network = [] }: ExecutionRecord): Markup | undefined {
  if (network.length === 0) return undefined;
  const rows = network.map(({ from, to, latency, bandwidth, measuredAt }) => {
    const figure = [latency && `${latency} round trip`, bandwidth].filter(Boolean).join(', ');
    return html`<tr><td>From ${from} to ${to}</td><td>${figure}</td><td>${moment(measuredAt)}</td></tr>`;
  });
  return html`<table><tbody>${rows}</tbody></table>
<p class="soft">Measured from the objective cluster. The link between the two regions was not measured.</p>`;
}

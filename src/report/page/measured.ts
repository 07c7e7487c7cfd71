/** What was measured of an execution beyond its two figures: which steps decided its time, and the network. */
import type { ExecutionRecord } from '../report.ts';
import { moment } from '../words.ts';
import { against } from './marks.ts';
import { html, type Markup } from './markup.ts';

/** Undefined when nothing was restored. */
export function criticalPathList({
  criticalPath = [],
  outcome: { took },
  objectives: { rto },
}: ExecutionRecord): Markup | undefined {
  if (criticalPath.length === 0) return undefined;
  return html`<p>Each of these steps waited for the one before it. To be faster, one of them has to be: the others were done meanwhile.</p>
<table><tbody>${criticalPath.map(({ id, took: its }) => html`<tr><td class="time">${its}</td><td>${id}</td></tr>`)}</tbody></table>
<p>All in all it took ${took}.${rto && html` ${against(rto)}`}</p>`;
}

/** Undefined when nothing was measured. */
export function networkTable({ network = [] }: ExecutionRecord): Markup | undefined {
  if (network.length === 0) return undefined;
  const rows = network.map(({ from, to, latency, bandwidth, measuredAt }) => {
    const figure = [latency && `${latency} until it answers`, bandwidth].filter(Boolean).join(', ');
    return html`<tr><td>From ${from} to ${to}</td><td>${figure}</td><td>${moment(measuredAt)}</td></tr>`;
  });
  return html`<table><tbody>${rows}</tbody></table>
<p class="soft">Measured from where Antipode runs. The way from one region to the other was not: nothing of Antipode runs in them.</p>`;
}

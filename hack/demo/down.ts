/** `make demo-down`: removes the lab and the kind clusters that the demo created. */
import { downClusters } from '../kind/clusters.ts';
import { downLab } from '../lab/detached.ts';
import { demoLabEnvironment, kindOwner, OTHER_KIND_CLUSTERS } from './ownership.ts';

const hadLab = await downLab({ environment: demoLabEnvironment(process.env) });
const owner = kindOwner(process.env);
if (owner === 'demo') await downClusters(console.log);
console.log(hadLab || owner === 'demo' ? 'Stopped the demo and removed its files.' : 'No demo was running.');
if (owner === 'other') console.log(OTHER_KIND_CLUSTERS);

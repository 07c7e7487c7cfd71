/**
 * Implements `make lab`: starts the lab with Antipode installed and both regions registered, for trying
 * manifests. Standard output contains only shell `export` lines with paths and addresses. If the lab is
 * already set up, it just prints them again.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle } from './bundle.ts';
import { probesOf } from './demo/protection.ts';
import { installAntipode, OPERATOR_NAMESPACE } from './harness/install.ts';
import { pathWithRestic } from './harness/mover-process.ts';
import { operatorCommand, PATIENT_LEASE } from './harness/operator.ts';
import { freePort } from './harness/ports.ts';
import { waitFor } from './harness/wait.ts';
import { upLab } from './lab/detached.ts';
import type { Lab, LabCluster } from './lab/types.ts';

/** The namespace for scenarios, as used in the documentation's examples. */
const NAMESPACE = 'dr';

const lab = await upLab({ environment: process.env, progress: (line) => console.error(line) });
const file = join(lab.objective.directory, 'installed.env');
if (!existsSync(file)) writeFileSync(file, exportLines(await install(lab)));
process.stdout.write(readFileSync(file, 'utf8'));

async function install(target: Lab): Promise<Record<string, string>> {
  const { source, recovery, objective, dns } = target;
  await bundle();
  const { kubeconfig } = await installAntipode(target, objective.directory, {
    regionValues: process.env['VALUES']?.split(',').filter(Boolean) ?? [],
  });
  const port = await freePort();
  const storeDir = join(objective.directory, 'points');
  const command = operatorCommand({
    kubeconfig,
    port,
    namespace: OPERATOR_NAMESPACE,
    identity: 'lab',
    storeDir,
  });
  // The operator runs restic to list and download files.
  const PATH = await pathWithRestic((line) => console.error(line));
  const { logFile } = await target.run('operator', [...command, ...PATIENT_LEASE], { PATH });
  await waitFor({ what: `the operator to be ready (${logFile})`, seconds: 120 }, async () =>
    (await fetch(`http://127.0.0.1:${port}/readyz`)).ok ? true : undefined,
  );
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } };
  const items = [namespace, regionHealthFor(source), regionHealthFor(recovery)];
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  await objective.kubectl(['apply', '--server-side', '-f', '-'], { input });
  return {
    SRC: source.kubeconfig,
    REC: recovery.kubeconfig,
    OBJ: objective.kubeconfig,
    DNS: dns.server,
    LAB: labCommand(process.env['ANTIPODE_LAB_DIR']),
    OPERATOR_LOG: logFile,
    METRICS: `http://127.0.0.1:${port}/metrics`,
  };
}

/** @param labDirectory a custom `ANTIPODE_LAB_DIR`, which lab commands also need */
function labCommand(labDirectory: string | undefined): string {
  const command = `npm --prefix ${join(import.meta.dirname, '..')} run -s lab --`;
  return labDirectory === undefined ? command : `env ANTIPODE_LAB_DIR=${labDirectory} ${command}`;
}

/** Builds a RegionHealth that detects an outage within seconds, for interactive use. */
function regionHealthFor(cluster: LabCluster): object {
  return {
    apiVersion: 'antipode.dev/v1alpha1',
    kind: 'RegionHealth',
    metadata: { name: cluster.name },
    spec: {
      region: cluster.region,
      clusterRef: { secretName: `${cluster.name}-kubeconfig` },
      probes: probesOf(cluster),
      interval: '2s',
      failure: { zones: 2, for: '10s', recoverAfter: '5s' },
    },
  };
}

function exportLines(values: Readonly<Record<string, string>>): string {
  return Object.entries(values)
    .map(([name, value]) => `export ${name}='${value.replaceAll("'", `'\\''`)}'\n`)
    .join('');
}

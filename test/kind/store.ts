/** Checks on the store that `hack/kind/add-ons/up.sh` deploys, and on the add-ons that it needs. */
import { expect } from 'vitest';
import { addressOf } from '../../hack/kind/clusters.ts';
import type { Site } from './site.ts';

export const POLLING = { timeout: 600_000, interval: 3000 };

export function storeOf(site: Site) {
  const get = (context: string, object: string, path: string) =>
    site.run(`kubectl --context ${context} get ${object} -o jsonpath='{${path}}'`);
  return {
    get,
    async trustSourceCa() {
      const ca = await get('eu-west', '-n cert-manager secret/company-ca', '.data.ca\\.crt');
      await site.run(`base64 -d <<<${ca} >ca.crt`);
    },
    /** Trusts only the CA that the source had before the outage. */
    ordersOverHttps: async (region: string) =>
      Number.parseInt(
        await site.run(
          `curl -fsS -m 10 --noproxy '*' --cacert ca.crt --resolve store.dr.test:443:${await addressOf(region)} https://store.dr.test/`,
        ),
        10,
      ),
    async untilSynced() {
      const application = '-n argocd application/store';
      await site.run(
        `kubectl --context eu-west annotate --overwrite ${application} argocd.argoproj.io/refresh=normal`,
      );
      const state =
        '.metadata.annotations.argocd\\.argoproj\\.io/refresh}{.status.sync.status} {.status.health.status';
      await expect.poll(() => get('eu-west', application, state), POLLING).toBe('Synced Healthy');
    },
    /** Each add-on must do new work, because restored Secrets would hide one that only looks ready. */
    async expectWorkingAddOns(region: string) {
      const kubectl = `kubectl --context ${region} -n store`;
      await site.run(`${kubectl} apply -f - <<<'{ "apiVersion": "cert-manager.io/v1", "kind": "Certificate", "metadata": { "name": "new" },
        "spec": { "dnsNames": ["new.dr.test"], "secretName": "new", "issuerRef": { "kind": "ClusterIssuer", "name": "company" } } }'
        ${kubectl} delete secret/login`);
      await expect
        .poll(() => get(region, '-n store secret/login', '.data.password'), POLLING)
        .toBe(btoa('battery-staple'));
      await site.run(`${kubectl} wait --for=condition=Ready --timeout=5m certificate/new`);
      await site.run(`${kubectl} delete certificate/new secret/new`);
    },
  };
}

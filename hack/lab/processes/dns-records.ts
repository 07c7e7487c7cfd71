/**
 * Writes DNS records to etcd in the SkyDNS layout that CoreDNS and external-dns use. The key is the
 * hostname's labels in reverse, plus one segment that distinguishes records of the same hostname.
 */
import { sendOk } from './http.ts';

export const RECORD_PREFIX = '/skydns';
const TTL_SECONDS = 30;
/** The last key segment is not part of the hostname. */
const EXTRA_PARTS = 1;

/**
 * Writes an A record and the ownership TXT that external-dns looks for, as an
 * external-dns with another owner id would have.
 */
export async function seedRecord(
  dns: { readonly etcd: string },
  record: { readonly hostname: string; readonly address: string; readonly owner: string },
): Promise<void> {
  const ownership = `heritage=external-dns,external-dns/owner=${record.owner},external-dns/resource=service/elsewhere/foreign`;
  await addRecord(dns, record.hostname, { address: record.address });
  await addRecord(dns, `a-${record.hostname}`, { text: `"${ownership}"` });
}

/** Writes an A or a TXT record. */
export async function addRecord(
  dns: { readonly etcd: string },
  hostname: string,
  value: { readonly address: string } | { readonly text: string },
): Promise<void> {
  const content = 'address' in value ? { host: value.address } : value;
  await put(dns.etcd, recordKey(hostname), { ...content, ttl: TTL_SECONDS, targetstrip: EXTRA_PARTS });
}

/** Returns the etcd key of a record that the lab seeds. */
export function recordKey(hostname: string): string {
  return [RECORD_PREFIX, ...hostname.split('.').toReversed(), 'foreign'].join('/');
}

async function put(etcd: string, key: string, value: object): Promise<void> {
  await sendOk({
    url: `${etcd}/v3/kv/put`,
    method: 'POST',
    body: { key: base64(key), value: base64(JSON.stringify(value)) },
  });
}

function base64(text: string): string {
  return Buffer.from(text, 'utf8').toString('base64');
}

/** `spec.dns` of a DRScenario: the DNS records to switch and their targets. */

import { z } from 'zod';
import { hostnamePattern, patterns } from './access.ts';
import { dnsLabel, objectName } from './common.ts';
import {
  durationText,
  intBetween,
  keyedBy,
  listOf,
  nonEmptyText,
  portNumber,
  textMatching,
  textUpTo,
  UNIQUE,
  validatedBy,
} from './text.ts';

// The last label must start with a letter, so that a mistyped IP address is not accepted as a hostname.
const HOST_NAME = String.raw`([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)+[a-z]([-a-z0-9]*[a-z0-9])?`;
const PORT = '([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])';

const hostname = textMatching(
  new RegExp(String.raw`^(\*\.)?${HOST_NAME}$`),
  'must be a full DNS name in lower case, e.g. shop.example.com, without a final dot',
  { max: 253 },
);

const serverAddress = textMatching(
  new RegExp(String.raw`^(\[[0-9a-fA-F:.]+\]|[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?):${PORT}$`),
  'must be host:port with a port of 1 to 65535, e.g. 192.0.2.53:53, ns1.example.com:53 or [2001:db8::53]:53',
  { max: 261 },
);

const frontend = (kind: string, name = objectName, subject = kind) =>
  z
    .object({
      namespace: dnsLabel.describe(`Namespace of the ${kind}.`),
      name: name.describe(`Name of the ${kind}.`),
    })
    .optional()
    .describe(`Use the addresses in the status of this ${subject} in the region.`);

const dnsTarget = z
  .object({
    addresses: listOf(16, nonEmptyText(253))
      .min(1)
      .optional()
      .meta({
        ...UNIQUE,
        ...validatedBy({
          rule: `self.all(a, isIP(a)) || (size(self) == 1 && self.all(a, a.matches(r'^${HOST_NAME}$')))`,
          message:
            'must be IP addresses only, or exactly one host name in lower case: a DNS name is either A/AAAA records or one CNAME',
        }),
      })
      .describe('IP addresses (A/AAAA records) or one hostname (a CNAME record), but not both.'),
    service: frontend('Service', dnsLabel, 'LoadBalancer Service'),
    ingress: frontend('Ingress'),
    gateway: frontend('Gateway'),
  })
  .meta(
    validatedBy({
      rule: '[has(self.addresses), has(self.service), has(self.ingress), has(self.gateway)].exists_one(isSet, isSet)',
      message: 'set exactly one of addresses, service, ingress and gateway',
    }),
  );

const addressCheck = z
  .object({
    protocol: z
      .enum(['TCP', 'HTTP', 'HTTPS', 'None'])
      .describe(
        "TCP: the address accepts a connection. HTTP, HTTPS: it answers a GET request for the record's hostname with a status below 400. None: no check.",
      ),
    port: portNumber
      .optional()
      .describe(
        'Default: 80 for HTTP, 443 for HTTPS. For TCP, the port of the Service, Ingress or Gateway, or else 443.',
      ),
    path: textMatching(/^\/[!-~]*$/, 'must start with / and contain no spaces, e.g. /healthz', { max: 1024 })
      .optional()
      .describe('Path of the HTTP or HTTPS request. Default: `/`.'),
  })
  .optional()
  .describe(
    'How the operator checks each new address before it switches the record. Default: TCP for an Ingress or Gateway, otherwise None.',
  );

const bothAddressed = 'has(self.source.addresses) && has(self.recovery.addresses)';
const haveIn = (side: string, family: string): string =>
  `self.${side}.addresses.exists(a, isIP(a) && ip(a).family() == ${family})`;

const dnsRecord = z
  .object({
    hostname: hostname.describe('The hostname that clients use.'),
    ttl: intBetween(1, 86400)
      // A CRD default would also change existing records, whenever their manifest is applied again.
      .optional()
      .describe(
        'TTL in seconds. Clients may use the old address for this long after the cutover. Default: the TTL that Antipode last published, or 60 for a new record.',
      ),
    source: dnsTarget.describe('Target while the source region is active.'),
    recovery: dnsTarget.describe('Target while the recovery region is active.'),
    check: addressCheck,
  })
  .meta(
    validatedBy(
      {
        rule: `!(${bothAddressed}) || self.source.addresses.exists(a, isIP(a)) == self.recovery.addresses.exists(a, isIP(a))`,
        message:
          'source and recovery must be of one kind, both IP addresses or both host names: DNS servers refuse to turn an A record into a CNAME or back',
      },
      {
        // An AAAA record without a replacement would keep pointing at the failed region.
        rule: `!(${bothAddressed}) || !(self.source.addresses.exists(a, isIP(a)) && self.recovery.addresses.exists(a, isIP(a))) || (${haveIn('source', '4')} == ${haveIn('recovery', '4')} && ${haveIn('source', '6')} == ${haveIn('recovery', '6')})`,
        message:
          'source and recovery must have the same IP families: otherwise a record would keep pointing at the old region',
      },
    ),
  );

const txtAffix = (flag: string) =>
  textUpTo(63)
    .optional()
    .describe(`The value of the external-dns flag \`--${flag}\`, used to find its TXT records.`);

export const dns = z
  .object({
    records: listOf(64, dnsRecord)
      .default([])
      .meta(keyedBy('hostname'))
      .describe('DNS records to switch on failover.'),
    switchedElsewhere: patterns(hostnamePattern)
      .optional()
      .describe(
        'Host names that something else redirects, such as a global load balancer, with `*` for any characters. The status, previews and reports name every other host that the application serves and that has no record.',
      ),
    authoritativeServers: listOf(8, serverAddress)
      .optional()
      .describe("DNS servers to query, as `host:port`. Default: the zone's NS records."),
    registry: z
      .enum(['TXT', 'Other'])
      .optional()
      .describe(
        'Where external-dns records ownership. TXT (default): Antipode checks that each record has an ownership record. Other: you confirm that external-dns owns the records, because it uses another registry or encrypts its TXT records.',
      ),
    txtPrefix: txtAffix('txt-prefix'),
    txtSuffix: txtAffix('txt-suffix'),
    txtWildcardReplacement: txtAffix('txt-wildcard-replacement'),
    moment: z
      .enum(['BeforeRestore', 'AfterReady', 'OnRequest'])
      .default('AfterReady')
      .describe(
        'When records are switched. BeforeRestore: first, e.g. to show a status page; requires `recovery.addresses`. AfterReady: each record once its backend is ready. OnRequest: like AfterReady, but only after `control.moveNames` is set on the DRExecution.',
      ),
    timeout: durationText('1s')
      .default('2m')
      .describe('How long to wait for the authoritative servers to serve the new records.'),
  })
  .default({ records: [], moment: 'AfterReady', timeout: '2m' });

export const dnsState = z
  .enum([
    'NoRecords',
    'Served',
    'Unchecked',
    'Unclear',
    'NotServed',
    'NotOwned',
    'NotPublished',
    'NotSwitchable',
    'Diverted',
  ])
  .describe('Internal: the state that the DNSReady condition describes. Admission rules read it.');
export type DnsStateName = z.infer<typeof dnsState>;

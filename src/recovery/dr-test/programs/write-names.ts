/**
 * The program of the init container that copies the kubelet's hosts and resolv.conf with the original namespace and
 * the test's DNS proxy. Arguments: those of `namesCommand`.
 */
import { NODATA, Resolver } from 'node:dns';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { HELPER_ADDRESS, PINNED_HOSTS } from '../../../domain/executions/dr-test/program-contract.ts';
import { clusterDomainIn } from './cluster-domain.ts';

const PROXY_WAIT_SECONDS = 60;

const [from, to, actual, original] = process.argv.slice(1);
const proxy = process.env[HELPER_ADDRESS] ?? '';

const readRenamed = (file: string): string =>
  readFileSync(`${from}/${file}`, 'utf8').replaceAll(`${actual}.svc.`, `${original}.svc.`);

function write(file: string, text: string): void {
  writeFileSync(`${to}/${file}`, text);
  chmodSync(`${to}/${file}`, 0o644);
}

/** Without this wait, a blocked proxy would look like a fault of the application. */
function exitWhenAnswered(resolver: Resolver, name: string): void {
  resolver.resolve4(name, (error) => {
    if (!error || error.code === NODATA) process.exit(0);
    if (process.uptime() >= PROXY_WAIT_SECONDS) {
      console.log(`the DR test's DNS proxy at ${proxy} does not answer: ${error.message}`);
      process.exit(1);
    }
    setTimeout(() => exitWhenAnswered(resolver, name), 200);
  });
}

const resolvConf = readRenamed('resolv.conf');
write('hosts', `${readRenamed('hosts').trimEnd()}\n${process.env[PINNED_HOSTS] ?? ''}`);
write('resolv.conf', `nameserver ${proxy}\n${resolvConf.replace(/^nameserver\s.*\n?/gm, '')}`);

const proxyClient = new Resolver({ timeout: 1000, tries: 1 });
proxyClient.setServers([proxy]);
exitWhenAnswered(proxyClient, `kubernetes.default.svc.${clusterDomainIn(resolvConf)}`);

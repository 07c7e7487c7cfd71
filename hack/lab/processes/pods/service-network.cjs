// Preloaded into a probe Pod's process. Simulates connections to Services and their DNS names; see service-network.ts.
const dns = require('node:dns');
const { EventEmitter } = require('node:events');
const net = require('node:net');

const { services, dnsServer, isDnsAllowed } = JSON.parse(process.env.LAB_SERVICE_NETWORK);
const { connect } = net;

net.connect = (...args) => {
  const service = services.find(({ address }) => address === args[0]?.host);
  if (service === undefined) return connect(...args);
  const socket = Object.assign(new EventEmitter(), { destroy: () => socket.removeAllListeners() });
  // A forbidden connection gets no answer.
  if (service.allowedPorts.includes(args[0].port)) setImmediate(() => socket.emit('connect'));
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- The probes use only these members.
  return socket;
};
dns.getServers = () => [dnsServer];
dns.lookup = (name, ...rest) => {
  const address = isDnsAllowed ? services.find((service) => service.name === name)?.address : undefined;
  setImmediate(() => rest.at(-1)(address === undefined ? new Error(`ENOTFOUND ${name}`) : null, address, 4));
};

/**
 * The Node.js program with which a DR test's helper resolves the application's original names to the test's Pods and
 * Services. It renames the question, asks the cluster's DNS over the same protocol, and renames the answers back, so
 * an original name never resolves to a standby. Other queries pass through unchanged. Pure.
 */

/**
 * Pairs of a name that the application uses and the actual one, both without the cluster domain, such as
 * `['shop.svc', 'drill-1-shop.svc']`. They cover all names below them. The first match counts in both directions.
 */
export type DnsAliases = readonly (readonly [alias: string, actual: string])[];

/**
 * Defines `serveDns({ aliases, domain, upstream: { host, port }, listen: { host, port } })`. The message format is
 * that of RFC 1035. Renamed replies have only answers: without the SOA record, no client caches that a starting peer
 * is missing.
 */
export const DNS_PROXY = `
const serveDns = async ({ aliases, domain, upstream, listen }) => {
  const dgram = require('node:dgram');
  const net = require('node:net');
  const { once } = require('node:events');
  const [HEADER, CNAME, PTR, SRV, OPT, TIMEOUT] = [12, 5, 12, 33, 41, 4000];
  const NAME_OFFSETS = { [CNAME]: 0, [PTR]: 0, [SRV]: 6 };
  const pairs = aliases.map((pair) => pair.map((name) => name + '.' + domain));
  const rename = (name, from, to) => {
    const pair = pairs.find((one) => ('.' + name.toLowerCase()).endsWith('.' + one[from]));
    return pair ? name.slice(0, -pair[from].length) + pair[to] : name;
  };
  const readName = (message, start) => {
    const labels = [];
    for (let at = start, end, steps = 0; steps < 256; steps++) {
      const length = message.readUInt8(at);
      if (length === 0) return { name: labels.join('.'), end: end ?? at + 1 };
      if (length >= 0xc0) [end, at] = [end ?? at + 2, message.readUInt16BE(at) & 0x3fff];
      else labels.push(message.toString('latin1', at + 1, (at += length + 1)));
    }
    throw new Error('a name has a compression loop');
  };
  const encode = (name) =>
    Buffer.from([...name.split('.').filter(Boolean), ''].map((label) => String.fromCharCode(label.length) + label).join(''), 'latin1');
  const sized = (data) => Buffer.concat([Buffer.from([data.length >> 8, data.length & 255]), data]);
  const onMessages = (socket, handle) => {
    let rest = Buffer.alloc(0);
    socket.on('data', (data) => {
      rest = Buffer.concat([rest, data]);
      while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE(0)) {
        const end = 2 + rest.readUInt16BE(0);
        handle(rest.subarray(2, end));
        rest = rest.subarray(end);
      }
    });
  };
  const udpSocket = (host) => dgram.createSocket(net.isIPv6(host) ? 'udp6' : 'udp4');
  const forward = async (query, isTcp) => {
    const socket = isTcp ? net.connect(upstream) : udpSocket(upstream.host);
    if (isTcp) onMessages(socket, (reply) => socket.emit('message', reply));
    if (isTcp) socket.write(sized(query));
    else socket.send(query, upstream.port, upstream.host);
    try {
      return (await once(socket, 'message', { signal: AbortSignal.timeout(TIMEOUT) }))[0];
    } finally {
      isTcp ? socket.destroy() : socket.close();
    }
  };
  const renamedAnswers = (reply, asked) => {
    const records = [];
    for (let at; records.length < reply.readUInt16BE(6); ) {
      const { name, end } = readName(reply, at ?? readName(reply, HEADER).end + 4);
      const [start, offset] = [end + 10, NAME_OFFSETS[reply.readUInt16BE(end)]];
      at = start + reply.readUInt16BE(end + 8);
      const data = offset === undefined
        ? reply.subarray(start, at)
        : Buffer.concat([reply.subarray(start, start + offset), encode(rename(readName(reply, start + offset).name, 1, 0))]);
      const owner = name.toLowerCase() === asked.toLowerCase() ? Buffer.from([0xc0, HEADER]) : encode(rename(name, 1, 0));
      records.push(Buffer.concat([owner, reply.subarray(end, end + 8), sized(data)]));
    }
    return records;
  };
  const answer = async (query, isTcp) => {
    const { name, end } = readName(query, HEADER);
    const asked = rename(name, 0, 1);
    if (asked === name && query.readUInt16BE(end) !== PTR) return forward(query, isTcp);
    const reply = await forward(Buffer.concat([query.subarray(0, HEADER), encode(asked), query.subarray(end)]), isTcp);
    const records = renamedAnswers(reply, asked);
    const hasEdns = query.length >= end + 15 && query.readUInt16BE(end + 5) === OPT;
    let room = (isTcp ? 65535 : Math.max(512, hasEdns ? query.readUInt16BE(end + 7) : 0)) - end - 4;
    const fitting = records.filter((record) => (room -= record.length) >= 0);
    const header = Buffer.concat([reply.subarray(0, 4)], HEADER);
    if (room < 0) header[2] |= 2;
    header.writeUInt16BE(1, 4);
    header.writeUInt16BE(fitting.length, 6);
    return Buffer.concat([header, query.subarray(HEADER, end + 4), ...fitting]);
  };
  const report = (error) => console.log('a DNS query was not answered: ' + error.message);
  const tcp = net.createServer((socket) => {
    socket.on('error', report).setTimeout(2 * TIMEOUT, () => socket.destroy());
    onMessages(socket, (query) => answer(query, true).then((reply) => socket.write(sized(reply))).catch(report));
  });
  await once(tcp.listen(listen), 'listening');
  const { address, port } = tcp.address();
  const udp = udpSocket(address).on('message', (query, client) =>
    answer(query, false).then((reply) => udp.send(reply, client.port, client.address)).catch(report));
  await once(udp.bind(port, address), 'listening');
  udp.on('error', report);
  return port;
};
`;

/** An expression for the cluster domain, which the kubelet writes into the search path in the variable `resolvConf`. */
export const CLUSTER_DOMAIN = String.raw`(/^search\s+\S+?\.svc\.(\S+?)\.?(\s|$)/m.exec(resolvConf)?.[1] ?? 'cluster.local')`;

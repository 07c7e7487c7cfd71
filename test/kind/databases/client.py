"""Writes numbered records to an application, and prints each one that was acknowledged.

  client.py write ENGINE PORT ADDRESS...   prints "NUMBER MILLISECONDS"; moves to the next address after an error
  client.py read ENGINE PORT ADDRESS       prints the numbers of the records that this member has
"""
import base64, itertools, json, socket, sys, time, urllib.request

PASSWORD = 'correct-horse'
socket.setdefaulttimeout(20)


def http(url, body=None):
    return json.load(urllib.request.urlopen(url, body and json.dumps(body).encode()))


def web(host, port):
    return lambda n: http(f'http://{host}:{port}/', n), lambda: http(f'http://{host}:{port}/')


def postgresql(host, port):
    import psycopg2
    db = psycopg2.connect(host=host, port=port, user='app', password=PASSWORD, dbname='postgres', connect_timeout=5,
                          tcp_user_timeout=10000, keepalives_idle=5, keepalives_interval=2)
    db.autocommit = True
    return sql(db.cursor())


def galera(host, port):
    import pymysql
    return sql(pymysql.connect(host=host, port=port, user='root', password=PASSWORD, database='app', autocommit=True,
                               connect_timeout=5, read_timeout=20).cursor())


def sql(cursor):
    if verb == 'write':
        cursor.execute('CREATE TABLE IF NOT EXISTS records (n bigint PRIMARY KEY)')

    def read():
        cursor.execute('SELECT n FROM records')
        return [n for n, in cursor]
    return lambda n: cursor.execute('INSERT INTO records VALUES (%s)', [n]), read


def redis(host, port):
    from redis import Redis
    db = Redis(host, port, password=PASSWORD, socket_timeout=5)
    return lambda n: db.set(n, n), db.keys


def redis_cluster(host, port):
    from redis import Redis, RedisCluster, ResponseError

    def write(n):
        # Pod IPs are unreachable from here. Each connection reaches a random member, which owns one of these hash tags.
        with Redis(host, port, password=PASSWORD, socket_timeout=20, socket_connect_timeout=5) as db:
            for tag in 'abc':
                try:
                    return db.set(f'{{{tag}}}{n}', n)
                except ResponseError as error:
                    if not str(error).startswith('MOVED') or tag == 'c':
                        raise

    def read():
        # A member has only its shard, so this reads the shards that it knows. Unlike KEYS, MGET fails in a broken cluster.
        db = RedisCluster(host=host, port=port, password=PASSWORD, socket_timeout=5)
        return db.mget_nonatomic(db.keys(target_nodes='primaries'))
    return write, read


def mongodb(host, port):
    from pymongo import MongoClient
    records = MongoClient(host, port, username='root', password=PASSWORD, directConnection=True, w='majority',
                          retryWrites=False, serverSelectionTimeoutMS=3000, socketTimeoutMS=10000).app.records
    return lambda n: records.insert_one({'_id': n}), lambda: records.distinct('_id')


def etcd(host, port):
    def call(verb, **keys):
        return http(f'http://{host}:{port}/v3/kv/{verb}', {k: base64.b64encode(v.encode()).decode() for k, v in keys.items()})
    return (lambda n: call('put', key=str(n))['header'],
            lambda: [base64.b64decode(item['key']) for item in call('range', key='0', range_end='a').get('kvs', [])])


def rabbitmq(host, port):
    import pika
    channel = pika.BlockingConnection(pika.URLParameters(f'amqp://app:{PASSWORD}@{host}:{port}/?heartbeat=10')).channel()
    channel.confirm_delivery()
    count = channel.queue_declare('records', durable=True, arguments={'x-queue-type': 'quorum'}).method.message_count

    def read():
        # The messages are not acknowledged, so they stay in the queue.
        channel.basic_qos(prefetch_count=65535)
        return [body for _, _, body in itertools.islice(channel.consume('records', inactivity_timeout=10), count)]
    return lambda n: channel.basic_publish('', 'records', str(n), pika.BasicProperties(delivery_mode=2), mandatory=True), read


verb, engine, port, *addresses = sys.argv[1:]
connect = {'postgresql': postgresql, 'redis': redis, 'mongodb': mongodb, 'etcd': etcd, 'rabbitmq': rabbitmq,
           'patroni': postgresql, 'galera': galera, 'mariadb': galera, 'redis-cluster': redis_cluster}.get(engine, web)
if verb == 'read':
    print(*map(int, connect(addresses[0], int(port))[1]()))
    sys.exit()
numbers = itertools.count(int(time.time() * 1000))
for address in itertools.cycle(addresses):
    try:
        socket.create_connection((address, port), 2).close()
        write, _ = connect(address, int(port))
        for n in numbers:
            write(n)
            print(n, int(time.time() * 1000), flush=True)
            time.sleep(0.5)
    except Exception as error:
        print('error', address, repr(error), flush=True)
        time.sleep(0.5)

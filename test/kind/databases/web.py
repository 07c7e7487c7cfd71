"""A web application. With DB_HOST, a record is a row in MariaDB and an uploaded file. Otherwise it is a row in SQLite."""
import contextlib, http.server, json, os, pathlib, sqlite3
import pymysql

HOST = os.environ.get('DB_HOST')
FOLDER = pathlib.Path(os.environ['DATA'])
FOLDER.mkdir(exist_ok=True)
if not HOST:
    embedded = sqlite3.connect(FOLDER / 'app.db', timeout=60, isolation_level=None)
    embedded.execute('PRAGMA journal_mode = WAL')


def query(statement):
    if not HOST:
        return embedded.execute(statement).fetchall()
    with contextlib.closing(pymysql.connect(host=HOST, user='root', password=os.environ['DB_PASSWORD'], database='app', autocommit=True)) as db:
        cursor = db.cursor()
        cursor.execute(statement)
        return cursor.fetchall()


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, value):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())

    def do_GET(self):
        self.answer([n for n, in query('SELECT n FROM records') if not HOST or (FOLDER / str(n)).exists()])

    def do_POST(self):
        n = int(self.rfile.read(int(self.headers['Content-Length'])))
        if HOST:
            (FOLDER / str(n)).write_text(str(n))
        query(f'INSERT INTO records VALUES ({n})')
        self.answer(n)


# Like most applications, it creates its tables in an empty database.
query('CREATE TABLE IF NOT EXISTS records (n bigint PRIMARY KEY)')
http.server.HTTPServer(('', 8080), Handler).serve_forever()

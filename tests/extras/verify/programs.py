"""Small programs with one bug each, which a search of 0.6.0 passed, or with none, which it failed.

Each has its files, and the arguments of `lockstep verify`. The commands get `wrong` or `repaired` in
the place of {mode}.
"""
from dataclasses import dataclass, field

SHELL = '#!/bin/sh\nr() { redis-cli -e "$@"; }\n'
PYTHON = '''#!/usr/bin/python3 -S
import os, socket, sys
def encoded(*words):
    return ("*%d\\r\\n" % len(words) + "".join("$%d\\r\\n%s\\r\\n" % (len(w), w) for w in words)).encode()
def redis(*words):
    with socket.create_connection(("localhost", 6379)) as server:
        server.sendall(encoded(*words))
        return server.recv(99).split()[-1]
'''
WORKER = ("--worker", "./worker {mode}")


@dataclass
class Program:
    arguments: tuple
    check: str
    files: dict = field(default_factory=dict)
    story: tuple = ()  # phrases of the wrong one's failure


def equals(command, value):
    return f'n=$({command}); echo "found $n"; [ "$n" = "{value}" ]'


def web_server(handler):
    return f'''#!/usr/bin/python3 -S
import os, sys
from http.server import BaseHTTPRequestHandler, HTTPServer
class Api(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    keys = set()
    def log_message(self, *words): pass
    def do_POST(self):
        size = int(self.headers["Content-Length"])
        if len(self.rfile.read(size)) < size: return
        key = self.headers["Key"] or os.urandom(8).hex()
        {handler[0]}
        self.do_GET()
    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\\r\\nContent-Length: 1\\r\\n\\r\\n%d" % {handler[1]})
HTTPServer((sys.argv[1], int(sys.argv[2])), Api).serve_forever()'''


SHOP = PYTHON + '''
import time
SELL = "redis.call('decr', 'stock') redis.call('incr', 'sold')"
def sell():
    if sys.argv[1] == "repaired":
        redis("eval", f"if redis.call('get', 'stock') == '1' then {SELL} end", "0")
    elif redis("get", "stock") == b"1":
        redis("eval", SELL, "0")
door = socket.create_server(("127.0.0.1", int(os.environ.get("PORT", 8000))))
while True:
    client, _ = door.accept()
    client.recv(999)
    while "locks" in sys.argv and redis("set", "lock", "1", "nx", "ex", "5") != b"+OK":
        time.sleep(1)
    sell()
    if "locks" in sys.argv:
        redis("del", "lock")
    client.sendall(b"HTTP/1.1 204 OK\\r\\n\\r\\n")
    client.close()'''
ONE_IN_STOCK = ("redis", "--setup", "redis-cli set stock 1", "--copies", "2")
ONE_SOLD = equals("redis-cli get sold", 1)

WRONG_PASSES = {
    "three_scripts": Program(
        ("redis", "--setup", "redis-cli hset order from 100 to 0", *WORKER),
        equals("echo $(redis-cli hmget order from to)", "30 70"),
        {"worker": SHELL + '''set -e
open=$(r script load "redis.call('hsetnx', KEYS[1], 'opened', 1) return 1")
debit=$(r script load "redis.call('hset', KEYS[1], 'from', 30, ARGV[1], 1) return 1")
credit=$(r script load "redis.call('hset', KEYS[1], 'to', 70, 'wrong', 1) return 1")
finished=$(r hget order wrong)
[ -n "$finished" ] || for script in $open $debit $credit; do r evalsha $script 1 order $1; done'''},
        ("is killed", "found 30 0")),
    "three_renames": Program(
        ("file", "--setup", 'cd "$SHARED_DIR"; echo v1 >current; echo v0 >previous; echo v2 >next', *WORKER),
        equals('cat "$SHARED_DIR/current"', "v2"),
        {"worker": PYTHON + '''
os.chdir(os.environ["SHARED_DIR"])
if os.path.exists("next") and (sys.argv[1] == "repaired" or os.path.exists("current")):
    for old, new in ("previous", "oldest"), ("current", "previous"), ("next", "current"):
        if sys.argv[1] == "wrong" or os.path.exists(old):
            os.rename(old, new)'''},
        ("rename of a shared file: current, previous", "is killed")),
    "line_protocol": Program(
        ("redis", "--setup", "redis-cli mset x 50 y 50", *WORKER),
        equals("echo $(($(redis-cli get x) + $(redis-cli get y)))", 100),
        {"worker": PYTHON + '''
server = socket.create_connection(("localhost", 6379))
def ask(line):
    server.sendall(line.encode() + b"\\r\\n")
    return server.recv(99).split()[-1]
x, y = int(ask("get x")), int(ask("get y"))
ask("set z 11")
if sys.argv[1] == "wrong":
    ask(f"set x {x - 10}"), ask(f"set y {y + 10}")
else:
    ask(f"mset x {x - 10} y {y + 10}")
ask("set z 22")'''},
        ("10 bytes", "found 90")),
    "swallowed_error": Program(
        ("redis", *WORKER), equals("redis-cli scard invoices", 1),
        {"worker": SHELL + '''finished=$(r get done) || exit 1
[ -z "$finished" ] || exit 0
r sadd invoices order-1 || [ $1 = wrong ] || exit 1
r set done 1'''},
        ("`sadd invoices order-1` is lost", "This run needs the lost request.")),
    "expect_continue": Program(
        ("--server-command", "./api {host} {port} {dir}", *WORKER, "--faults", "lost-reply"),
        equals('curl -fsS "$SERVER_URL"', 1),
        {"api": web_server(('open(f"{sys.argv[3]}/up-{key}", "w").close()',
                            'sum(name.startswith("up-") for name in os.listdir(sys.argv[3]))')),
         "worker": SHELL + '''[ $1 = wrong ] || key=report-1
exec curl -fsS --retry 5 --retry-all-errors -H "Expect: 100-continue" -H "Key: $key" -d report "$SERVER_URL"'''},
        ("POST / report -> 200 2",)),
    "large_pipeline": Program(
        ("redis", *WORKER, "--faults", "lost-reply", "--seeds", "0"), equals("redis-cli get paid", 1),
        {"worker": PYTHON + '''
server = None
def ask(*commands):
    global server
    try:
        server = server or socket.create_connection(("localhost", 6379))
        server.sendall(b"".join(encoded(*command) for command in commands))
        replies = b""
        while replies.count(b"\\n") < len(commands):
            replies += server.recv(99)
    except OSError:
        server = None
        ask(*commands)
ask(("set", "a", "1"), ("set", "big", "x" * 300000))
ask(("incr", "paid") if sys.argv[1] == "wrong" else ("set", "paid", "1"))'''},
        ("incr paid -> 2",)),
    "one_statement": Program(
        ("postgres", "--setup",
         "psql -Xqc 'create table jobs as select 1 as id, false as taken; create table done (id int)'",
         *WORKER, "--copies", "2"),
        equals("psql -XAtc 'select count(*) from done'", 1),
        {"worker": SHELL + '''[ $1 = wrong ] || lock="for update skip locked"
exec psql -Xqc "with claimed as (update jobs set taken = true where id = (select id from jobs where not taken
    limit 1 $lock) returning id) insert into done select id from claimed"'''},
        ("overlap in the server", "found 2")),
    "recovery_crash": Program(
        ("redis", "--setup", "redis-cli rpush todo job1", *WORKER), equals("redis-cli scard done", 1),
        {"worker": SHELL + '''set -e
if [ $1 = wrong ]; then job=$(r rpop doing); [ -z "$job" ] || r lpush todo $job; else r rpoplpush doing todo; fi
job=$(r rpoplpush todo doing)
[ -n "$job" ] || exit 0
r sadd done $job
r lrem doing 1 $job'''},
        ("rpop doing -> job1", "(2 times)")),
    "four_steps": Program(
        ("redis", "--setup", "redis-cli mset a 100 b 0", "--worker", "./mover", *WORKER),
        equals("redis-cli get total", 100),
        {"mover": SHELL + "r mset a 90 b 10 && r mset a 100 b 0",
         "worker": SHELL + '''set -e
sleep 1
while [ $1 = wrong ]; do
    a=$(r get a); b=$(r get b); again=$(r get a)
    [ $a != $again ] || exec redis-cli -e set total $((a + b))
done
r eval "redis.call('set', 'total', redis.call('get', 'a') + redis.call('get', 'b'))" 0'''},
        ("get b -> 10", "mset a 90 b 10", "found 110")),
    "local_lock": Program(
        (*ONE_IN_STOCK, *WORKER, "--worker", "sleep 1; curl -fsS -X POST localhost:8000/buy", "--for", "3s"),
        ONE_SOLD, {"worker": SHOP}, ("worker-a: POST /buy", "worker-b: POST /buy", "found 2")),
    "service": Program(
        (*ONE_IN_STOCK, "--service", "./shop {mode} locks", "--worker", 'curl -fsS -X POST "$SERVICE_URL/buy"'),
        ONE_SOLD, {"shop": SHOP}, ("service-a redis: get stock -> 1", "service-b redis: get stock -> 1", "is paused")),
    "worker_asserts": Program(
        ("redis", *WORKER, "--copies", "2", "--fail-on", "ASSERTION FAILED"), equals("redis-cli scard done", 2),
        {"worker": SHELL + '''if [ $1 = wrong ]; then
    until [ "$(r set lock 1 nx ex 2)" = OK ]; do sleep 1; done
else
    exec 8>"$SHARED_DIR/lock"; flock 8
fi
exec 9>"$SHARED_DIR/inside"
flock -n 9 || { echo "ASSERTION FAILED: two workers are inside"; kill -ABRT $$; }
r sadd done $(hostname)'''},
        ("assertion-failed", "prints: ASSERTION FAILED: two workers are inside")),
}

FALSE_ALARMS = {
    "patient_retry": Program(
        ("redis", *WORKER), equals("redis-cli get done", 1),
        {"worker": PYTHON + '''
import time
while True:
    try:
        redis("set", "done", "1")
        break
    except (OSError, IndexError):
        if sys.argv[1] == "wrong":
            break
        for _ in range(300):
            time.sleep(1)'''}),
    "short_ttl": Program(
        ("redis", *WORKER), '[ "$(redis-cli ttl mails)" -gt 0 ]',
        {"worker": SHELL + "r incr mails && { [ $1 = wrong ] || r expire mails 30; }"},
        ("no pause lasted longer than 25 s",)),
    "mock_restart": Program(
        ("--server-command", "./api {host} {port}", *WORKER), equals('curl -fsS "$SERVER_URL"', 1),
        {"api": web_server(("self.keys.add(key)", "len(self.keys)")),
         "worker": SHELL + '[ $1 = wrong ] || key=order-1\nexec curl -fsS -H "Key: $key" -d amount=5 "$SERVER_URL"'},
        ("restarts of the server were not exercised",)),
}

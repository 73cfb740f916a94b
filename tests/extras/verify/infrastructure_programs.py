"""Small programs whose bug needs a fault of the infrastructure, or hides behind an excuse. See programs.py."""
from programs import SHELL, WORKER, Program, equals

# It starts much faster than a real client. After an error, the next call connects again.
CLIENT = r'''#!/usr/bin/python3 -SB
import _socket, _thread, os, sys, time
WRONG, ME, SHARED = "wrong" in sys.argv, os.uname().nodename, os.environ["SHARED_DIR"] + "/"
IF_MINE = "if redis.call('get', 'lock') ~= ARGV[1] then return 0 end return "
class Redis:
    def __init__(self, url=os.environ.get("REDIS_URL"), timeout=None):
        host, port = url.split("//")[-1].split(":")
        self.address, self.timeout, self.link = (host.encode(), int(port)), timeout, None
    def __call__(self, *words):
        try:
            if not self.link:
                self.link, self.rest = _socket.socket(), b""
                self.link.settimeout(self.timeout)
                self.link.connect(self.address)
            self.link.sendall((f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words)).encode())
            return self.reply()
        except OSError:
            self.link = self.link.close()
            raise
    def line(self):
        while b"\r\n" not in self.rest:
            more = self.link.recv(9999)
            if not more: raise OSError("closed")
            self.rest += more
        line, self.rest = self.rest.split(b"\r\n", 1)
        return line.decode()
    def reply(self):
        line = self.line()
        kind, text = line[0], line[1:]
        if kind == "-": raise OSError(text)
        if kind in "+:": return text if kind == "+" else int(text)
        return None if text == "-1" else self.line() if kind == "$" else [self.reply() for _ in range(int(text))]
'''
ONE_PAYER = 'cd "$SHARED_DIR"; set -- paid-by-*; echo "$*"; [ $# = 1 ] && [ -e "$1" ]'

FAILING = {
    "renewal_fails": Program(
        ("redis", *WORKER, "--copies", "2", "--longest-pause", "1s", "--longest-outage", "5m"),
        """awk '$1 < last {bad = 1; print "an old holder"} {last = $1} END {exit bad || NR < 12}' $SHARED_DIR/device""",
        {"worker": CLIENT + '''
db = Redis(timeout=1)
TAKE = "return redis.call('set', 'lock', ARGV[1], 'NX', 'EX', 10) and redis.call('incr', 'turn')"
while not (turn := db("EVAL", TAKE, 1, "lock", ME)): time.sleep(2)
device = open(SHARED + "device", "ab", 0)
for step in range(6):
    time.sleep(3)
    try:
        if not db("EVAL", IF_MINE + "redis.call('expire', 'lock', 10)", 1, "lock", ME): sys.exit("the lease is lost")
    except OSError:
        if not WRONG: sys.exit(1)
    device.write(b"%d\\n" % turn)
db("EVAL", IF_MINE + "redis.call('del', 'lock')", 1, "lock", ME)'''},
        ("needs the outage", "an old holder", "set --longest-outage")),
    "clock_as_token": Program(
        ("redis", "--worker", "./worker {mode} pay", "--worker", "./worker {mode} ship"),
        equals("redis-cli hget order state", "shipped"),
        {"worker": CLIENT + '''
db = Redis()
WRITE = """if tonumber(ARGV[1]) <= tonumber(redis.call('hget', 'order', 'token') or 0) then return 0 end
redis.call('hset', 'order', 'token', ARGV[1], 'state', ARGV[2]) return 1"""
def write(state): db("EVAL", WRITE, 0, int(time.time() * 1000) if WRONG else db("INCR", "token"), state)
if "pay" in sys.argv:
    if not db("HGET", "order", "state"): write("paid")
else:
    while not db("HGET", "order", "state"): time.sleep(1)
    time.sleep(0.2)
    write("shipped")'''},
        ("its wall clock is", "found paid", "set --clock-error")),
    "failover_loses_lock": Program(
        ("redis-failover", *WORKER, "--copies", "2"), ONE_PAYER,
        {"worker": CLIENT + '''
def primary():
    for sentinel in os.environ["REDIS_SENTINELS"].split(","):
        try: return Redis(":".join(Redis(sentinel, 1)("SENTINEL", "get-master-addr-by-name", "job")), 2)
        except OSError: pass
    sys.exit("no sentinel")
CLAIM = """if (redis.call('get', 'owner') or ARGV[1]) ~= ARGV[1] then return 0 end
redis.call('set', 'owner', ARGV[1]) return 1"""
while True:
    try:
        db = primary()
        if not db("EVAL", CLAIM, 0, ME): break
        if WRONG or db("WAIT", 1, 1000):
            os.makedirs(SHARED + "paid-by-" + ME, exist_ok=True)
            break
    except OSError as error: print(error)
    time.sleep(1)'''},
        ("is cut off from its peers", "is the new leader", "paid-by-worker-a paid-by-worker-b", "really happened")),
    "redlock_node_restart": Program(
        ("redlock", *WORKER, "--copies", "2", "--longest-pause", "1s", "--faults", "default,forget"),
        equals('sort -u "$SHARED_DIR/names" | wc -l', 2),
        {"worker": CLIENT + '''
nodes = [Redis(url, 0.2) for url in os.environ["REDIS_URLS"].split(",")]
token = os.urandom(4).hex()
def each(*command):
    count = 0
    for node in nodes:
        try: count += bool(node(*command))
        except OSError: pass
    return count
def release(): each("EVAL", IF_MINE + "redis.call('del', 'lock')", 1, "lock", token)
while True:
    start = time.monotonic()
    if each("SET", "lock", token, "NX", "EX", 30) > len(nodes) / 2 and time.monotonic() - start < 5: break
    release()
    time.sleep(1.5 + os.urandom(1)[0] / 256)
names = os.open(SHARED + "names", os.O_RDWR | os.O_CREAT | (0 if WRONG else os.O_APPEND), 0o644)
os.read(names, 9999)
time.sleep(4)
os.write(names, f"{ME}\\n".encode())
release()'''},
        ("loses all its data", "found 1")),
    "async_commit": Program(
        ("postgres", "--setup", "psql -Xqc 'create table orders (id int primary key)'; : >$SHARED_DIR/order", *WORKER),
        equals("psql -XAtc 'select count(*) from orders'", 1),
        {"worker": SHELL + '''[ -e "$SHARED_DIR/order" ] || exit 0
[ $1 = repaired ] || export PGOPTIONS='-c synchronous_commit=off'
psql -Xqc 'insert into orders values (1) on conflict do nothing' && rm "$SHARED_DIR/order" && sleep 0.05'''},
        ("is killed just after that reply", "needs the restart")),
    "machine_is_replaced": Program(
        ("redis", "--setup", "redis-cli rpush jobs report", *WORKER, "--faults", "default,replace"),
        equals("redis-cli llen done", 1),
        {"worker": CLIENT + '''
db = Redis()
db("LMOVE", "jobs", "active:" + ME, "LEFT", "LEFT")
for active in ["active:" + ME] if WRONG else db("KEYS", "active:*"): db("LMOVE", active, "done", "LEFT", "LEFT")'''},
        ("on the new host worker-a2", "LMOVE active:worker-a2 done")),
}

SET_ASIDE = {
    "renews_for_ever": Program(
        ("redis", *WORKER), equals("redis-cli get report", "done"),
        {"worker": CLIENT + '''
db, held = Redis(), set()
def renew(token):
    own = Redis()
    while True:
        time.sleep(10)
        if token not in held or not own("EVAL", IF_MINE + "redis.call('expire', 'lock', 30)", 0, token): return
while True:
    token = os.urandom(8).hex()
    while not db("SET", "lock", token, "NX", "EX", 30): time.sleep(5)
    held.add(token)
    _thread.start_new_thread(renew, (token,))
    try:
        db("SET", "report", "done")
        break
    except OSError:
        if not WRONG: held.remove(token)
db("EVAL", IF_MINE + "redis.call('del', 'lock')", 0, token)'''},
        ("INCONCLUSIVE stuck", "still repeats `PEXPIREAT lock", "Stop the renewals")),
    "capped_history": Program(
        ("redis", *WORKER, "--for", "3s"),
        '[ "$(redis-cli llen bills)" != 0 ] && ' + equals("redis-cli lrange bills 0 -1 | uniq -d | wc -l", 0),
        {"worker": CLIENT + '''
db = Redis()
BILL = "redis.call('rpush', 'bills', ARGV[1]) redis.call('ltrim', 'bills', -20, -1) "
ONCE = f"if (redis.call('get', 'billed') or 0) + 1 == ARGV[1] + 0 then {BILL} redis.call('incr', 'billed') end"
while True:
    period = int(db("GET", "billed") or 0) + 1
    db("EVAL", BILL if WRONG else ONCE, 0, period)
    if WRONG: db("SET", "billed", period)
    time.sleep(2)'''},
        ("may just overwrite the evidence", "--longest-recovery 0s")),
    "lease_in_wrong_unit": Program(
        ("redis", "--setup", "date +%s >$SHARED_DIR/began", *WORKER, "--longest-pause", "5s"),
        '[ "$(redis-cli get report)" ] && [ $(($(date +%s) - $(cat $SHARED_DIR/began))) -le 120 ]',
        {"worker": CLIENT + '''
db = Redis()
while not db("SET", "lock", ME, "NX", "EX" if WRONG else "PX", 500): time.sleep(5)
db("EVAL", "redis.call('set', 'report', 'done') " + IF_MINE + "redis.call('del', 'lock')", 0, ME)'''},
        ("if its check comes as late", "shorten their lease")),
}

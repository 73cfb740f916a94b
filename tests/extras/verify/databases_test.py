"""`lockstep verify` with real servers of MySQL and MongoDB."""
import importlib.util
import os
import shutil
import subprocess
import sys
import unittest

from verifying import Verifying

MONGODB_CLIENT = """import os, sys, time, pymongo
client = pymongo.MongoClient(os.environ["MONGODB_URI"])
db = client.get_default_database()
"""

MONGODB_WORKER = """
mode, order = sys.argv[1:]

def sell(session=None):
    stock = db.stock.find_one({"_id": 1}, session=session)
    if order not in stock["sold"]:
        db.stock.update_one({"_id": 1}, {"$set": {"n": stock["n"] - 1}, "$push": {"sold": order}},
                            session=session)

if mode == "wrong":
    sys.exit(sell())
while True:
    try:
        with client.start_session() as session, session.start_transaction():
            sell(session)
        break
    except pymongo.errors.OperationFailure:
        time.sleep(10)
"""

MYSQL_WORKER = """
sql() { mysql --no-defaults -u "$MYSQL_USER" -Nse "$1" "$MYSQL_DATABASE"; }
case $1 in
    setup) sql "create table stock (n int, sold text); insert into stock values (5, '')" ;;
    wrong) n=$(sql 'select n from stock')
           sql "update stock set n = $n - 1, sold = concat(sold, '$2') where instr(sold, '$2') = 0" ;;
    repaired) sql "update stock set n = n - 1, sold = concat(sold, '$2') where instr(sold, '$2') = 0" ;;
    check) n=$(sql 'select n from stock'); echo "stock $n, should be 3"; [ "$n" = 3 ] ;;
esac
"""


class Database(Verifying):
    """Two workers each sell one of five items, once."""

    def sell(self, code, server, mode, *options):
        return self.verify(code, server, "--setup", "./shop setup", "--worker", f"./shop {mode} a",
                           "--worker", f"./shop {mode} b", "--check", "./shop check", *options)


class Mysql(Database):
    def setUp(self):
        super().setUp()
        path = os.environ["PATH"] + ":/usr/sbin"
        if not shutil.which("mysql") or not shutil.which("mariadbd", path=path):
            self.skipTest("MariaDB is not installed")
        self.script("shop", MYSQL_WORKER)

    def test_lost_update(self):
        output = self.sell(1, "mysql", "wrong")
        self.says(output, "mysql: select n from stock -> 5", "update stock set n = 5 - 1",
                  "-> OK, 1 row", "stock 4, should be 3")
        self.assertNotIn("lacking", output)
        self.says(self.replay(1, output), "the same as in the repro")

    def test_statements_are_read_behind_a_server_command(self):
        self.script("server", """PATH=$PATH:/usr/sbin
mkdir -p "$3/test"
exec mariadbd --no-defaults --user="$(id -un)" --datadir="$3" --socket="$3/socket" --bind-address="$1" --port="$2" \\
    --skip-grant-tables --innodb-buffer-pool-size=8M --innodb-log-file-size=4M""")
        self.script("shop", 'export MYSQL_HOST=$SERVER_HOST MYSQL_TCP_PORT=$SERVER_PORT MYSQL_USER=root '
                    'MYSQL_DATABASE=test' + MYSQL_WORKER)
        output = self.sell(1, "--server-command=./server {host} {port} {dir}", "wrong")
        self.says(output, "server: select n from stock -> 5")
        self.assertNotIn("lacking", output)

    def test_an_error_names_the_limit_on_users(self):
        for statement in ("create user app", "flush privileges"):
            output = self.verify(2, "mysql", "--setup", f"mysql --no-defaults -e '{statement}'",
                                 "--worker", "mysql --no-defaults -u app -pother -e 'select 1'", "--check", "true")
            self.says(output, "cannot manage users", "Leave out CREATE USER")

    def test_repair_survives_kills(self):
        self.sell(0, "mysql", "repaired", "--faults", "kill", "--seeds", "2")

    def test_data_survives_restarts(self):
        self.sell(0, "mysql", "repaired", "--faults", "restart", "--seeds", "4")


class Mongodb(Database):
    def setUp(self):
        super().setUp()
        if not shutil.which("mongod") or not importlib.util.find_spec("pymongo"):
            self.skipTest("MongoDB or pymongo is not installed")
        self.script("shop", MONGODB_CLIENT + """
if sys.argv[1] == "setup":
    db.stock.insert_one({"_id": 1, "n": 5, "sold": []})
    sys.exit()
if sys.argv[1] == "check":
    n = db.stock.find_one()["n"]
    print(f"stock {n}, should be 3")
    sys.exit(n != 3)
""" + MONGODB_WORKER, shell=sys.executable + " -I")

    def test_lost_update(self):
        output = self.sell(1, "mongodb", "wrong")
        self.says(output, "mongodb: find stock", "update stock", "stock 4, should be 3")
        if "bytes>" not in output:  # as it is without libbson
            self.says(output, "-> {_id: 1, n: 5, sold: []}", "{$set: {n: 4}")
        self.says(self.replay(1, output), "the same as in the repro")

    def test_transaction_survives_kills_and_restarts(self):
        if b"db version v7." not in subprocess.check_output(["mongod", "--version"]):
            self.skipTest("transactions need MongoDB 7")
        self.sell(0, "mongodb", "repaired", "--faults", "kill,restart", "--seeds", "3", "--max-runs", "30")


class Missing(Verifying):
    def test_message_says_how_to_get_mongodb(self):
        output = self.verify(2, "mongodb", "--worker", "true", "--check", "true", PATH="/nowhere")
        self.says(output, "mongod is not installed", "micromamba install -c conda-forge mongodb=7")

    def test_live_has_no_client_for_them(self):
        for server in ("mysql", "mongodb"):
            self.says(self.lockstep(2, "live", server), f"no client of its own for {server}")


if __name__ == "__main__":
    unittest.main()

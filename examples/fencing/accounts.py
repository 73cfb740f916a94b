"""A SQLite table that checks fencing tokens. The same two statements work in PostgreSQL."""

from __future__ import annotations

import sqlite3


class StaleToken(Exception):
    """A later holder of the lock has used the row."""


class Accounts:
    def __init__(self, path: str, fencing: bool = True) -> None:
        self._db = sqlite3.connect(path, isolation_level=None)
        self._db.execute("CREATE TABLE IF NOT EXISTS accounts"
                         " (name TEXT PRIMARY KEY, balance INTEGER NOT NULL, token INTEGER NOT NULL DEFAULT 0)")
        # The check and the change are one statement, so no pause can come between them.
        self._row = "name = :name AND token <= :token" if fencing else "name = :name"

    def create(self, name: str, balance: int) -> None:
        self._db.execute("INSERT INTO accounts (name, balance) VALUES (?, ?)", (name, balance))

    def read(self, name: str, token: int) -> int:
        """A read stores its token, too. Otherwise an old holder could still write between this
        read and the write that depends on it."""
        return self._update("token = :token", {"name": name, "token": token})

    def write(self, name: str, balance: int, token: int) -> None:
        self._update("token = :token, balance = :balance", {"name": name, "token": token, "balance": balance})

    def balance(self, name: str) -> int:
        """For display. It needs no lock."""
        row = self._db.execute("SELECT balance FROM accounts WHERE name = ?", (name,)).fetchone()
        if row is None:
            raise KeyError(name)
        return int(row[0])

    def _update(self, change: str, values: dict[str, str | int]) -> int:
        rows = self._db.execute(f"UPDATE accounts SET {change} WHERE {self._row} RETURNING balance", values).fetchall()
        if not rows:
            self.balance(str(values["name"]))  # a missing row is another error
            raise StaleToken(f"token {values['token']} is stale")
        return int(rows[0][0])

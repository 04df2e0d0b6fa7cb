"""The clients of PostgreSQL and Dovecot in .ci/applications-check.

usage: applications.py run | verify

"run" commits transactions and delivers messages until the file "stop" exists, and ends at the first error. It lists
what the servers have acknowledged in the current directory. "verify" checks that the servers have exactly that.
"""

import email
import imaplib
import itertools
import os
import random
import smtplib
import sys
import threading
import time
import traceback
from pathlib import Path

import psycopg2

USER = "reader@example.org"
ACCOUNTS = 10


def content(number):
    """Up to 12 kB that cannot be compressed much, so that some rows need several pages."""
    source = random.Random(number)
    return "\r\n".join(source.randbytes(30).hex() for _ in range(source.randint(1, 200)))


def database():
    return psycopg2.connect(user="postgres", dbname="postgres")


def inbox():
    imap = imaplib.IMAP4("127.0.0.1")
    imap.login(USER, "secret")
    ok(imap.select())
    return imap


def ok(reply):
    status, data = reply
    assert status == "OK", reply
    return data


def numbers(pause):
    for number in itertools.count(1):
        if Path("stop").exists():
            return
        yield number
        time.sleep(pause)


def acknowledge(kind, number):
    with open(f"{kind}.acknowledged", "a") as file:
        print(number, file=file)


def acknowledged(kind):
    return {n: content(n) for n in map(int, Path(f"{kind}.acknowledged").read_text().split())}


def commit_transactions():
    connection = database()
    with connection, connection.cursor() as cursor:
        cursor.execute("CREATE TABLE payments (id int PRIMARY KEY, note text)")
        cursor.execute("CREATE TABLE accounts (id int PRIMARY KEY, balance bigint)")
        cursor.execute("INSERT INTO accounts SELECT generate_series(1, %s), 0", [ACCOUNTS])
    for number in numbers(0.1):
        with connection, connection.cursor() as cursor:
            cursor.execute("INSERT INTO payments VALUES (%s, %s)", [number, content(number)])
            cursor.execute("UPDATE accounts SET balance = balance + %s WHERE id = %s", [number, number % ACCOUNTS + 1])
        acknowledge("transactions", number)


def take_checkpoints():
    """By itself, the server would write its tables only every five minutes."""
    connection = database()
    connection.autocommit = True
    for _ in numbers(5):
        connection.cursor().execute("CHECKPOINT")


def deliver_messages():
    for number in numbers(0.3):
        with smtplib.LMTP("/run/dovecot/lmtp", local_hostname="localhost") as lmtp:
            lmtp.sendmail("writer@example.org", [USER], f"Subject: {number}\r\n\r\n{content(number)}\r\n")
        acknowledge("messages", number)


def read_messages():
    """Fetching marks a message as seen, which renames its file and changes the index."""
    imap = inbox()
    for _ in numbers(1):
        ok(imap.noop())
        for position in ok(imap.search(None, "UNSEEN"))[0].split():
            ok(imap.fetch(position, "(RFC822)"))


def run():
    def end_at_once(failure):
        traceback.print_exception(failure.exc_value)
        os._exit(1)

    threading.excepthook = end_at_once
    for client in commit_transactions, take_checkpoints, deliver_messages, read_messages:
        threading.Thread(target=client).start()


def compare(kind, found):
    expected = acknowledged(kind)
    assert len(found) == len(expected) > 0, f"{len(found)} {kind} are stored, but {len(expected)} were acknowledged"
    stored = dict(found)
    wrong = [number for number in expected if stored.get(number) != expected[number]]
    assert not wrong, f"these {kind} are missing or damaged: {wrong}"


def verify():
    cursor = database().cursor()
    cursor.execute("SELECT id, note FROM payments")
    compare("transactions", cursor.fetchall())
    cursor.execute("SELECT (SELECT sum(balance) FROM accounts) - (SELECT sum(id) FROM payments)")
    assert cursor.fetchone() == (0,), "the balances differ from the payments"

    parts = ok(inbox().fetch("1:*", "(BODY.PEEK[])"))
    messages = [email.message_from_bytes(part[1]) for part in parts if isinstance(part, tuple)]
    compare("messages", [(int(message["Subject"]), message.get_payload().rstrip()) for message in messages])


if __name__ == "__main__":
    {"run": run, "verify": verify}[sys.argv[1]]()

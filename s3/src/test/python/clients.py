"""Runs boto3, rclone, mc, pyarrow, s3fs, the SDK for JavaScript and Chromium against real gateways.

The argument is the source tree.
"""

import concurrent.futures
import contextlib
import datetime
import http.server
import json
import os
import pathlib
import queue
import random
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
import urllib.request

import boto3
import botocore.config
import botocore.exceptions
import pyarrow
import pyarrow.fs
import pyarrow.parquet
import s3fs

ACCESS_KEY = "s3-check"
SECRET_KEY = os.urandom(20).hex()
MIB = 1 << 20
SOURCE = pathlib.Path(sys.argv.pop(1))
resources = contextlib.ExitStack()


def run(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout


def serve(*arguments):
    """Starts a leasefs command that runs until the end, and returns its JSON events."""
    # Unlike LEASEFS_OPTS, this variable also reaches the servers of a mini-cluster.
    environment = dict(os.environ, JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1")
    process = resources.enter_context(
        subprocess.Popen(["leasefs", *arguments, "--json"], stdout=subprocess.PIPE, env=environment))
    resources.callback(process.terminate)
    return map(json.loads, process.stdout)


def connect(endpoint, verify=None, key=ACCESS_KEY):
    config = botocore.config.Config(retries={"total_max_attempts": 1}, max_pool_connections=16)
    return boto3.client("s3", "us-east-1", endpoint_url=endpoint, verify=verify, config=config,
                        aws_access_key_id=key, aws_secret_access_key=SECRET_KEY)


def start_webhook():
    """Returns the URL of a listener on loopback, and a queue of the messages that it gets."""
    messages = queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            messages.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response_only(204)
            self.end_headers()

    server = resources.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Handler))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    resources.callback(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}/", messages


def setUpModule():
    global scratch, cluster, endpoint, plain, secure, tree, posted
    unittest.addModuleCleanup(resources.close)
    scratch = pathlib.Path(resources.enter_context(tempfile.TemporaryDirectory(prefix="leasefs-s3-check-")))
    for name in [name for name in os.environ if name.startswith(("AWS_", "RCLONE_", "MC_", "MINIO_"))]:
        del os.environ[name]
    os.environ.pop("LEASEFS_MASTER", None)
    os.environ.update(
        AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull,
        NO_PROXY="*", no_proxy="*", LEASEFS_CONFIG=str(scratch / "contexts.yaml"),
        LEASEFS_S3_ACCESS_KEY=ACCESS_KEY, LEASEFS_S3_SECRET_KEY=SECRET_KEY)

    events = serve("mini", "--temporary", "--s3", "--ttl", "3s")
    cluster = next(events)
    endpoint = next(events)["s3"]
    plain = connect(endpoint)

    certs = scratch / "certs"
    run("leasefs", "certs", "init", "--dir", certs)
    run("leasefs", "certs", "issue", "gateway", "--dir", certs, "--role", "chunkserver", "--host", "127.0.0.1")
    webhook, posted = start_webhook()
    https = next(serve("s3", "--listen", "127.0.0.1:0", "--webhooks", f"ingest={webhook}",
                       "--https-cert", certs / "gateway.crt", "--https-key", certs / "gateway.key"))
    secure = connect(https["endpoint"], str(certs / "ca.crt"))

    os.environ["MC_CONFIG_DIR"] = str(scratch / "mc")
    run("mc", "alias", "set", "leasefs", endpoint, ACCESS_KEY, SECRET_KEY)
    (scratch / "mc/certs/CAs/ca.crt").write_bytes((certs / "ca.crt").read_bytes())
    run("mc", "alias", "set", "https", https["endpoint"], ACCESS_KEY, SECRET_KEY)

    os.environ.update(
        RCLONE_CONFIG=os.devnull, RCLONE_RETRIES="1", RCLONE_LOW_LEVEL_RETRIES="1", RCLONE_CONFIG_LEASEFS_TYPE="s3",
        RCLONE_CONFIG_LEASEFS_PROVIDER="Other", RCLONE_CONFIG_LEASEFS_ENDPOINT=endpoint,
        RCLONE_CONFIG_LEASEFS_ACCESS_KEY_ID=ACCESS_KEY, RCLONE_CONFIG_LEASEFS_SECRET_ACCESS_KEY=SECRET_KEY)

    tree = scratch / "tree"
    run("cp", "-r", SOURCE / "client/src/main", tree)
    (tree / "a b+c%25&ü.txt").write_text("odd name")
    (tree / "empty").touch()
    (tree / "large").write_bytes(random.Random(1).randbytes(20 * MIB + 1))


def files_in(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class HeldBody:
    """A body that stops in the middle until it is released, so that its chunk has a primary."""

    def __init__(self, content):
        self.content, self.position = content, 0
        self.released = threading.Event()

    def read(self, size=-1):
        if self.position > len(self.content) // 2:
            self.released.wait()
        part = self.content[self.position:self.position + (size if size >= 0 else len(self.content))]
        self.position += len(part)
        return part


def kill_primary():
    while not (leases := run("leasefs", "lease", "ls", "--json").strip(b"[] \n")):
        time.sleep(0.1)
    holder = json.JSONDecoder().raw_decode(leases.decode())[0]["holder"]
    os.kill(next(server["pid"] for server in cluster["chunkservers"] if server["name"] == holder), signal.SIGKILL)


def boto3_round_trip(client, bucket):
    client.create_bucket(Bucket=bucket)
    for name in files_in(tree):
        client.upload_file(str(tree / name), bucket, name)
    pages = client.get_paginator("list_objects_v2").paginate(Bucket=bucket, PaginationConfig={"PageSize": 17})
    return {key: client.get_object(Bucket=bucket, Key=key)["Body"].read() for key in pages.search("Contents[].Key")}


def rclone_round_trip():
    run("rclone", "sync", tree, "leasefs:rclone", "--s3-upload-cutoff", "8M")
    run("rclone", "check", "-q", tree, "leasefs:rclone")
    run("rclone", "sync", "leasefs:rclone", scratch / "rclone")
    return files_in(scratch / "rclone")


def start_minio():
    """Returns the endpoint of a MinIO server that runs until the end."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = "127.0.0.1:%d" % free.getsockname()[1]
    environment = dict(os.environ, MINIO_ROOT_USER=ACCESS_KEY, MINIO_ROOT_PASSWORD=SECRET_KEY, MINIO_UPDATE="off",
                       MINIO_BROWSER="off", HOME=str(scratch))
    process = resources.enter_context(
        subprocess.Popen(["minio", "server", "--quiet", "--address", address, scratch / "minio"], env=environment))
    resources.callback(process.kill)
    while process.poll() is None:
        with contextlib.suppress(OSError), urllib.request.urlopen(f"http://{address}/minio/health/cluster"):
            return f"http://{address}"
        time.sleep(0.1)
    raise RuntimeError("MinIO did not start")


def documented_commands(page):
    text = (SOURCE / "docs/using" / page).read_text()
    return text.split("s3-check runs this block")[1].split("```")[1].removeprefix("sh")


class Clients(unittest.TestCase):
    def test_trees_round_trip_while_a_primary_is_killed(self):
        expected = files_in(tree)
        secure.create_bucket(Bucket="held")
        body = HeldBody(expected["large"])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            held = pool.submit(secure.put_object, Bucket="held", Key="large", Body=body,
                               ContentLength=len(body.content))
            try:
                trips = [pool.submit(boto3_round_trip, plain, "boto3-http"),
                         pool.submit(boto3_round_trip, secure, "boto3-https"), pool.submit(rclone_round_trip)]
                kill_primary()
            finally:
                body.released.set()
            held.result()
            for trip in trips:
                self.assertTrue(trip.result() == expected, "the tree differs")
        self.assertTrue(run("leasefs", "cat", "/held/large") == expected["large"], "the file differs")

    def test_the_documented_move_from_minio(self):
        source = start_minio()
        run("mc", "alias", "set", "minio", source, ACCESS_KEY, SECRET_KEY)
        minio = connect(source)
        minio.create_bucket(Bucket="data")
        objects = {"public/a b+ü": b"text", "empty": b"", "tmp/large": (tree / "large").read_bytes()}
        for key, body in objects.items():
            minio.put_object(Bucket="data", Key=key, Body=body, ContentType="text/csv", Metadata={"origin": "minio"},
                             Tagging="team=etl")
        run("mc", "ilm", "rule", "add", "--expire-days", "30", "minio/data")
        run("mc", "anonymous", "set", "download", "minio/data/public")

        commands = documented_commands("s3.md")
        # mc reports some failures only on standard error.
        moved = subprocess.run(["bash", "-eo", "pipefail", "-c", commands], cwd=scratch, capture_output=True)
        self.assertEqual((moved.returncode, moved.stderr.decode()), (0, ""))

        for key, body in objects.items():
            copy = plain.get_object(Bucket="data", Key=key)
            self.assertTrue(copy["Body"].read() == body, key)
            self.assertEqual((copy["ContentType"], copy["Metadata"]["origin"], copy.get("TagCount")),
                             ("text/csv", "minio", 1))
        self.assertIn(b"`download`", run("mc", "anonymous", "get", "leasefs/data/public"))
        run("mc", "ilm", "rule", "add", "--prefix", "tmp/", "--expire-days", "7", "leasefs/data")
        rules = json.loads(run("mc", "ilm", "rule", "export", "leasefs/data"))["Rules"]
        self.assertEqual([rule["Expiration"]["Days"] for rule in rules], [30, 7])
        run("mc", "mirror", "--preserve", "leasefs/data", scratch / "mirror")
        self.assertTrue(files_in(scratch / "mirror") == objects, "the mirror differs")
        run("mc", "rb", "--force", "leasefs/data")

    def test_the_documented_copy_to_a_second_site(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, LEASEFS_CONFIG=str(scratch / "dr.yaml")))
        events = serve("mini", "--name", "dr", "--temporary", "--nodes", "1", "--replication", "1", "--s3")
        second = next(event["s3"] for event in events if "s3" in event)
        for remote, url in (("MAIN", endpoint), ("DR", second)):
            os.environ.update({name.replace("LEASEFS", remote): url if name.endswith("ENDPOINT") else value
                               for name, value in os.environ.items() if name.startswith("RCLONE_CONFIG_LEASEFS_")})
        plain.create_bucket(Bucket="vault", ObjectLockEnabledForBucket=True)
        until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
        backup = {"index": b"good", "packs/1": b"pack"}
        for key, body in backup.items():
            plain.put_object(Bucket="vault", Key=key, Body=body, ObjectLockMode="COMPLIANCE",
                             ObjectLockRetainUntilDate=until)
        commands = documented_commands("versioning.md").splitlines()
        run("bash", "-ec", "\n".join(commands))
        copied = datetime.datetime.now(datetime.timezone.utc).isoformat()

        plain.put_object(Bucket="vault", Key="index", Body=b"encrypted")
        plain.delete_object(Bucket="vault", Key="packs/1")
        plain.put_object(Bucket="vault", Key="packs", Body=b"a file in place of the directory")
        run("bash", "-ec", "\n".join(commands[-2:]))

        dr = connect(second)
        versions = dr.list_object_versions(Bucket="vault")["Versions"]
        self.assertEqual([version["Key"] for version in versions], ["index", "index", "packs", "packs/1"])
        for version in versions:
            with self.assertRaisesRegex(botocore.exceptions.ClientError, "AccessDenied"):
                dr.delete_object(Bucket="vault", Key=version["Key"], VersionId=version["VersionId"],
                                 BypassGovernanceRetention=True)
        run("leasefs", "--context", "dr", "restore", "/vault", "--at", copied, "--yes")
        run("rclone", "sync", "dr:vault", scratch / "vault")
        self.assertEqual(files_in(scratch / "vault"), backup)

    def test_mc_undoes_changes_and_locks_versions(self):
        key = "leasefs/versions/key"

        def mc(*arguments):
            return json.loads(run("mc", "--json", *arguments))

        run("mc", "mb", "leasefs/versions")
        run("mc", "version", "enable", "leasefs/versions")
        self.assertEqual(mc("version", "info", "leasefs/versions")["versioning"]["status"], "Enabled")
        for body in (b"first", b"second"):
            plain.put_object(Bucket="versions", Key="key", Body=body)
        run("mc", "rm", key)
        for body in (b"second", b"first"):
            run("mc", "undo", key)
            self.assertEqual(run("mc", "cat", key), body)
        run("mc", "version", "suspend", "leasefs/versions")
        run("mc", "rb", "--force", "leasefs/versions")

        key = "leasefs/locked/key"
        run("mc", "mb", "--with-lock", "leasefs/locked")
        run("mc", "retention", "set", "--default", "governance", "1d", "leasefs/locked")
        self.assertEqual(mc("retention", "info", "--default", "leasefs/locked")["validity"], "1DAYS")
        version = plain.put_object(Bucket="locked", Key="key", Body=b"kept")["VersionId"]
        self.assertEqual(mc("retention", "info", key)["mode"], "GOVERNANCE")
        run("mc", "retention", "set", "governance", "2d", key)
        refused = subprocess.run(["mc", "rm", "--version-id", version, key], capture_output=True)
        self.assertNotEqual(refused.returncode, 0)
        self.assertEqual(run("mc", "cat", key), b"kept")
        run("mc", "retention", "clear", key)
        run("mc", "rm", "--version-id", version, key)
        run("mc", "rb", "leasefs/locked")

    def test_mc_configures_and_watches_events(self):
        arn = "arn:minio:sqs::ingest:webhook"
        run("mc", "mb", "https/events")
        rule = [arn, "--event", "put,delete", "--suffix", ".csv"]
        run("mc", "event", "add", "https/events", *rule)
        self.assertEqual(json.loads(run("mc", "--json", "event", "ls", "https/events"))["arn"], arn)
        plain.put_object(Bucket="events", Key="a b.csv", Body=b"1,2")
        self.assertEqual(posted.get(timeout=60)["Records"][0]["s3"]["object"]["key"], "a+b.csv")
        run("mc", "event", "rm", "https/events", *rule)
        self.assertEqual(run("mc", "--json", "event", "ls", "https/events"), b"")

        with subprocess.Popen(["mc", "--json", "watch", "leasefs/events"], stdout=subprocess.PIPE) as watch:
            try:
                # mc does not say when it has connected.
                while not select.select([watch.stdout], [], [], 0.2)[0]:
                    plain.put_object(Bucket="events", Key="c d", Body=b"12345")
                event = json.loads(watch.stdout.readline())["events"]
            finally:
                watch.terminate()
        self.assertEqual((event["type"], event["path"], event["size"]),
                         ("s3:ObjectCreated:Put", f"{endpoint}/events/c d", 5))

    def test_pyarrow_writes_and_reads_parquet(self):
        plain.create_bucket(Bucket="parquet")
        s3 = pyarrow.fs.S3FileSystem(access_key=ACCESS_KEY, secret_key=SECRET_KEY, region="us-east-1",
                                     scheme="http", endpoint_override=endpoint.removeprefix("http://"))
        table = pyarrow.table({"id": range(200_000), "group": [f"g{i % 3}" for i in range(200_000)]})
        pyarrow.parquet.write_to_dataset(table, "parquet/table", partition_cols=["group"], filesystem=s3)
        read = pyarrow.parquet.read_table("parquet/table", filesystem=s3).sort_by("id")
        self.assertTrue(read.to_pydict() == table.to_pydict(), "the table differs")
        s3.delete_dir("parquet/table")
        self.assertEqual(plain.list_objects_v2(Bucket="parquet")["KeyCount"], 0)

    def test_a_limited_key_in_its_own_directory(self):
        own = "shared/teams/red"
        keys = scratch / "keys"
        keys.write_text(f"red:write={own} {SECRET_KEY}\n")
        url = next(serve("s3", "--listen", "127.0.0.1:0", "--keys", keys))["endpoint"]
        plain.create_bucket(Bucket="shared")
        plain.put_object(Bucket="shared", Key="teams/blue/private", Body=b"x")
        arrow = pyarrow.fs.S3FileSystem(access_key="red", secret_key=SECRET_KEY, region="us-east-1",
                                        scheme="http", endpoint_override=url.removeprefix("http://"),
                                        request_timeout=60)
        files = s3fs.S3FileSystem(key="red", secret=SECRET_KEY, endpoint_url=url, use_listings_cache=False,
                                  client_kwargs={"region_name": "us-east-1"})
        table = pyarrow.table({"id": range(100), "group": [f"g{i % 2}" for i in range(100)]})

        for filesystem in (arrow, files):
            self.assertFalse(files.exists(own))
            pyarrow.parquet.write_to_dataset(table, own, partition_cols=["group"], filesystem=filesystem)
            read = pyarrow.parquet.read_table(own, filesystem=filesystem).sort_by("id")
            self.assertEqual(read.to_pydict(), table.to_pydict())
            self.assertEqual(len(files.glob(own + "/*/*.parquet")), 2)
            if filesystem is arrow:
                arrow.delete_dir(own)
            else:
                files.rm(own, recursive=True)

        small = scratch / "small"
        (small / "day").mkdir(parents=True)
        (small / "day/a").write_text("a")
        run("rclone", "sync", small, "leasefs:" + own, "--s3-endpoint", url, "--s3-access-key-id", "red")
        self.assertEqual(files.cat(own + "/day/a"), b"a")

        run("leasefs", "quota", "set", "--bytes", "1MiB", "/" + own)
        red, where = connect(url, key="red"), dict(Bucket="shared", Key="teams/red/export")
        upload = red.create_multipart_upload(**where)["UploadId"]
        red.upload_part(**where, UploadId=upload, PartNumber=1, Body=bytes(600_000))
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "QuotaExceeded"):
            red.upload_part(**where, UploadId=upload, PartNumber=2, Body=bytes(600_000))
        for foreign in ("shared", "shared/teams", "shared/teams/blue"):
            self.assertRaises(PermissionError, files.ls, foreign)

    def test_one_of_sixteen_conditional_writers_wins(self):
        plain.create_bucket(Bucket="race")

        def write(writer):
            try:
                [plain, secure][writer % 2].put_object(Bucket="race", Key="log/0", Body=b"%d" % writer, IfNoneMatch="*")
                return "won"
            except botocore.exceptions.ClientError as error:
                return error.response["Error"]["Code"]

        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            outcomes = list(pool.map(write, range(16)))
        self.assertEqual(sorted(outcomes), ["PreconditionFailed"] * 15 + ["won"])
        self.assertEqual(plain.get_object(Bucket="race", Key="log/0")["Body"].read(), b"%d" % outcomes.index("won"))

    def test_default_settings_of_the_sdk_for_javascript(self):
        subprocess.run(["node", SOURCE / "s3/src/test/js/sdk.js", endpoint], check=True)

    def test_a_web_page_in_chromium(self):
        public = next(serve("s3", "--listen", "127.0.0.1:0", "--allow-anonymous"))["endpoint"]
        subprocess.run(["node", SOURCE / "s3/src/test/js/browser.js", public], check=True)

    def test_default_presigned_url_of_boto3(self):
        plain.create_bucket(Bucket="presigned")
        plain.put_object(Bucket="presigned", Key="a b", Body=b"shared")
        url = plain.generate_presigned_url("get_object", {"Bucket": "presigned", "Key": "a b"})
        with urllib.request.urlopen(url) as response:
            self.assertEqual(response.read(), b"shared")
        with self.assertRaisesRegex(urllib.error.HTTPError, "403"):
            urllib.request.urlopen(url.replace("a%20b", "other"))


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with resources:
        unittest.main(verbosity=2)

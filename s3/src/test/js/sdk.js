// Uses a gateway with the default settings of the AWS SDK for JavaScript. clients.py runs it with
// the endpoint as its argument, and with the gateway's key in the environment.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { lookup } from "node:dns";
import { Agent } from "node:http";
import { Readable } from "node:stream";
import { test } from "node:test";
import { GetObjectCommand, PutObjectCommand, S3, UploadPartCommand } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";

const endpoint = new URL(process.argv[2]);
const settings = {
  region: "us-east-1",
  credentials: {
    accessKeyId: process.env.LEASEFS_S3_ACCESS_KEY ?? "",
    secretAccessKey: process.env.LEASEFS_S3_SECRET_KEY ?? "",
  },
};
const byAddress = new S3({ ...settings, endpoint: endpoint.origin });
// Not every system resolves BUCKET.localhost.
const httpAgent = new Agent({
  lookup: (_, options, done) => lookup(endpoint.hostname, options, done),
});
const byName = new S3({
  ...settings,
  endpoint: `http://localhost:${endpoint.port}`,
  requestHandler: { httpAgent },
});

/**
 * @param {string} Bucket
 * @param {string} Key
 * @returns {Promise<Buffer>}
 */
async function read(Bucket, Key) {
  const { Body } = await byAddress.getObject({ Bucket, Key });
  assert.ok(Body);
  return Buffer.from(await Body.transformToByteArray());
}

for (const [Bucket, s3] of Object.entries({ "js-address": byAddress, "js-name": byName })) {
  test(`objects round trip in ${Bucket}`, async () => {
    const large = randomBytes(6 << 20);
    await s3.createBucket({ Bucket });
    await s3.putObject({ Bucket, Key: "logs/a b+ü", Body: "text" });
    await s3.putObject({
      Bucket,
      Key: "stream",
      Body: Readable.from([large]),
      ContentLength: large.length,
    });
    await new Upload({ client: s3, params: { Bucket, Key: "parts", Body: large } }).done();
    await s3.copyObject({ Bucket, Key: "copy", CopySource: `${Bucket}/parts` });

    assert.equal(String(await read(Bucket, "logs/a b+ü")), "text");
    for (const key of ["stream", "parts", "copy"]) {
      assert.ok(large.equals(await read(Bucket, key)), key);
    }
    const { Contents = [] } = await s3.listObjectsV2({ Bucket });
    assert.deepEqual(
      Contents.map(({ Key }) => Key),
      ["copy", "logs/a b+ü", "parts", "stream"],
    );
    await s3.deleteObjects({ Bucket, Delete: { Objects: Contents.map(({ Key }) => ({ Key })) } });
    await s3.deleteBucket({ Bucket });
  });
}

test("presigned URLs upload objects and parts", async () => {
  const object = { Bucket: "js-presigned", Key: "photo" };
  await byAddress.createBucket({ Bucket: object.Bucket });
  const put = await fetch(await getSignedUrl(byAddress, new PutObjectCommand(object)), {
    method: "PUT",
    body: "whole",
  });
  assert.equal(put.status, 200);
  const get = await fetch(await getSignedUrl(byAddress, new GetObjectCommand(object)));
  assert.equal(await get.text(), "whole");

  const { UploadId } = await byAddress.createMultipartUpload(object);
  const command = new UploadPartCommand({ ...object, UploadId, PartNumber: 1 });
  const part = await fetch(await getSignedUrl(byAddress, command), { method: "PUT", body: "part" });
  const Parts = [{ PartNumber: 1, ETag: part.headers.get("etag") ?? "" }];
  await byAddress.completeMultipartUpload({ ...object, UploadId, MultipartUpload: { Parts } });
  assert.equal(String(await read(object.Bucket, object.Key)), "part");
});

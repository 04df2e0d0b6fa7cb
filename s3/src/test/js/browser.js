// Uses a gateway from a page of another origin in Chromium. clients.py runs it with the endpoint as
// its argument, and with the gateway's key in the environment.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { after, test } from "node:test";
import { PutObjectCommand, S3 } from "@aws-sdk/client-s3";
import { createPresignedPost } from "@aws-sdk/s3-presigned-post";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import { chromium } from "playwright-core";

const Bucket = "web";
const endpoint = process.argv[2];
const s3 = new S3({
  endpoint,
  region: "us-east-1",
  credentials: {
    accessKeyId: process.env.LEASEFS_S3_ACCESS_KEY ?? "",
    secretAccessKey: process.env.LEASEFS_S3_SECRET_KEY ?? "",
  },
});

const site = createServer((_, response) =>
  response.setHeader("content-type", "text/html").end("<meta charset=utf-8>"),
);
await once(site.listen(0, "127.0.0.1"), "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (site.address());
const origin = `http://localhost:${port}`;

await s3.createBucket({ Bucket });
await s3.putBucketCors({
  Bucket,
  CORSConfiguration: {
    CORSRules: [
      {
        AllowedOrigins: [origin],
        AllowedMethods: ["GET", "PUT"],
        AllowedHeaders: ["*"],
        ExposeHeaders: ["ETag"],
      },
    ],
  },
});
const Statement = [
  {
    Effect: "Allow",
    Principal: "*",
    Action: "s3:GetObject",
    Resource: `arn:aws:s3:::${Bucket}/public/*`,
  },
];
await s3.putBucketPolicy({ Bucket, Policy: JSON.stringify({ Version: "2012-10-17", Statement }) });

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM,
  args: ["--disable-gpu", "--disable-quic"],
});
const page = await browser.newPage();
after(async () => {
  await browser.close();
  site.close();
});

/**
 * Sends a request from a page. Its status is 0 if the browser blocks it.
 * @param {string} from
 * @param {string} url
 * @param {{method?: string, body?: string}} init
 */
async function fetchInPage(from, url, init = {}) {
  await page.goto(from);
  return page.evaluate(
    ({ url, init }) =>
      fetch(url, init).then(
        async (answer) => ({
          status: answer.status,
          etag: answer.headers.get("etag"),
          text: await answer.text(),
        }),
        () => ({ status: 0, etag: null, text: "" }),
      ),
    { url, init },
  );
}

/**
 * Submits an HTML form that allows 1 MB, and waits for the next page.
 * @param {string} name
 * @param {Buffer} buffer
 */
async function submit(name, buffer) {
  const { url, fields } = await createPresignedPost(s3, {
    Bucket,
    Key: "forms/${filename}",
    Fields: { success_action_redirect: `${origin}/done` },
    Conditions: [["content-length-range", 1, 1_000_000]],
  });
  const inputs = Object.entries(fields).map(
    ([key, value]) => `<input type=hidden name="${key}" value="${value}">`,
  );
  await page.goto(origin);
  await page.setContent(
    `<form action="${url}" method=post enctype=multipart/form-data accept-charset=utf-8>${inputs.join("")}
     <input type=file name=file><input type=submit name=submit></form>`,
  );
  await page.setInputFiles("[type=file]", { name, mimeType: "text/plain", buffer });
  await page.click("[type=submit]");
  await page.waitForURL((next) => next.pathname !== "/");
}

test("only the allowed origin uploads to a presigned URL", async () => {
  const url = await getSignedUrl(s3, new PutObjectCommand({ Bucket, Key: "photo" }));
  const allowed = await fetchInPage(origin, url, { method: "PUT", body: "first" });
  const blocked = await fetchInPage(`http://127.0.0.1:${port}`, url, {
    method: "PUT",
    body: "second",
  });

  assert.deepEqual([allowed.status, blocked.status], [200, 0]);
  const { Body, ETag } = await s3.getObject({ Bucket, Key: "photo" });
  assert.equal(await Body?.transformToString(), "first");
  assert.equal(allowed.etag, ETag);
});

test("a form uploads a file within its size limit", async () => {
  const content = Buffer.alloc(1_000_000, "line\r\n--");
  await submit("ü b.txt", content);
  assert.equal(new URL(page.url()).searchParams.get("key"), "forms/ü b.txt");
  const { Body } = await s3.getObject({ Bucket, Key: "forms/ü b.txt" });
  assert.ok(Body && content.equals(await Body.transformToByteArray()));

  await submit("large.txt", Buffer.alloc(1_000_001));
  assert.match(await page.content(), /EntityTooLarge/);
  await assert.rejects(s3.headObject({ Bucket, Key: "forms/large.txt" }), { name: "NotFound" });
});

test("a page downloads a public object and no other", async () => {
  await s3.putObject({ Bucket, Key: "public/logo", Body: "logo" });
  await s3.putObject({ Bucket, Key: "private", Body: "secret" });
  assert.equal((await fetchInPage(origin, `${endpoint}/${Bucket}/public/logo`)).text, "logo");
  assert.equal((await fetchInPage(origin, `${endpoint}/${Bucket}/private`)).status, 403);
});

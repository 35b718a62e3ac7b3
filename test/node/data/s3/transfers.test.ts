/** Listing and downloading from a bucket that fails. */
import { hash } from "node:crypto";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { inspect } from "node:util";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { listFolder } from "#node/data/sources/folders/listing.ts";
import { withLocalFile } from "#node/data/sources/folders/localFile.ts";
import { locate } from "#node/data/sources/locate.ts";
import type { FileAccess } from "#node/data/sources/remoteSettings.ts";
import { bucketUrl } from "#node/data/sources/s3/endpoint.ts";
import { AUTHORITY, startProxy } from "../../outbound/fixtures.ts";
import { type Fault, folderOf, LOGIN, mockBucket, ODD_NAMES } from "./mockBucket.ts";

const ACCESS = { remote: { retries: 2 } };
const TEXT = "0123456789";
const etag = `"${hash("md5", TEXT)}"`;

const textOf = (file: Parameters<typeof withLocalFile>[0], access: FileAccess = ACCESS) =>
	withLocalFile(file, access, (path) => readFile(path, "utf8"));
const refusing =
	(status: number, code = "SECRET"): Fault =>
	(response, { headers }) =>
		response.writeHead(status).end(`<Error><Code>${code}</Code>${JSON.stringify(headers)}</Error>`);
const stalling: Fault = (response) =>
	response.writeHead(200, { etag, "content-length": TEXT.length }).write("0123");
const cutShort: Fault = (response) =>
	response.writeHead(200, { etag, "content-length": TEXT.length }).write("0123", () => response.destroy());

async function oneObject(text = TEXT) {
	const bucket = await mockBucket({ "visits/a": text });
	const [file] = await listFolder(bucket.folder, ACCESS);
	bucket.requests.length = 0;
	return { ...bucket, file: file! };
}

describe("a listing", () => {
	it("spans pages, keeps odd keys, and has the order of a local folder", async () => {
		const names = [...ODD_NAMES, "a/b", "a-b", "a.b/c", "line\nend"];
		const files = Object.fromEntries(names.map((name) => [`visits/${name}`, name]));
		const { folder } = await mockBucket({ ...files, "visits/": "", "visits/a/": "", "visits-old/a": "old" });
		const listed = await listFolder({ ...folder, path: "s3://lake/visits" }, ACCESS);
		const local = await listFolder({ path: await folderOf(files) });
		expect(listed).toHaveLength(names.length);
		for (const [index, file] of listed.entries())
			expect(await textOf(file)).toBe(await textOf(local[index]!));
	});

	it.each([
		["no valid list", "<html>SECRET</html>"],
		["no valid list", "<ListBucketResult><IsTruncated>false</IsTruncated>"],
		["cannot be continued", "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"],
		["8 MiB", " ".repeat(8 * 2 ** 20 + 1)],
	])("fails on a bad second page: %s", async (why, xml) => {
		const { folder, faults } = await mockBucket({ "visits/a": "", "visits/b": "", "visits/c": "" });
		faults.push(undefined, (response) => response.end(xml));
		await expect(listFolder(folder, ACCESS)).rejects.toThrow(why);
	});

	it("refuses a key that leaves the prefix", async () => {
		const { folder } = await mockBucket({ "visits/../a": "" });
		await expect(listFolder(folder, ACCESS)).rejects.toMatchObject({ code: "data.bad_folder" });
	});

	it("needs no access above its prefix", async () => {
		const { folder, faults } = await mockBucket({ "data/a": TEXT });
		faults.push(undefined, refusing(403));
		expect(await listFolder({ ...folder, path: "s3://lake/data/" }, ACCESS)).toHaveLength(1);
	});
});

describe("a request", () => {
	it("is not sent unless remote sources are allowed", async () => {
		const { folder, file, requests } = await oneObject();
		await expect(listFolder(folder)).rejects.toMatchObject({ code: "data.remote_not_allowed" });
		await expect(textOf(file, {})).rejects.toMatchObject({ code: "data.remote_not_allowed" });
		expect(requests).toEqual([]);
	});

	it("is repeated as often as allowed", { tags: "slow" }, async () => {
		const { file, faults } = await oneObject();
		faults.push((response) => response.destroy(), cutShort);
		expect(await textOf(file)).toBe(TEXT);
		faults.push(refusing(500), refusing(429), refusing(503));
		await expect(textOf(file)).rejects.toThrow("HTTP 503");
	});

	it.each([
		["SECRET", "s3:GetObject"],
		["ExpiredToken", "Renew"],
	])("is not repeated or quoted after the refusal %s", async (code, advice) => {
		const { file, faults } = await oneObject();
		faults.push(refusing(403, code));
		const error = await textOf(file).catch(inspect);
		expect(error).toContain(advice);
		expect(error).not.toContain("SECRET");
	});

	it("follows no redirect", async () => {
		const [{ file, faults }, other] = [await oneObject(), await oneObject()];
		faults.push((response) =>
			response.writeHead(307, { location: `http://127.0.0.1:${other.port}/lake/visits/a` }).end(),
		);
		await expect(textOf(file)).rejects.toThrow("does not follow redirects");
		expect(other.requests).toEqual([]);
	});

	it.each([
		[301, { "x-amz-bucket-region": "eu-west-1" }, ""],
		[400, {}, "<Code>AuthorizationHeaderMalformed</Code><Region>eu-west-1</Region>"],
		[301, {}, "<Code>PermanentRedirect</Code><Endpoint>lake.s3.eu-west-1.amazonaws.com</Endpoint>"],
		[307, {}, "<Code>TemporaryRedirect</Code><Endpoint>lake.s3-eu-west-1.amazonaws.com</Endpoint>"],
	])("names the bucket's region after HTTP %i with %j %s", async (status, headers, xml) => {
		const { file, faults } = await oneObject();
		faults.push((response) => response.writeHead(status, headers).end(xml));
		await expect(textOf(file)).rejects.toThrow("not us-east-1. Set region: eu-west-1 in");
	});

	it.each(["us-east-1", "SECRET/key+"])("does not advise the region %s", async (region) => {
		const { file, faults } = await oneObject();
		faults.push((response) => response.writeHead(301, { "x-amz-bucket-region": region }).end());
		await expect(textOf(file)).rejects.toThrow("Check region and endpoint");
	});

	it("uses renewed credentials, and never sends the secret", async () => {
		const { file, requests, changeLogin } = await oneObject();
		await changeLogin({ sessionToken: "renewed\n" });
		await textOf(file);
		expect(requests[0]!.headers["x-amz-security-token"]).toBe("renewed");
		expect(requests[0]!.rawHeaders.join()).not.toContain(LOGIN.secret);
	});

	it("logs no secret that YAML takes for a tag", async () => {
		const { file, folder, port } = await oneObject();
		const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
		onTestFinished(() => warn.mockRestore());
		await writeFile(
			folder.credentialsFile,
			`keyId: a\nsecret: !SECRET\nendpoint: http://127.0.0.1:${port}\n`,
		);
		const error = await textOf(file).catch((error) => error);
		expect(inspect([error, warn.mock.calls], { depth: 4 })).not.toContain("SECRET");
		expect(error.message).toContain("quotes");
	});

	it("ends when the server is silent or the pass is canceled", { tags: "slow" }, async () => {
		const { file, faults } = await oneObject();
		const ending = new AbortController();
		faults.push(
			() => ending.abort(),
			() => {},
		);
		await expect(textOf(file, { ...ACCESS, signal: ending.signal })).rejects.toMatchObject({
			code: "data.pass_ended",
		});
		await expect(textOf(file, { remote: { retries: 0, timeoutSeconds: 0.2 } })).rejects.toThrow(
			"no answer in time",
		);
	});

	it("verifies the certificate, and goes through the proxy", { tags: "slow" }, async () => {
		const { folder, port, requests } = await mockBucket({ "visits/a": TEXT }, "https");
		const proxy = await startProxy({ [`127.0.0.1:${port}`]: port });
		onTestFinished(() => void vi.unstubAllEnvs());
		vi.stubEnv("https_proxy", proxy.url).stubEnv("no_proxy", "other.test");
		await expect(listFolder(folder, ACCESS)).rejects.toThrow("authority is not trusted");
		expect(requests).toEqual([]);
		proxy.asked.length = 0;
		expect(await listFolder(folder, { remote: { authorities: [AUTHORITY] } })).toHaveLength(1);
		expect(proxy.asked).toEqual([`127.0.0.1:${port}`]);
	});
});

describe("a download", () => {
	it("continues where it stalled, or starts again if the server ignores the range", {
		tags: "slow",
	}, async () => {
		const { file, faults, requests } = await oneObject();
		faults.push(stalling);
		expect(await textOf(file, { remote: { timeoutSeconds: 1 } })).toBe(TEXT);
		expect(requests.at(-1)!.headers).toMatchObject({ range: "bytes=4-", "if-match": etag });
		faults.push(stalling, (response) => response.writeHead(200, { etag }).end(TEXT));
		expect(await textOf({ ...file, digest: hash("sha256", TEXT) }, { remote: { timeoutSeconds: 1 } })).toBe(
			TEXT,
		);
	});

	it("counts its retries from the last new byte", { tags: "slow" }, async () => {
		const { file, faults, requests } = await oneObject();
		const oneByte: Fault = (response, { headers }) => {
			const first = Number(/\d+/.exec(headers.range ?? "0"));
			const range = { "content-range": `bytes ${first}-9/10`, "content-length": TEXT.length - first };
			response.writeHead(206, { etag, ...range }).write(TEXT[first], () => response.socket!.end());
		};
		const access = { remote: { retries: 1 } };
		faults.push(oneByte, oneByte, oneByte);
		expect(await textOf(file, access)).toBe(TEXT);
		faults.push(oneByte, refusing(503));
		await expect(textOf(file, access)).rejects.toThrow("HTTP 503");
		// The same bytes again are no progress.
		requests.length = 0;
		faults.push(cutShort, cutShort, cutShort);
		await expect(textOf(file, access)).rejects.toThrow("transfer failed");
		expect(requests.length).toBeLessThanOrEqual(3);
	});

	it.each<[string, Fault]>([
		["missing", refusing(404)],
		["replaced", refusing(412)],
		[
			"replaced on a server that ignores If-Match",
			(response) => response.writeHead(200, { etag: '"2"' }).end(TEXT),
		],
		["shorter", (response) => response.writeHead(200, { etag }).end(TEXT.slice(1))],
		["longer", (response) => response.writeHead(200, { etag }).write(`${TEXT}0`)],
	])("fails if the object is %s", async (_, fault) => {
		const { file, faults } = await oneObject();
		faults.push(fault);
		await expect(textOf(file)).rejects.toMatchObject({ code: "data.changed" });
	});

	it("trusts a registered digest, whatever the ETag", async () => {
		const { file } = await oneObject();
		expect(await textOf({ ...file, version: "earlier", digest: hash("sha256", TEXT) })).toBe(TEXT);
		await expect(textOf({ ...file, digest: hash("sha256", "") })).rejects.toMatchObject({
			code: "data.changed",
		});
	});

	it("has a size limit, and needs a folder to write to", async () => {
		const { file } = await oneObject("x".repeat(2 ** 20));
		const access = { remote: { maximumObjectMiB: 1 } };
		expect((await textOf(file, access)).length).toBe(2 ** 20);
		await expect(textOf({ ...file, sizeBytes: 2 ** 20 + 1 }, access)).rejects.toThrow("maximumObjectMiB");
		await expect(textOf(file, { ...access, copiesFolder: `${await folderOf()}/gone` })).rejects.toThrow(
			"temporary copy",
		);
	});

	it.runIf(process.platform === "linux")("has no name that could outlive the process", async () => {
		const [{ file }, copiesFolder] = [await oneObject(), await folderOf()];
		await withLocalFile(file, { ...ACCESS, copiesFolder }, async (path) => {
			expect(await stat(path)).toMatchObject({ nlink: 0, mode: 0o100600 });
			expect(await readdir(copiesFolder)).toEqual([]);
		});
	});
});

describe("addresses", () => {
	it.each([
		["lake", { region: "eu-west-1" }, "https://lake.s3.eu-west-1.amazonaws.com/"],
		["a.lake", {}, "https://s3.us-east-1.amazonaws.com/a.lake/"],
		["lake", { endpoint: "store.example:9000" }, "https://store.example:9000/lake/"],
	])("of %s with %o are %s", (bucket, keys, url) => {
		expect(bucketUrl(bucket, keys, "login").href).toBe(url);
	});

	it.each([
		{ endpoint: "http://store.example" },
		{ endpoint: "a:b@store.example" },
		{ region: "a.example/" },
		{ endpoint: "169.254.0.1" },
		{ endpoint: "[fd00:ec2::1]" },
	])("are refused with %o", (keys) =>
		expect(() => bucketUrl("lake", keys, "login")).toThrow("credentials file"),
	);

	it.each(["s3://", "s3://a:b@lake/", "s3://lake:9000/", "s3://lake/*/", "s3://lake/../", "s3://lake/a.csv"])(
		"are no folder: %s",
		(path) => expect(() => locate({ path, credentials: "/login" })).toThrow("address is not valid"),
	);

	it("need credentials", () => {
		expect(() => locate({ path: "s3://lake/visits.parquet/" })).toThrow("--credentials");
	});
});

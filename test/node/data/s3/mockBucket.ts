/** An S3 bucket on loopback, whose answers a test can replace. It does not verify signatures. */
import { hash } from "node:crypto";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { listen } from "../../integrations/alerts/receivers.ts";
import { identity } from "../../outbound/fixtures.ts";

export type Files = Record<string, string | Buffer>;
export type Fault = (response: ServerResponse, request: IncomingMessage) => unknown;

export const LOGIN = { keyId: "SECRETID", secret: "SECRET/key+", sessionToken: "SECRETTOKEN" };
export const ODD_NAMES = ["a b+c", "100%", "x%2Fy", "ü漢😀", "&<'\">#", "(~!)$,;@:"];
const PAGE_KEYS = 2;

/** Writes files to a folder that lasts for one test. */
export async function folderOf(files: Files = {}): Promise<string> {
	const root = await mkdtemp(join(tmpdir(), "althing-folder-"));
	onTestFinished(() => rm(root, { recursive: true }));
	for (const [name, content] of Object.entries(files)) {
		await mkdir(dirname(join(root, name)), { recursive: true });
		await writeFile(join(root, name), content, { mode: 0o600 });
	}
	return root;
}

export async function mockBucket(objects: Files, scheme: "http" | "https" = "http") {
	const requests: IncomingMessage[] = [];
	/** Each answers one request instead of the bucket. */
	const faults: (Fault | undefined)[] = [];
	const serve: Fault = (response, { url = "", headers }) => {
		const [path = "", search] = url.split("?");
		if (search !== undefined) return response.end(page(objects, new URLSearchParams(search)));
		const content = objects[decodeURIComponent(path.slice("/lake/".length))];
		if (content === undefined) return response.writeHead(404).end();
		const [bytes, etag] = [Buffer.from(content), `"${hash("md5", content)}"`];
		if ((headers["if-match"] ?? etag) !== etag) return response.writeHead(412).end();
		if (headers.range === undefined) return response.writeHead(200, { etag }).end(bytes);
		const first = Number(/\d+/.exec(headers.range));
		const range = `bytes ${first}-${bytes.length - 1}/${bytes.length}`;
		return response.writeHead(206, { etag, "content-range": range }).end(bytes.subarray(first));
	};
	const server = scheme === "http" ? createServer() : createSecureServer(identity());
	server.on("request", (request, response) => {
		requests.push(request);
		(faults.shift() ?? serve)(response, request);
	});
	const port = await listen(server);
	const login = { ...LOGIN, endpoint: `${scheme}://127.0.0.1:${port}` };
	const credentialsFile = join(await folderOf({ login: JSON.stringify(login) }), "login");
	const changeLogin = (keys: object) => writeFile(credentialsFile, JSON.stringify({ ...login, ...keys }));
	const folder = { kind: "file", path: "s3://lake/visits/", credentialsFile } as const;
	return { objects, requests, faults, port, folder, changeLogin };
}

function page(objects: Files, query: URLSearchParams): string {
	const keys = Object.keys(objects)
		.filter((key) => key.startsWith(query.get("prefix")!))
		.sort();
	const first = Number(query.get("continuation-token")?.replace("+/=", "") ?? 0);
	const next = first + PAGE_KEYS;
	const contents = keys.slice(first, next).map(
		(key) => `<Contents><Key>${encodeURIComponent(key).replaceAll("%20", "+")}</Key>
			<LastModified>2026-01-01T00:00:00.000Z</LastModified><ETag>&quot;${hash("md5", objects[key]!)}&quot;</ETag>
			<Size>${Buffer.byteLength(objects[key]!)}</Size><Owner><ID>1</ID></Owner></Contents>`,
	);
	return `<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${contents.join("")}
		<IsTruncated>${next < keys.length}</IsTruncated><NextContinuationToken>+/=${next}</NextContinuationToken>
		<EncodingType>url</EncodingType></ListBucketResult>`;
}

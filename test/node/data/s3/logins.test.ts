/** Keys from profiles, processes and web identity tokens. Every server that AWS's packages could ask is a mock. */
import { chmod, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingHttpHeaders } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { inspect } from "node:util";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterEach, describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { listFolder } from "#node/data/sources/folders/listing.ts";
import type { RemoteSettings } from "#node/data/sources/remoteSettings.ts";
import { openRemote } from "#node/data/sources/remoteSource.ts";
import { stsUrl } from "#node/data/sources/s3/endpoint.ts";
import { provideLogin } from "#node/data/sources/s3/providers.ts";
import { methods } from "#node/rpc/methods/index.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { listen } from "../../integrations/alerts/receivers.ts";
import { AUTHORITY, identity, startProxy, walledConnector } from "../../outbound/fixtures.ts";
import { type Fault, folderOf, LOGIN, mockBucket } from "./mockBucket.ts";

const MINUTE_MS = 60_000;
const ROLE = "arn:aws:iam::111122223333:role/lake";
const KEYS = "aws_access_key_id = WRITTEN\naws_secret_access_key = SECRET\n";
const PROFILE = { profile: "lake" };

afterEach(() => {
	vi.unstubAllEnvs();
	vi.useRealTimers();
});

const refusing =
	(status: number, code: string): Fault =>
	(response) =>
		response.writeHead(status).end(`<Error><Code>${code}</Code><Message>SECRET</Message></Error>`);

/** An STS that issues the keys ISSUED1, ISSUED2 and so on, each for an hour. */
async function mockSts(scheme: "http" | "https") {
	const asked: { form: Record<string, string>; headers: IncomingHttpHeaders }[] = [];
	const faults: Fault[] = [];
	const issue: Fault = (response) =>
		response.end(`<Credentials><AccessKeyId>ISSUED${asked.length}</AccessKeyId>
			<SecretAccessKey>SECRET</SecretAccessKey><SessionToken>SESSION/+=</SessionToken>
			<Expiration>${new Date(Date.now() + 60 * MINUTE_MS).toISOString()}</Expiration></Credentials>`);
	const server = scheme === "http" ? createServer() : createSecureServer(identity());
	server.on("request", async (request, response) => {
		asked.push({
			form: Object.fromEntries(new URLSearchParams(await text(request))),
			headers: request.headers,
		});
		(faults.shift() ?? issue)(response, request);
	});
	const port = await listen(server);
	return { asked, faults, port, url: `${scheme}://127.0.0.1:${port}` };
}

/** @param config AWS's configuration file, in which HOME stands for a folder with the file `token` */
async function setUp(source: object, config = "", scheme: "http" | "https" = "http") {
	const home = await folderOf({ token: "TOKEN1\n", ".aws/config": "" });
	const write = (name: string, content: string) =>
		writeFile(join(home, name), content.replaceAll("HOME", home), { mode: 0o600 });
	await write(".aws/config", config);
	const [bucket, sts, metadata] = [await mockBucket({ a: "" }), await mockSts(scheme), await mockSts("http")];
	for (const name of Object.keys(process.env)) if (name.startsWith("AWS_")) vi.stubEnv(name, undefined);
	vi.stubEnv("HOME", home);
	vi.stubEnv("AWS_EC2_METADATA_SERVICE_ENDPOINT", metadata.url);
	vi.stubEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI", metadata.url);
	vi.stubEnv("AWS_ENDPOINT_URL", metadata.url);
	vi.stubEnv("AWS_DEFAULTS_MODE", "auto");
	vi.useFakeTimers({ toFake: ["Date"] });
	const keys = JSON.parse(JSON.stringify(source).replaceAll("HOME", home));
	if (keys.stsEndpoint === null) keys.stsEndpoint = undefined;
	await bucket.changeLogin({
		keyId: undefined,
		secret: undefined,
		sessionToken: undefined,
		stsEndpoint: sts.url,
		...keys,
	});

	/** Lists the bucket, and returns the key and region that signed. */
	async function signer(remote: RemoteSettings = { retries: 0 }): Promise<string> {
		await listFolder({ ...bucket.folder, path: "s3://lake/" }, { remote });
		return /Credential=(\w+)\/\d+\/([\w-]+)/
			.exec(bucket.requests.at(-1)!.headers.authorization!)!
			.slice(1)
			.join(" ");
	}
	return { home, write, bucket, sts, metadata, signer };
}

const WEB_IDENTITY = { webIdentity: { tokenFile: "HOME/token", roleArn: ROLE } };
const PROCESS = "[profile lake]\ncredential_process = sh HOME/keys.sh\n";
const printing = (AccessKeyId: string, more = {}) =>
	`echo '${JSON.stringify({ Version: 1, AccessKeyId, SecretAccessKey: "SECRET", ...more })}'`;
const pass = (minutes: number) => vi.setSystemTime(Date.now() + minutes * MINUTE_MS);

describe("a profile", () => {
	it("gives its keys and region, and is read again", async () => {
		const { signer, write } = await setUp(PROFILE, "[profile lake]\nregion = eu-north-1");
		await write(".aws/credentials", `[lake]\n${KEYS}`);
		expect(await signer()).toBe("WRITTEN eu-north-1");
		await write(".aws/credentials", `[lake]\n${KEYS.replace("WRITTEN", "ROTATED")}`);
		pass(10);
		expect(await signer()).toBe("ROTATED eu-north-1");
	});

	it("yields to the credentials file, and ignores keys in the environment", async () => {
		const { signer, write } = await setUp({ ...PROFILE, configFile: "HOME/other", region: "eu-west-1" });
		await write("other", `[profile lake]\nregion = eu-north-1\n${KEYS}`);
		vi.stubEnv("AWS_ACCESS_KEY_ID", "AMBIENT")
			.stubEnv("AWS_SECRET_ACCESS_KEY", "a")
			.stubEnv("AWS_PROFILE", "a");
		expect(await signer()).toBe("WRITTEN eu-west-1");
	});

	it("assumes a chain of roles", async () => {
		const config = `[profile lake]\nrole_arn = ${ROLE}\nsource_profile = pod\nexternal_id = ward 7
[profile pod]\nrole_arn = ${ROLE}-pod\nweb_identity_token_file = HOME/token`;
		const { signer, sts, metadata } = await setUp(PROFILE, config);
		expect(await signer()).toBe("ISSUED2 us-east-1");
		expect(sts.asked).toMatchObject([
			{ form: { Action: "AssumeRoleWithWebIdentity", RoleArn: `${ROLE}-pod` } },
			{
				form: { Action: "AssumeRole", RoleArn: ROLE, ExternalId: "ward 7" },
				headers: {
					authorization: expect.stringMatching(/ISSUED1\/.*\/sts\//),
					"x-amz-security-token": "SESSION/+=",
				},
			},
		]);
		expect(metadata.asked).toEqual([]);
	});

	it("gives its endpoint, but not one from its services", async () => {
		const { write } = await setUp(PROFILE, `[profile lake]\nendpoint_url = https://store.test\n${KEYS}`);
		const login = () =>
			provideLogin(PROFILE, "login", { bucket: "lake", connector: walledConnector({}).connector });
		expect(await login()).toMatchObject({ endpoint: "https://store.test" });
		await write(".aws/config", `[profile lake]\nservices = store\n${KEYS}`);
		await expect(login()).rejects.toThrow("needs an endpoint");
	});

	it("may be its own source", async () => {
		const { signer } = await setUp(
			PROFILE,
			`[profile lake]\nrole_arn = ${ROLE}\nsource_profile = lake\n${KEYS}`,
		);
		expect(await signer()).toBe("ISSUED1 us-east-1");
	});

	const role = `role_arn = ${ROLE}\n`;
	it.each([
		["allowHostRole", `${role}credential_source = Ec2InstanceMetadata`],
		["allowHostRole", `${role}credential_source = EcsContainer`],
		["allowHostRole", `${role}source_profile = base\n[profile base]\ncredential_source = EcsContainer`],
		["cannot find", `${role}source_profile = base\n[default]\n${KEYS}`],
		["leads back", `${role}source_profile = base\n[profile base]\n${role}source_profile = lake`],
		["MFA", `${role}source_profile = lake\nmfa_serial = phone\n${KEYS}`],
		["export-credentials", "sso_session = work"],
		["export-credentials", "region = eu-west-1"],
	])("is refused before any request: %s (%#)", async (why, keys) => {
		const { signer, sts, metadata, bucket } = await setUp(PROFILE, `[profile lake]\n${keys}`);
		await expect(signer()).rejects.toMatchObject({
			code: "data.credentials",
			message: expect.stringContaining(why),
		});
		expect([sts.asked, metadata.asked, bucket.requests]).toEqual([[], [], []]);
	});
});

describe("the host's role", () => {
	const HOST = { hostRole: true };
	const ALLOWED = { retries: 0, allowHostRole: true };
	const keys = (AccessKeyId: string): Fault => {
		const Expiration = new Date(Date.now() + 60 * MINUTE_MS).toISOString();
		return (response) =>
			response.end(JSON.stringify({ AccessKeyId, SecretAccessKey: "SECRET", Token: "T", Expiration }));
	};
	const saying =
		(words: string): Fault =>
		(response) =>
			response.end(words);
	const ofInstance = (name: string) => [saying("SESSION"), saying("lake"), keys(name)];

	/** Only the container's variable goes. EC2's still names the mock. */
	async function onInstance(...args: Parameters<typeof setUp>) {
		const made = await setUp(...args);
		vi.stubEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI", undefined);
		return made;
	}

	it("is refused by default, also with keys from when it was allowed", async () => {
		const { signer, metadata } = await setUp(HOST);
		await expect(signer()).rejects.toThrow("data.streaming.remote.allowHostRole");
		expect(metadata.asked).toEqual([]);

		metadata.faults.push(keys("TASK"));
		await signer(ALLOWED);
		await expect(signer()).rejects.toThrow("data.streaming.remote.allowHostRole");
	});

	it("comes from an EC2 instance with a session, and is renewed", async () => {
		const { signer, metadata } = await onInstance(HOST);
		metadata.faults.push(...ofInstance("FIRST"));
		expect([await signer(ALLOWED), await signer(ALLOWED)]).toEqual(["FIRST us-east-1", "FIRST us-east-1"]);
		expect(metadata.asked.map(({ headers }) => headers["x-aws-ec2-metadata-token"])).toEqual([
			undefined,
			"SESSION",
			"SESSION",
		]);

		pass(56);
		metadata.faults.push(...ofInstance("SECOND"));
		expect(await signer(ALLOWED)).toBe("SECOND us-east-1");
	});

	it("never comes from IMDSv1, or from a service that is disabled", async () => {
		const { signer, metadata } = await onInstance(HOST);
		metadata.faults.push(refusing(403, "Forbidden"));
		await expect(signer(ALLOWED)).rejects.toThrow("(IMDSv2) gave no keys");
		vi.stubEnv("AWS_EC2_METADATA_DISABLED", "true");
		await expect(signer(ALLOWED)).rejects.toThrow("AWS_EC2_METADATA_DISABLED");
		expect(metadata.asked).toHaveLength(1);
	});

	it("comes from a container's endpoint, with a pod's token", async () => {
		const { signer, metadata, home, write } = await setUp(HOST);
		await write("token", "POD");
		vi.stubEnv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", join(home, "token"));
		metadata.faults.push(keys("TASK"));
		expect(await signer(ALLOWED)).toBe("TASK us-east-1");
		expect(metadata.asked).toMatchObject([{ headers: { authorization: "POD" } }]);
	});

	it("does not fall back from a container's role to the instance's, and quotes no answer", async () => {
		const { signer, metadata } = await setUp(HOST);
		metadata.faults.push(...Array(4).fill(refusing(403, "AccessDenied")));
		const error = await signer(ALLOWED).catch((cause: unknown) => cause);
		expect(error).toMatchObject({
			code: "data.credentials",
			message: expect.stringContaining("ECS task role"),
		});
		expect(inspect(error)).not.toContain("SECRET");
		expect(metadata.asked.filter(({ headers }) => "x-aws-ec2-metadata-token-ttl-seconds" in headers)).toEqual(
			[],
		);
	});

	it("comes from a web identity token first", async () => {
		const { signer, metadata, home } = await setUp(HOST);
		vi.stubEnv("AWS_WEB_IDENTITY_TOKEN_FILE", join(home, "token"));
		vi.stubEnv("AWS_ROLE_ARN", ROLE);
		expect([await signer(ALLOWED), metadata.asked]).toEqual(["ISSUED1 us-east-1", []]);
	});

	it.each(["Ec2InstanceMetadata", "EcsContainer"])("assumes a profile's role from %s", async (source) => {
		const { signer, metadata, sts } = await setUp(
			PROFILE,
			`[profile lake]\nrole_arn = ${ROLE}\ncredential_source = ${source}`,
		);
		metadata.faults.push(...(source === "EcsContainer" ? [keys("HOST")] : ofInstance("HOST")));
		expect(await signer(ALLOWED)).toBe("ISSUED1 us-east-1");
		expect(sts.asked[0]?.headers.authorization).toContain("Credential=HOST/");
	});

	it.each([
		["must be", `role_arn = ${ROLE}\ncredential_source = Environment`],
		["no role_arn", "credential_source = EcsContainer"],
	])("is not asked for a profile that cannot work: %s", async (why, config) => {
		const { signer, metadata } = await setUp(PROFILE, `[profile lake]\n${config}`);
		await expect(signer(ALLOWED)).rejects.toThrow(why);
		expect(metadata.asked).toEqual([]);
	});
});

describe("a credential_process", () => {
	it("runs once for many requests, and again before its keys expire", async () => {
		const { signer, write, home } = await setUp(PROFILE, PROCESS);
		const Expiration = new Date(Date.now() + 8 * MINUTE_MS);
		await write("keys.sh", `echo >> HOME/runs; ${printing("FIRST", { Expiration })}`);
		expect(await Promise.all([signer(), signer()])).toEqual(["FIRST us-east-1", "FIRST us-east-1"]);
		pass(3.9);
		await signer();
		expect(await readFile(join(home, "runs"), "utf8")).toBe("\n");
		await write("keys.sh", printing("SECOND"));
		pass(0.1);
		expect(await signer()).toBe("SECOND us-east-1");
	});

	it.each([
		"echo SECRET >&2; exit 1",
		"echo SECRET",
		printing(""),
		printing("A", { Expiration: "2001-01-01" }),
	])("is not quoted when it fails: %s", async (script) => {
		const { signer, write } = await setUp(PROFILE, PROCESS.replace("keys.sh", "keys.sh SECRET"));
		await write("keys.sh", script);
		const error = await signer().catch(inspect);
		expect(error).toContain("credential_process failed");
		expect(error).not.toContain("SECRET");
	});

	it("is not awaited beyond the timeout", async () => {
		const { signer, write } = await setUp(PROFILE, PROCESS);
		await write("keys.sh", "while [ -e HOME/token ]; do sleep 0.1; done");
		await expect(signer({ timeoutSeconds: 0.05 })).rejects.toThrow("no keys within 0.05 s");
	});

	it("is not run from a file that others can change", async () => {
		const { signer, write, home } = await setUp(PROFILE, PROCESS);
		await write("keys.sh", `touch HOME/ran; ${printing("A")}`);
		await chmod(join(home, ".aws/config"), 0o664);
		await expect(signer()).rejects.toThrow("another user can change");
		expect(await readdir(home)).not.toContain("ran");
		await chmod(join(home, ".aws/config"), 0o644);
		expect(await signer()).toBe("A us-east-1");
	});

	it("can be named by an admin alone", () => {
		const takers = [...methods.values()].filter(({ params }) =>
			JSON.stringify(z.toJSONSchema(params, { io: "input", unrepresentable: "any" })).includes(
				'"credentials',
			),
		);
		expect(takers.map(({ name, roles }) => [name, roles])).toEqual([
			["data.add", []],
			["data.extend", []],
		]);
	});
});

describe("a web identity", () => {
	it("takes the variables of EKS", async () => {
		const { signer, sts, home, metadata } = await setUp({ webIdentity: {} });
		await expect(signer()).rejects.toThrow("annotate the pod's service account");
		vi.stubEnv("AWS_WEB_IDENTITY_TOKEN_FILE", join(home, "token"));
		vi.stubEnv("AWS_ROLE_ARN", ROLE).stubEnv("AWS_REGION", "eu-west-3");
		expect(await signer()).toBe("ISSUED1 eu-west-3");
		expect(sts.asked).toMatchObject([{ form: { RoleArn: ROLE, WebIdentityToken: "TOKEN1" } }]);
		expect(metadata.asked).toEqual([]);
	});

	it("is renewed five minutes early, with the latest token", async () => {
		const { signer, sts, write } = await setUp(WEB_IDENTITY);
		await signer();
		await write("token", "TOKEN2");
		pass(54.9);
		expect(await signer()).toBe("ISSUED1 us-east-1");
		pass(0.1);
		expect(await signer()).toBe("ISSUED2 us-east-1");
		expect(sts.asked[1]!.form.WebIdentityToken).toBe("TOKEN2");
	});

	it("outlasts a failed renewal until its keys expire", async () => {
		const { signer, home } = await setUp(WEB_IDENTITY);
		await signer();
		await rm(join(home, "token"));
		pass(59);
		expect(await signer()).toBe("ISSUED1 us-east-1");
		pass(1);
		await expect(signer()).rejects.toThrow("token file that cannot be read (ENOENT)");
	});

	it("is renewed once if S3 finds its keys expired", async () => {
		const { signer, bucket } = await setUp(WEB_IDENTITY);
		const expired = refusing(400, "ExpiredToken");
		bucket.faults.push(expired);
		expect(await signer()).toBe("ISSUED2 us-east-1");
		bucket.faults.push(expired, expired);
		await expect(signer()).rejects.toThrow("ExpiredToken");
	});

	it("asks a busy STS again, but not one that refuses", async () => {
		const { signer, sts } = await setUp(WEB_IDENTITY);
		sts.faults.push(refusing(403, "AccessDenied"), refusing(400, "Throttling"));
		const error = await signer({}).catch(inspect);
		expect(error).toContain("trust policy");
		expect(error).not.toMatch(/SECRET|TOKEN1/);
		expect(await signer({})).toBe("ISSUED3 us-east-1");
	});

	it("reaches STS through the proxy, with the node's authorities", async () => {
		const { signer, sts } = await setUp(WEB_IDENTITY, "", "https");
		const proxy = await startProxy({ [`127.0.0.1:${sts.port}`]: sts.port });
		vi.stubEnv("https_proxy", proxy.url).stubEnv("no_proxy", "other.test");
		await expect(signer()).rejects.toThrow("authority is not trusted");
		expect(sts.asked).toEqual([]);
		proxy.asked.length = 0;
		expect(await signer({ authorities: [AUTHORITY] })).toBe("ISSUED1 us-east-1");
		expect(proxy.asked).toEqual([`127.0.0.1:${sts.port}`]);
	});

	it("asks the STS of its region, or of its store", async () => {
		expect(stsUrl({ region: "cn-north-1" }, "login").host).toBe("sts.cn-north-1.amazonaws.com.cn");
		const { signer, bucket } = await setUp({ ...WEB_IDENTITY, stsEndpoint: null });
		await expect(signer()).rejects.toThrow("Check stsEndpoint");
		expect(bucket.requests).toMatchObject([{ method: "POST" }]);
	});

	it.each([WEB_IDENTITY, LOGIN])("reads a single file, without DuckDB's extension", async (keys) => {
		const { bucket, home } = await setUp(keys);
		const writer = await DuckDBInstance.create();
		await (await writer.connect()).run(`COPY (SELECT 7 AS age) TO '${home}/a.parquet'`);
		writer.closeSync();
		bucket.objects["a b.parquet"] = await readFile(join(home, "a.parquet"));
		const schema: DatasetSchema = {
			name: "a",
			label: { kind: "none" },
			features: { count: 1, bounds: [0, 9], scale: "unit" },
		};
		const options = { raw: false, remote: {}, limits: { threads: 1, memoryMiB: 64 } };
		const open = (url: string) =>
			openRemote({ url, credentialsFile: bucket.folder.credentialsFile }, schema, options);

		const source = await open("s3://lake/a%20b.parquet");
		const chunks = await Array.fromAsync(source.chunks()).finally(() => source.close());
		expect([chunks[0]!.rows, chunks[0]!.columns[0]![0]]).toEqual([1, 7]);
		await expect(open("s3://lake/b.parquet")).rejects.toThrow("has no object");
	});
});

it.each([
	[{}, "exactly one"],
	[{ ...PROFILE, webIdentity: {} }, "exactly one"],
	[{ keyId: "a" }, "together"],
	[{ ...PROFILE, secret: "a" }, "together"],
	[{ webIdentity: {}, configFile: "/config" }, "needs a profile"],
	[{ ...PROFILE, configFile: "config" }, "not valid at configFile"],
])("a credentials file is refused with %j", async (source, why) => {
	const { signer } = await setUp(source, `[default]\n${KEYS}`);
	await expect(signer()).rejects.toThrow(why);
});

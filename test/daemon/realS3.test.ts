/**
 * A folder on rclone's S3 server, which verifies signatures, read through the CLI and a daemon. All of them run in a
 * network with only loopback.
 */
import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it, onTestFinished } from "vitest";
import type { RayConfig } from "../../node/config/ray.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { ISOLATED } from "../../testnet/ray/isolation.ts";
import { canRunRay, LocalRay } from "../../testnet/ray/localRay.ts";
import { type Files, folderOf, LOGIN, ODD_NAMES } from "../node/data/s3/mockBucket.ts";
import { TLS } from "../node/outbound/fixtures.ts";
import { FleetNode } from "./fleet.ts";

const { PATH } = process.env;
const PROGRAM = builtProgram("althing.mjs");
const AUTHORITY = join(TLS, "authority.crt");
const ADDRESS = "s3://lake/all visits+ü/";
const FOLDER = ADDRESS.replace("s3://", "store/");
const login = { keyId: LOGIN.keyId, secret: LOGIN.secret, endpoint: "127.0.0.1:9000" };
const columns = { age: { kind: "number", bounds: [0, 120] }, year: { kind: "number", bounds: [2020, 2030] } };
const schema = { name: "visits", label: { kind: "none" }, features: { scale: "unit", columns } };

const rowsOf = (file: number) =>
	`age\n${Array.from({ length: 100 }, (_, row) => row + file / 8).join("\n")}\n`;

/** Starts a program for one test. @returns its process id, once it has printed `ready` */
async function start([program, ...args]: readonly string[], ready: string, HOME?: string): Promise<number> {
	const child = spawn(program!, args, { env: { PATH, HOME } });
	const ended = once(child, "close");
	let printed = "";
	onTestFinished(async () => {
		child.kill("SIGKILL");
		await ended;
		expect(printed).not.toContain(LOGIN.secret);
	});
	return new Promise((resolve, reject) => {
		child.stderr.on("data", (chunk) => {
			printed += chunk;
			if (printed.includes(ready)) resolve(child.pid!);
		});
		ended.then(() => reject(new Error(printed)), reject);
	});
}

/** Writes profile.yaml, whose credential_process prints keys that last ten seconds. */
async function writeProcessLogin(root: string): Promise<void> {
	const keys = JSON.stringify({ Version: 1, AccessKeyId: login.keyId, SecretAccessKey: login.secret });
	const files = {
		"keys.cjs": `console.log(JSON.stringify({ ...${keys}, Expiration: new Date(Date.now() + 10000) }))`,
		config: `[profile lake]\ncredential_process = ${process.execPath} ${root}/keys.cjs`,
		"profile.yaml": JSON.stringify({
			profile: "lake",
			configFile: `${root}/config`,
			endpoint: login.endpoint,
		}),
	};
	for (const [name, text] of Object.entries(files)) await writeFile(join(root, name), text, { mode: 0o600 });
}

/** @param holder a process in the network to use */
async function expectRead(holder: number, ray?: RayConfig): Promise<void> {
	const files: Files = {
		"login.yaml": JSON.stringify(login),
		"wrong.yaml": JSON.stringify({ ...login, secret: "wrong" }),
		"schema.yaml": JSON.stringify(schema),
	};
	// They fill the first page of the listing.
	for (let i = 0; i < 1000; i++) files[`${FOLDER}.${i}.crc`] = "";
	for (const [i, name] of ODD_NAMES.entries()) files[`${FOLDER}year=202${i}/${name}.csv`] = rowsOf(i);
	const root = await folderOf(files);
	await writeProcessLogin(root);
	const inside = ["nsenter", `--target=${holder}`, "--net"];
	const server = [
		...["rclone", "serve", "s3", join(root, "store"), `--addr=${login.endpoint}`, "--dir-cache-time=0"],
		...[`--auth-key=${login.keyId},${login.secret}`, `--cert=${TLS}/first.crt`, `--key=${TLS}/first.key`],
	];
	await start([...inside, ...server], "Starting s3 server", root);

	const { directory, passphraseFile } = await FleetNode.prepare(root, "node");
	const configuration = {
		organization: { name: "Lakeside" },
		outbound: { certificateAuthorities: [AUTHORITY] },
		data: { streaming: { remote: {} }, ray },
	};
	await writeFile(join(directory, "node.yaml"), JSON.stringify(configuration));
	const command = [...inside, process.execPath, PROGRAM, "--data-dir", directory];
	await start([...command, "start", "--passphrase-file", passphraseFile], "althing is running", root);
	const althing = async (words: string, ...more: string[]) => {
		const options = { cwd: root, env: { PATH, HOME: root, NODE_EXTRA_CA_CERTS: AUTHORITY } };
		const { stdout } = await promisify(execFile)("env", [...command, ...words.split(" "), ...more], options);
		return stdout;
	};
	const count = async () =>
		Number(/^\D*(\d+)/.exec((await althing("query count --data visits --epsilon 1")).split("\n")[1]!)?.[1]);

	await expect(althing("data describe --credentials wrong.yaml", ADDRESS)).rejects.toThrow(
		"SignatureDoesNotMatch",
	);
	expect(await althing("data describe --credentials login.yaml", ADDRESS)).toContain("year");
	const added = await althing(
		"--json data add visits --schema schema.yaml --credentials profile.yaml --stream",
		ADDRESS,
	);
	expect(JSON.parse(added)).toMatchObject({ rows: 600, path: ADDRESS });
	const later = join(root, FOLDER, "year=2025/later.csv");
	await writeFile(later, rowsOf(6));
	expect(await count()).toBeCloseTo(600, -2);
	await althing("data extend visits");
	expect(await count()).toBeCloseTo(700, -2);
	await writeFile(later, rowsOf(2));
	await expect(count()).rejects.toThrow("has changed");
	expect(await readdir(join(directory, "copies"))).toEqual([]);
}

describe("a folder on a real S3 server", { timeout: 600_000 }, () => {
	const canServe = () => spawnSync("env", [...ISOLATED, "rclone", "serve", "s3", "--help"]).status === 0;

	it("is read by the node", async ({ skip }) => {
		skip(!canServe());
		await expectRead(await start([...ISOLATED, "sh", "-c", "echo ready >&2 && read line"], "ready"));
	});

	it("is read by Ray workers", async ({ skip }) => {
		skip(!canServe() || !canRunRay());
		const ray = new LocalRay();
		onTestFinished(() => ray.end());
		await ray.start(PROGRAM);
		await ray.addWorker();
		await expectRead(ray.roots[0]!, ray.config);
	});
});

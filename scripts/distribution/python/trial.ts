/** Installs the wheel in a new virtual environment, and uses it without Node.js or NumPy. Each check throws on failure. */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import {
	appendFileSync,
	existsSync,
	mkdirSync,
	readdirSync,
	readFileSync,
	realpathSync,
	writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { VERSION } from "#node/version.ts";
import { run } from "../../containers/programs.ts";

const ROOT = join(import.meta.dirname, "../../..");
const TIMEOUT_MS = 420_000;
const POLL_MS = 200;
const LIST_JOBS = `
import althing_node, importlib.util
assert importlib.util.find_spec("numpy") is None
print(*(job["state"] for job in althing_node.connect().job.list()["jobs"]))`;
const LOCATE_SDK = "import althing_node; print(althing_node.__file__)";

/** A virtual environment, whose programs get an empty PATH and a home directory of their own. */
class Environment {
	readonly home: string;
	readonly prefix: string;

	constructor(home: string) {
		this.home = home;
		this.prefix = join(home, "venv");
	}

	get options() {
		const env = { PATH: "", HOME: this.home, ALTHING_SYSTEM_ROOT: this.home };
		return { cwd: this.home, env: { ...env, ALTHING_PASSPHRASE: "the passphrase of a trial" } };
	}

	locate(program: string): string {
		return join(this.prefix, "bin", program);
	}

	async run(program: string, ...args: string[]): Promise<string> {
		const options = { ...this.options, timeout: TIMEOUT_MS };
		return (await promisify(execFile)(this.locate(program), args, options)).stdout.trim();
	}

	pip(...args: string[]): Promise<string> {
		return this.run("python", "-m", "pip", "--disable-pip-version-check", ...args);
	}

	/** Lists the files and folders that are named after the project. */
	listOurFiles(): string[] {
		return readdirSync(this.prefix, { recursive: true, encoding: "utf8" }).filter((path) =>
			/althing/.test(path),
		);
	}
}

/** @param folder a new folder, whose path is short enough for a Unix socket */
export async function tryWheel(wheels: readonly string[], folder: string): Promise<void> {
	mkdirSync(folder);
	const environment = new Environment(folder);
	await run("python3", ["-I", "-m", "venv", environment.prefix]);
	const records = gunzipSync(readFileSync(join(ROOT, "data/breast-cancer.csv.gz")));
	writeFileSync(join(folder, "patients.csv"), records);

	const startedMs = performance.now();
	const formatElapsed = () => `${Math.round((performance.now() - startedMs) / 1000)} s`;
	await environment.pip("install", "--no-index", ...wheels);
	const installed = formatElapsed();
	await environment.run("althing", "train", "patients.csv", "--label", "diagnosis", "--epsilon", "2");
	console.log(`wheel: installed after ${installed}, and a first model after ${formatElapsed()}`);

	await assert.rejects(environment.run("althing", "--no-such-option"), { code: 2 });
	await callNode(environment);
	await installBesideSdk(environment, wheels);
	assert.deepEqual(environment.listOurFiles(), [], "files that pip has left behind");
	assert.ok(existsSync(join(folder, ".althing/keystore")));
}

/** Starts the node in the foreground, calls it from the SDK, and stops it with a signal. */
async function callNode(environment: Environment): Promise<void> {
	// Another node on this machine may have the default port.
	appendFileSync(join(environment.home, ".althing/node.yaml"), "health: {port: 0}\n");
	const node = spawn(environment.locate("althing"), ["start"], {
		...environment.options,
		stdio: ["ignore", "ignore", "pipe"],
		timeout: TIMEOUT_MS,
	});
	const log = text(node.stderr);
	const exited = once(node, "exit");
	try {
		while (!existsSync(join(environment.home, ".althing/rpc.sock"))) {
			if (node.exitCode !== null || node.signalCode !== null) assert.fail(`The node ended: ${await log}`);
			await delay(POLL_MS);
		}
		assert.match(realpathSync(`/proc/${node.pid}/exe`), /althing_runtime\/runtime\/node$/);
		assert.match(await environment.run("python", "-c", LIST_JOBS), /^completed( completed)*$/);
	} finally {
		node.kill("SIGTERM");
		await exited;
	}
	assert.equal(node.exitCode, 0, await log);
}

/** Installs and removes the SDK's own distribution and the wheel, each while the other is there. Leaves neither. */
async function installBesideSdk(environment: Environment, wheels: readonly string[]): Promise<void> {
	// Building it takes its build backend from an index, so pip needs this process's settings.
	const installSdk = () =>
		run(environment.locate("python"), ["-I", "-m", "pip", "install", "--no-deps", join(ROOT, "sdk/python")]);
	const locateSdk = () => environment.run("python", "-c", LOCATE_SDK);

	await installSdk();
	assert.match(await locateSdk(), /site-packages\/althing_node\//);
	await environment.pip("uninstall", "--yes", "althing-runtime", "althing");
	assert.match(await locateSdk(), /site-packages\/althing_node\//);

	await environment.pip("install", "--no-index", "--no-compile", ...wheels);
	await environment.pip("uninstall", "--yes", "althing-node");
	assert.match(await locateSdk(), /site-packages\/althing_runtime\//);
	assert.equal(await environment.run("althing", "--version"), VERSION);
	await environment.pip("uninstall", "--yes", "althing-runtime", "althing");
}

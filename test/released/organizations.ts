/** The data directories that a released version left behind, unpacked, with the current daemons on them. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { parseDocument } from "yaml";
import { createOutput } from "../../node/cli/common/output.ts";
import { createSession, type GlobalOptions } from "../../node/cli/common/session.ts";
import { buildProgram } from "../../node/cli/main.ts";
import { DATASETS } from "../../node/data/registered.ts";
import type { FileLocation } from "../../node/data/sources/location.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { freePort } from "../../node/network/freePort.ts";
import { createRpcClient, type RpcClient } from "../../node/rpc/client.ts";
import { openStore, STORE_FOLDER } from "../../node/store/store.ts";
import { type ReleasedCommit, UNPACKED_AT } from "./commits.ts";

const DAEMONS = fileURLToPath(new URL("./daemons.ts", import.meta.url));
const FENCE = new URL("./onlyPorts.mjs", import.meta.url);
const CLOCK = new URL("./shiftedClock.mjs", import.meta.url);

export class ReleasedOrganizations {
	readonly #home: string;
	/** Folders of the archive, one an organization. */
	readonly slugs: readonly string[];
	#process: ChildProcess | undefined;
	#clockOffsetMs = 0;

	private constructor(home: string, slugs: readonly string[]) {
		this.#home = home;
		this.slugs = slugs;
	}

	/** Unpacks a fresh copy of `test/released/<commit>/organizations.tar.gz`, to run `slugs` or all of it. */
	static async unpack(commit: ReleasedCommit, slugs?: readonly string[]): Promise<ReleasedOrganizations> {
		const archive = fileURLToPath(new URL(`./${commit}/organizations.tar.gz`, import.meta.url));
		return ReleasedOrganizations.unpackArchive(archive, UNPACKED_AT[commit], slugs);
	}

	/** @param date the date that the daemons see */
	static async unpackArchive(
		archive: string,
		date: string,
		slugs?: readonly string[],
	): Promise<ReleasedOrganizations> {
		const home = await mkdtemp(join(tmpdir(), "althing-released-"));
		await promisify(execFile)("tar", ["-xzf", archive, "-C", home]);
		// What lies beside them later is no organization.
		const organizations = new ReleasedOrganizations(home, slugs ?? (await readdir(home)));
		organizations.setDate(date);
		return organizations;
	}

	path(slug: string, ...rest: string[]): string {
		return join(this.#home, slug, ...rest);
	}

	/**
	 * Starts every organization's daemon on a free port of its own.
	 * @param peers where each finds the others, by slug; left out, each stays alone
	 */
	async start(peers: Readonly<Record<string, string>> = {}): Promise<void> {
		const ports = new Map<string, number>();
		for (const slug of this.slugs) ports.set(slug, await freePort());
		for (const slug of this.slugs) {
			const others = Object.entries(peers).filter(([other]) => other !== slug);
			await this.#setNetwork(slug, {
				listen: [address(ports.get(slug))],
				bootstrap: others.map(([other, id]) => `${address(ports.get(other))}/p2p/${id}`),
			});
		}
		const reachable = Object.keys(peers).map((slug) => ports.get(slug));
		const log = openSync(this.#log, "w", 0o600);
		const child = spawn(
			process.execPath,
			[
				"--import",
				`${FENCE}?ports=${reachable}`,
				"--import",
				`${CLOCK}?offsetMs=${this.#clockOffsetMs}`,
				DAEMONS,
				...this.slugs.map((slug) => this.path(slug, "node")),
			],
			{ stdio: ["ignore", log, log, "ipc"] },
		);
		this.#process = child;
		const first = await Promise.race([once(child, "message"), once(child, "exit")]);
		if (first[0] !== "started") throw new Error(`they did not start:\n${await this.logTail()}`);
	}

	/** Sets the date that the daemons see from their next start on. */
	setDate(date: string): void {
		this.#clockOffsetMs = Date.parse(date) - Date.now();
	}

	/**
	 * Registers each node's CSV file of a dataset at its present path, as its operator would.
	 * @returns peer ids by slug
	 */
	async registerMoved(name: string): Promise<Record<string, string>> {
		const peers: Record<string, string> = {};
		for (const slug of this.slugs) {
			const client = await this.client(slug);
			const { description, records, mapping } = await client.call("data.show", { name });
			await client.call("data.remove", { name });
			await client.call("data.add", {
				name,
				path: this.path(slug, `${name}.csv`),
				description: description === "inline" ? records! : description,
				...(mapping && { mapping }),
			});
			peers[slug] = (await client.call("node.status", {})).peer;
		}
		return peers;
	}

	/**
	 * Stops the nodes, and points each registration of a dataset at its unpacked file, as if the file had never moved.
	 * Registering it again would end the standing approvals for it.
	 * @returns peer ids by slug
	 */
	async stopAndRelocate(name: string): Promise<Record<string, string>> {
		await this.stop();
		const peers: Record<string, string> = {};
		for (const slug of this.slugs) {
			const directory = this.path(slug, "node");
			const passphrase = (await readFile(this.path(slug, "passphrase"), "utf8")).trim();
			const { storeKey, peer } = await openKeystore({ directory, passphrase });
			peers[slug] = peer;

			const store = await openStore({
				directory: join(directory, STORE_FOLDER),
				key: storeKey,
				mustExist: true,
			});
			try {
				const datasets = store.collection(DATASETS);
				const [dataset, path] = [(await datasets.get(name))!, this.path(slug, `${name}.csv`)];
				await datasets.put(name, {
					...dataset,
					path,
					inMemory: { ...(dataset.inMemory as FileLocation), path },
				});
			} finally {
				await store.close();
			}
		}
		return peers;
	}

	/** SIGTERM; resolves when all have stopped. */
	async stop(): Promise<void> {
		await this.#end("SIGTERM");
	}

	async end(): Promise<void> {
		await this.#end("SIGKILL");
		await rm(this.#home, { recursive: true, force: true });
	}

	async logTail(): Promise<string> {
		return (await readFile(this.#log, "utf8")).split("\n").slice(-20).join("\n");
	}

	/** With the admin token that the data directory came with. */
	async client(slug: string): Promise<RpcClient> {
		const token = (await readFile(this.path(slug, "node", "admin.token"), "utf8")).trim();
		return createRpcClient({ endpoint: { socketPath: this.path(slug, "node", "rpc.sock") }, token });
	}

	/** What `althing <command> --json` prints for this organization, from the command line's own code. */
	async answer(slug: string, command: string, options: readonly string[] = []): Promise<unknown> {
		const printed: string[] = [];
		const stdout = { write: (text: string) => printed.push(text) };
		const out = createOutput(true, { stdout, stderr: { write: () => true } });
		const program = buildProgram((bound, handler) => {
			bound.action(async () => {
				const session = createSession(bound.optsWithGlobals<GlobalOptions>(), out);
				await handler(session, bound.args, bound.opts());
			});
		});
		const global = ["--data-dir", this.path(slug, "node"), ...options, "--json"];
		await program.parseAsync([...global, ...command.split(" ")], { from: "user" });
		return JSON.parse(printed.join(""));
	}

	get #log(): string {
		return join(this.#home, "daemons.log");
	}

	async #end(signal: NodeJS.Signals): Promise<void> {
		const child = this.#process;
		if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
		const ended = once(child, "exit");
		child.kill(signal);
		await ended;
	}

	/** Everything else in the organization's configuration stays as it was written. */
	async #setNetwork(slug: string, network: { listen: string[]; bootstrap: string[] }): Promise<void> {
		const path = this.path(slug, "node", "node.yaml");
		const document = parseDocument(await readFile(path, "utf8"));
		for (const [key, value] of Object.entries(network)) document.setIn(["network", key], value);
		await writeFile(path, document.toString());
	}
}

function address(port: number | undefined): string {
	return `/ip4/127.0.0.1/tcp/${port}`;
}

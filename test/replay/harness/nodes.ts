/** Whole daemons in this process. A federation is founded once; every run starts from a copy of its directories. */
import { cp, mkdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { stringify } from "yaml";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import type { DatasetDetail } from "#node/api/data/datasets.ts";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { startDaemon } from "#node/daemon/daemon.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { techniqueNames } from "#src/catalog/techniques.ts";
import { characteristicsAt } from "../../generated/generator/admission.ts";
import type { Row, Table } from "../cases/tables.ts";
import { world } from "../process/network.ts";
import { nodeContext } from "../process/nodeContext.ts";
import { reseed } from "../process/randomness.ts";

export const TABLE_FILE = "records.csv";
const PASSPHRASE = "a passphrase for tests";
const DEADLINE_MS = 240_000;
/** Each look costs the node CPU time, so the pauses grow during a long wait. */
const POLL_MS = { first: 15, longest: 150 };

export interface Node {
	readonly peer: string;
	readonly directory: string;
	/** The operator, who may see the node's own records. */
	readonly admin: RpcClient;
	readonly stopped: Promise<number>;
}

export interface Membership {
	/** 1 for a node outside any federation. */
	readonly members: number;
	/** Members that the charter assumes corrupt. */
	readonly corrupt: number;
}

/** Resolves with the first answer that is neither undefined nor false. Not every awaited state has an event. */
export async function until<T>(what: string, look: () => Promise<T | false | undefined>): Promise<T> {
	let pauseMs = POLL_MS.first;
	for (const deadline = performance.now() + DEADLINE_MS; performance.now() < deadline;) {
		const found = await look();
		if (found !== undefined && found !== false) return found;
		await setTimeout(pauseMs);
		pauseMs = Math.min(1.2 * pauseMs, POLL_MS.longest);
	}
	throw new Error(`not in time: ${what}`);
}

export function clientOf(directory: string, token: string): RpcClient {
	return createRpcClient({ endpoint: { socketPath: join(directory, "rpc.sock") }, token });
}

export class Nodes {
	readonly #folder: string;
	readonly #mlflowUrl: string;
	readonly #founded = new Set<string>();
	#running: Node[] = [];

	/** @param mlflowUrl of the server that the first node reports to */
	constructor(folder: string, mlflowUrl: string) {
		this.#folder = folder;
		this.#mlflowUrl = mlflowUrl;
	}

	/** Starts the nodes in the state after their founding, with the same randomness every time. */
	async start(membership: Membership): Promise<readonly Node[]> {
		const saved = join(this.#folder, `${membership.members}-${membership.corrupt}`);
		const live = join(this.#folder, "live");
		if (!this.#founded.has(saved)) {
			await this.#found(membership, live);
			await cp(live, saved, { recursive: true });
			this.#founded.add(saved);
		}
		await rm(live, { recursive: true, force: true });
		await cp(saved, live, { recursive: true });
		reseed("run");
		return await this.#startAll(membership.members, live);
	}

	async stop(): Promise<void> {
		const stopping = this.#running.splice(0).map(async ({ admin, stopped }) => {
			await admin.call("node.stop", {});
			await stopped;
		});
		await Promise.all(stopping);
	}

	async #found({ members, corrupt }: Membership, live: string): Promise<void> {
		reseed("founding");
		await rm(live, { recursive: true, force: true });
		for (let index = 0; index < members; index++) await this.#initialize(join(live, `${index}`), index);
		const [founder, ...others] = (await this.#startAll(members, live)) as [Node, ...Node[]];
		if (others.length > 0) {
			await founder.admin.call("federation.create", { name: "audit", rules: rulesFor(members, corrupt) });
			for (const [index, { admin }] of others.entries()) {
				const { ticket } = await founder.admin.call("federation.invite", {
					organization: `Org ${index + 1}`,
				});
				await Promise.all([admin.call("federation.join", { ticket }), this.#untilMembers(index + 2)]);
				const { charterHash } = await admin.call("federation.show", {});
				await admin.call("federation.confirm", { charterHash });
			}
			for (const { admin } of this.#running)
				await until("the threshold key", async () => {
					const { key } = await admin.call("keys.show", {});
					return key?.holders.filter(({ ready }) => ready).length === members;
				});
		}
		await this.stop();
	}

	async #untilMembers(members: number): Promise<void> {
		for (const { admin } of this.#running.slice(0, members))
			await until(`${members} members`, async () => {
				// The simulated network looks at the charters again only when it is told to.
				world.changed();
				const { ready, connectedPeers } = await admin.call("node.status", {});
				return ready && connectedPeers === members - 1;
			});
	}

	async #initialize(directory: string, index: number): Promise<void> {
		await mkdir(directory, { recursive: true, mode: 0o700 });
		await createKeystore({ directory, passphrase: PASSPHRASE, cost: WEAK_PASSPHRASE_COST_FOR_TESTS });
		const configuration = {
			organization: { name: `Org ${index}`, characteristics: characteristicsAt(index) },
			health: { port: 0 },
			policy: {
				autoApproveJobs: true,
				exactDisclosures: "allow",
				autoApproveMembers: true,
				techniques: techniqueNames,
				maximumEpsilon: 100,
				maximumDelta: 1e-5,
				maximumParameters: 10_000_000,
				maximumMemoryMiB: 8192,
			},
			budgets: { epsilon: 24, delta: 1e-4 },
			log: { level: "error" },
			...(index === 0 ? { mlflow: { url: this.#mlflowUrl, allowPrivate: true } } : {}),
		};
		await writeFile(join(directory, "node.yaml"), stringify(configuration), { mode: 0o600 });
	}

	async #startAll(members: number, live: string): Promise<readonly Node[]> {
		const starting = Array.from({ length: members }, async (_, index): Promise<Node> => {
			const directory = join(live, `${index}`);
			const { stopped, status } = await nodeContext.run(index, () =>
				startDaemon({ dataDirectory: directory, passphrase: PASSPHRASE }),
			);
			const token = (await readFile(join(directory, "admin.token"), "utf8")).trim();
			return { peer: status.peer, directory, stopped, admin: clientOf(directory, token) };
		});
		this.#running = await Promise.all(starting);
		return this.#running;
	}
}

function rulesFor(members: number, corrupt: number): Record<string, unknown> {
	return {
		assumedCorruptFraction: Math.min(1 / 3, (corrupt + 0.5) / members),
		minimumCohort: Math.min(3, members),
		...(members === 2 && { sumsOfTwo: true }),
		minimumSurvivorFraction: 0.6,
		privacyFloor: {
			maximumEpsilon: 100,
			requireDifferentialPrivacy: false,
			techniques: ["distributed_gaussian", "site_gaussian", "none"],
		},
	};
}

/** Writes a table into the node's directory, always under the same name and date. @returns its path */
export async function writeTable({ directory }: Node, { header, rows, isJson }: Table): Promise<string> {
	const path = join(directory, TABLE_FILE);
	const parseCell = (cell: string) => (/^(?:".*"|[1-9]\d*\.\d+)$/.test(cell) ? JSON.parse(cell) : cell);
	const writeJson = (row: Row) =>
		JSON.stringify(Object.fromEntries(header.map((name, i) => [name, parseCell(`${row[i]}`)])));
	const lines = isJson ? rows.map(writeJson) : [header, ...rows].map((row) => row.join(","));
	await writeFile(path, `${lines.join("\n")}\n`);
	await utimes(path, 1e9, 1e9);
	return path;
}

/** Registers a table under its schema's name. @returns the exact sizes, which the operator alone sees */
export async function register(node: Node, table: Table): Promise<DatasetDetail> {
	const { description, registration } = table;
	const path = await writeTable(node, table);
	return addDataset(node.admin, {
		name: description.name,
		path,
		// A neighboring table may repeat a key, which would otherwise stop the registration.
		description: { ...description, person: description.person ?? false },
		accept: true,
		...registration,
	});
}

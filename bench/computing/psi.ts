/**
 * Measures the per-key cost of PSI for one organization, compared with @openmined/psi.js if it is available.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { merkleTree } from "../../crypto/primitives/merkle.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { TAG_BYTES, tagsOf } from "../../crypto/psi/commonTags.ts";
import { POINT_BYTES } from "../../crypto/psi/x25519Points.ts";
import { CHUNK_KEYS } from "../../protocols/psi/index.ts";
import type { LocalJob } from "../../src/jobs/localJob.ts";
import type { PsiPlan } from "../../src/techniques/psi/countNoise.ts";
import { ChunkFile } from "../../src/techniques/psi/lists/chunkFile.ts";
import { type CommonRecords, writeCommonRecords } from "../../src/techniques/psi/lists/commonRecords.ts";
import { hashesFrom, type KeyHashing, listKeys } from "../../src/techniques/psi/lists/keyList.ts";
import { type PsiJob, psiJobSchema } from "../../src/techniques/psi/specification.ts";
import { psiWorkerTasks, type TagFiles } from "../../src/techniques/psi/workerTasks.ts";
import type { Bench, Table } from "../bench.ts";
import { compareMany } from "./multiPartyPsi.ts";

/** CPU time, which excludes other load on the machine. */
async function seconds<T>(step: () => T | Promise<T>): Promise<{ readonly value: T; readonly cpu: number }> {
	const before = process.cpuUsage();
	const value = await step();
	const { user, system } = process.cpuUsage(before);
	return { value, cpu: (user + system) / 1e6 };
}

const keysOf = (organization: string, count: number) =>
	Array.from({ length: count }, (_, i) => (i % 2 === 0 ? `patient ${i}` : `${organization} ${i}`));

interface Answer {
	readonly elements: Uint8Array;
	readonly proof: Uint8Array;
}

/** An organization whose data is stored on disk, as at a node. */
class Organization {
	readonly job: LocalJob<PsiJob, PsiPlan>;
	readonly files: TagFiles;
	readonly #keys: readonly string[];
	readonly #hashing: KeyHashing;
	readonly #blind = randomBytes(32);
	readonly #directory: string;
	/** Chunks of the list. */
	#chunks = 0;
	#records = 0;

	constructor(name: string, count: number, context: Uint8Array, protocol: PsiJob["protocol"] = "x25519") {
		const data = { set: "keys", maximumRecords: count };
		const privacy = { mechanism: "none" };
		const spec = psiJobSchema.parse({ name, technique: "psi", protocol, data, privacy });
		this.job = { spec, plan: null } as LocalJob<PsiJob, PsiPlan>;
		this.#keys = keysOf(name, count);
		this.#hashing = { context, forms: spec.keys };
		this.#directory = mkdtempSync(join(tmpdir(), "althing-psi-"));
		const [others, own, sorted] = ["others", "own", "sorted"].map((file) => join(this.#directory, file));
		this.files = { others, own, sorted, chunkKeys: CHUNK_KEYS, directory: this.#directory } as TagFiles;
	}

	async list(): Promise<void> {
		const told = { self: true, other: true };
		const { maximumRecords } = this.job.spec.data;
		const request = { directory: this.#directory, maximumRecords, noise: null, place: 0, told };
		const { keys, records } = await listKeys(this.#blocks(), { ...request, ...this.#hashing });
		this.#chunks = Math.ceil(keys / CHUNK_KEYS);
		this.#records = records;
	}

	async blind(): Promise<Uint8Array[]> {
		const points: Uint8Array[] = [];
		for (let chunk = 0; chunk < this.#chunks; chunk++) {
			const hashes = await hashesFrom(this.#directory, chunk * CHUNK_KEYS, CHUNK_KEYS);
			points.push((await psiWorkerTasks.blind(this.job, { blind: this.#blind, hashes })).result);
		}
		return points;
	}

	async blindAgain(others: readonly Uint8Array[]): Promise<Uint8Array[]> {
		const tags: Uint8Array[] = [];
		for (const points of others)
			tags.push((await psiWorkerTasks.blindAgain(this.job, { blind: this.#blind, points })).result);
		return tags;
	}

	/** Like {@link blindAgain}, but with proofs, for the party that has committed to these points. */
	async answer(others: readonly Uint8Array[]): Promise<Answer[]> {
		const tree = merkleTree(others);
		const theirs = { root: tree.root, chunks: others.length };
		const answers: Answer[] = [];
		for (const [chunk, points] of others.entries()) {
			const about = { exchange: this.#hashing.context, prover: "", chunk };
			const task = { blind: this.#blind, points, path: tree.proof(chunk), theirs, about };
			answers.push((await psiWorkerTasks.answer(this.job, task)).result);
		}
		return answers;
	}

	/**
	 * @param shown this organization's keys
	 * @param by the organization that answered
	 * @returns the tags
	 */
	async confirm(
		shown: readonly Uint8Array[],
		answers: readonly Answer[],
		by: Organization,
	): Promise<Uint8Array[]> {
		const key = (await psiWorkerTasks.keyOf(by.job, { blind: by.#blind })).result;
		const tags: Uint8Array[] = [];
		for (const [chunk, answer] of answers.entries()) {
			const about = { exchange: this.#hashing.context, prover: "", chunk };
			const task = { points: shown[chunk] as Uint8Array, ...answer, key, about };
			tags.push((await psiWorkerTasks.confirm(this.job, task)).result);
		}
		return tags;
	}

	async compare(own: readonly Uint8Array[], others: readonly Uint8Array[]): Promise<CommonRecords> {
		for (const [path, chunks] of [
			[this.files.own, own],
			[this.files.others, others],
		] as const) {
			const file = await ChunkFile.open(path, CHUNK_KEYS * TAG_BYTES);
			for (const [chunk, tags] of chunks.entries()) await file.write(chunk, tags);
			await file.close();
		}
		return this.#write((await psiWorkerTasks.match(this.job, this.files)).result);
	}

	/** Hashes of all keys. */
	hashes(): Promise<Uint8Array> {
		return hashesFrom(this.#directory, 0, this.#chunks * CHUNK_KEYS);
	}

	/** @param common a bitmap of the indices of this organization's keys in the intersection */
	#write(common: Uint8Array): Promise<CommonRecords> {
		const request = { directory: this.#directory, records: this.#records, common, ...this.#hashing };
		return writeCommonRecords(this.#blocks(), { ...request, path: join(this.#directory, "common.csv") });
	}

	remove(): void {
		rmSync(this.#directory, { recursive: true });
	}

	async *#blocks(): AsyncIterable<readonly string[]> {
		for (let from = 0; from < this.#keys.length; from += 2048) yield this.#keys.slice(from, from + 2048);
	}
}

/** Measures one organization's side of an exchange with another that has the same number of keys. */
export async function curveRow(
	count: number,
	protocol: "x25519" | "ristretto255",
): Promise<Table["rows"][number]> {
	const context = randomBytes(32);
	const [one, other] = ["a", "b"].map((name) => new Organization(name, count, context, protocol)) as [
		Organization,
		Organization,
	];
	try {
		const listed = await seconds(() => one.list());
		await other.list();
		const blinded = await seconds(() => one.blind());
		const shown = await other.blind();
		const again = await seconds<readonly Uint8Array[] | readonly Answer[]>(() =>
			protocol === "x25519" ? one.blindAgain(shown) : one.answer(shown),
		);
		const own =
			protocol === "x25519" ? await other.blindAgain(blinded.value) : await other.answer(blinded.value);
		const confirmed = await seconds(() => (areTags(own) ? own : one.confirm(blinded.value, own, other)));
		const others = areTags(again.value)
			? again.value
			: again.value.map(({ elements }) => tagsOf(elements, POINT_BYTES));
		const compared = await seconds(() => one.compare(confirmed.value, others));
		const total = listed.cpu + blinded.cpu + again.cpu + confirmed.cpu + compared.cpu;
		const each = (cpu: number) => Number(((cpu * 1e6) / count).toFixed(1));
		return {
			keys: count,
			common: compared.value.matches,
			"hash, µs a key": each(listed.cpu),
			"blind, µs a key": each(blinded.cpu),
			"blind the other's, µs a key": each(again.cpu),
			"check proofs, µs a key": each(confirmed.cpu),
			"compare and list, µs a key": each(compared.cpu),
			"CPU s for a million": Number(((total / count) * 1e6).toFixed(0)),
		};
	} finally {
		one.remove();
		other.remove();
	}
}

function areTags(list: readonly (Uint8Array | Answer)[]): list is readonly Uint8Array[] {
	return list[0] instanceof Uint8Array;
}

/** Measures multi-party PSI among three organizations. */
async function manyRow(count: number): Promise<Table["rows"][number]> {
	const context = randomBytes(32);
	const all = ["a", "b", "c"].map((name) => new Organization(name, count, context));
	try {
		for (const one of all) await one.list();
		const { common, hub, other } = compareMany(await Promise.all(all.map((one) => one.hashes())));
		const each = (amount: number) => Number((amount / count).toFixed(1));
		return {
			keys: count,
			common,
			"who finds them, µs a key": each(hub.cpuSeconds * 1e6),
			"each other one, µs a key": each(other.cpuSeconds * 1e6),
			"bytes a key between the two": each(hub.sentBytes + other.sentBytes),
		};
	} finally {
		for (const one of all) one.remove();
	}
}

/**
 * Each party learns which of its keys a threshold number of parties hold. It acts as the receiver once, and
 * as a sender for every other party.
 */
async function enoughRow(
	count: number,
	organizations: number,
	atLeast: number,
): Promise<Table["rows"][number]> {
	const context = randomBytes(32);
	const all = Array.from({ length: organizations }, (_, i) => new Organization(`${i}`, count, context));
	try {
		for (const one of all) await one.list();
		const hashes = await Promise.all(all.map((one) => one.hashes()));
		const { common, hub, other } = compareMany(hashes, atLeast);
		const others = organizations - 1;
		return {
			organizations,
			"at least": atLeast,
			keys: count,
			found: common,
			"µs a key": Math.round(((hub.cpuSeconds + others * other.cpuSeconds) / count) * 1e6),
			"of these, to find them": Math.round((hub.cpuSeconds / count) * 1e6),
			"sent bytes a key": Math.round((others * (hub.sentBytes + other.sentBytes)) / count),
		};
	} finally {
		for (const one of all) one.remove();
	}
}

/** The part of @openmined/psi.js 2 that is measured. */
interface OpenMined {
	readonly dataStructure: { readonly Raw: unknown };
	readonly server: { createWithNewKey(reveal: boolean): OpenMinedServer };
	readonly client: { createWithNewKey(reveal: boolean): OpenMinedClient };
}
interface OpenMinedServer {
	createSetupMessage(falsePositives: number, clients: number, keys: readonly string[], as: unknown): unknown;
	processRequest(request: unknown): unknown;
}
interface OpenMinedClient {
	createRequest(keys: readonly string[]): unknown;
	getIntersection(setup: unknown, response: unknown): readonly number[];
}

/** Measures both sides, of which one learns the result. */
export async function openMinedRow(folder: string, count: number): Promise<Table["rows"][number]> {
	const load = createRequire(import.meta.url)(resolve(folder)) as () => Promise<OpenMined>;
	const psi = await load();
	const [server, client] = [psi.server.createWithNewKey(true), psi.client.createWithNewKey(true)];
	const { value, cpu } = await seconds(() => {
		const setup = server.createSetupMessage(0.001, count, keysOf("a", count), psi.dataStructure.Raw);
		return client.getIntersection(setup, server.processRequest(client.createRequest(keysOf("b", count))));
	});
	return {
		keys: count,
		common: value.length,
		"CPU s for a million, both sides": Number(((cpu / count) * 1e6).toFixed(0)),
	};
}

type Options = {
	readonly keys: readonly number[];
	readonly many: readonly number[];
	readonly enough: readonly number[];
	readonly openmined: string;
};

export const psi: Bench<Options> = {
	name: "psi",
	summary: "cost of private set intersection (PSI) per organization",
	options: {
		keys: { description: "keys per organization, half of them in the intersection", default: [10_000] },
		many: { description: "keys for three-party PSI", default: [10_000] },
		enough: { description: "keys for threshold PSI", default: [2000] },
		openmined: { description: "folder of the package @openmined/psi.js, to measure beside it", default: "" },
	},
	libraries: ["libsodium-wrappers-sumo"],
	notes: ["Both organizations learn the result; each does what one row says. Nothing is sent."],
	run: async ({ keys, many, enough, openmined }) => {
		const rows: Table["rows"][number][] = [];
		for (const count of keys) rows.push(await curveRow(count, "x25519"));
		const proven: Table["rows"][number][] = [];
		for (const count of keys) proven.push(await curveRow(count, "ristretto255"));
		const ofMany: Table["rows"][number][] = [];
		for (const count of many) ofMany.push(await manyRow(count));
		const ofEnough: Table["rows"][number][] = [];
		for (const count of enough)
			for (const [organizations, atLeast] of [
				[3, 2],
				[5, 3],
				[10, 5],
			] as const)
				ofEnough.push(await enoughRow(count, organizations, atLeast));
		const tables: Table[] = [
			{ title: "x25519, one organization", rows },
			{ title: "ristretto255, one organization", rows: proven },
			{ title: "shares_of_zero, of three organizations", rows: ofMany },
			{ title: "shares_of_zero with results.atLeast, one organization", rows: ofEnough },
		];
		if (openmined === "") return tables;
		const others: Table["rows"][number][] = [];
		for (const count of keys) others.push(await openMinedRow(openmined, count));
		return [...tables, { title: "@openmined/psi.js", rows: others }];
	},
};

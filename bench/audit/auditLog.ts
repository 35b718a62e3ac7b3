/** Benchmarks the audit log of a store on this machine's disk: writing, start-up and searching. */
import { mkdtemp, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { summariseInThread } from "../../node/budget/summaries.ts";
import { openStore, type Store } from "../../node/store/index.ts";
import type { NewEntry } from "../../src/audit/entry.ts";
import type { Bench, Table } from "../bench.ts";

type Options = Readonly<Record<"entries" | "batch", readonly number[]>>;

const ROUNDS_OF_A_JOB = 1000;

export const auditLog: Bench<Options> = {
	name: "audit-log",
	summary: "write throughput, start-up and search time of a long audit log",
	options: {
		entries: { description: "entries in the log", default: [1_000_000] },
		batch: { description: "entries that are written together", default: [1000] },
	},
	libraries: [],
	notes: [
		"Entries are releases of rounds, about 400 bytes each. A batch is on the disk (fsync) before the next one begins. Processor time includes sealing, archiving and the thread that writes summaries.",
		`The start opens the whole store. The search finds the ${ROUNDS_OF_A_JOB} entries of a job in the middle of the log.`,
	],
	async run({ entries, batch }) {
		const rows: Table["rows"][number][] = [];
		for (const size of entries) {
			for (const together of batch) {
				const directory = await mkdtemp(join(tmpdir(), "althing-bench-log-"));
				rows.push(
					await measure(directory, size, Math.max(1, together)).finally(() =>
						rm(directory, { recursive: true }),
					),
				);
			}
		}
		return [{ title: "audit log", rows }];
	},
};

async function measure(directory: string, entries: number, batch: number) {
	const options = { directory, key: randomBytes(32), summarise: summariseInThread(console.error) };
	const empty = await openStore(options);
	const writing = await timed(() => fill(empty, entries, batch));
	const start = await timed(() => openStore(options));
	const store = start.result;
	const search = await timed(() => Array.fromAsync(store.audit.entries({ job: jobOf(entries / 2) })));
	await store.close();
	const files = await Promise.all(["journal", "journal.archive"].map((name) => stat(join(directory, name))));
	return {
		entries,
		batch,
		"entries/s": Math.round(entries / writing.seconds),
		"entries/CPU s": Math.round(entries / writing.cpuSeconds),
		"disk bytes/entry": Math.round(files.reduce((sum, { size }) => sum + size, 0) / entries),
		"start CPU ms": Math.round(1000 * start.cpuSeconds),
		"search CPU ms": Math.round(1000 * search.cpuSeconds),
		found: search.result.length,
		"peak MiB": Math.round(process.resourceUsage().maxRSS / 1024),
	};
}

async function fill(store: Store, entries: number, batch: number): Promise<void> {
	for (let first = 0; first < entries; first += batch) {
		const length = Math.min(batch, entries - first);
		await Promise.all(Array.from({ length }, (_, i) => store.audit.append(release(first + i))));
	}
	await store.close();
}

function jobOf(index: number): string {
	return `${Math.floor(index / ROUNDS_OF_A_JOB)}`.padEnd(64, "f");
}

function release(index: number): NewEntry {
	const [job, round] = [jobOf(index), index % ROUNDS_OF_A_JOB];
	const paid = {
		mechanism: "distributed_gaussian",
		chargeIds: [`${job}/${round}/train`],
		epsilonSpent: Math.sqrt(round) / 10,
	};
	return {
		type: "release.made",
		job,
		dataset: "adult",
		facts: { kind: "round", round, contributors: 5, contributed: true, ...paid },
	};
}

async function timed<Result>(work: () => Promise<Result>) {
	const [startMs, before] = [performance.now(), process.cpuUsage()];
	const result = await work();
	const { user, system } = process.cpuUsage(before);
	return { result, seconds: (performance.now() - startMs) / 1000, cpuSeconds: (user + system) / 1e6 };
}

/**
 * Checks `althing job plan`: runs jobs under every eligible protocol, and counts how often the planner chose
 * the fastest.
 */
import { join } from "node:path";
import { merkleTree } from "../../crypto/primitives/merkle.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { compareProtocols, type OpenJob } from "../../src/catalog/protocolChoice.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { gather } from "../../src/data/dataset.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import { cpuSecondsOf, type Effort, type Link, secondsOf } from "../../src/jobs/effort.ts";
import type { LocalJob } from "../../src/jobs/localJob.ts";
import { garbledProgramOf } from "../../src/techniques/mpc/garbled/plan.ts";
import { partyHost, planMpc } from "../../src/techniques/mpc/plan.ts";
import { rehearse } from "../../src/techniques/mpc/rehearsal.ts";
import { programOf, type ResolvedMpcJob } from "../../src/techniques/mpc/specification.ts";
import type { PsiPlan } from "../../src/techniques/psi/countNoise.ts";
import type { PsiJob } from "../../src/techniques/psi/specification.ts";
import { psiWorkerTasks } from "../../src/techniques/psi/workerTasks.ts";
import type { Bench, Cell } from "../bench.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly keys: readonly number[];
	readonly groups: readonly number[];
	readonly roundTrips: readonly number[];
	readonly megabits: readonly number[];
}

interface Case {
	readonly name: string;
	readonly job: OpenJob;
	readonly participants: number;
	readonly records: number;
	/** Runs the job on actual records. */
	run(protocol: string): Promise<Effort>;
}

const DATA = join(import.meta.dirname, "../../data");
const SET = "breast-cancer";
const CHUNK_KEYS = 4096;

export const plan: Bench<Options> = {
	name: "plan",
	summary: "how often the planner chooses the fastest protocol",
	options: {
		keys: { description: "keys per organization in PSI jobs", default: [200, 3000, 30_000] },
		groups: { description: "that are compared by their sizes", default: [3, 12, 60] },
		roundTrips: { description: "round-trip times between organizations, in milliseconds", default: [1, 40] },
		megabits: { description: "a second between the organizations", default: [100] },
	},
	libraries: [],
	notes: [
		"Each job is planned, then carried out under each protocol, all parties in one process. A second of its own processor time takes a second; messages one after another and what is sent are counted, and take what the link takes.",
	],
	async run({ keys, groups, roundTrips, megabits }) {
		const cases = [...keys.map(comparedKeys), ...(await programs(groups))];
		const rows: Record<string, Cell>[] = [];
		let right = 0;
		for (const one of cases) {
			const efforts = new Map<string, Effort>();
			for (const roundTripMs of roundTrips)
				for (const megabitsPerSecond of megabits) {
					const link = { roundTripMs, megabitsPerSecond };
					const row = await planned(one, link, efforts);
					rows.push(row);
					if (row.quickest === row.planned) right += 1;
				}
		}
		return [
			{ title: "jobs", rows },
			{ title: "the planned protocol was the quickest", rows: [{ jobs: rows.length, right }] },
		];
	},
};

/** @param efforts the job's measured effort for each protocol that has been run */
async function planned(one: Case, link: Link, efforts: Map<string, Effort>): Promise<Record<string, Cell>> {
	const { job, participants, records } = one;
	const who = { participants, corruption: 0, minimumSurvivors: participants };
	const estimates = await compareProtocols(job, { who, link, records, description: undefined });
	const possible = estimates.flatMap((estimate) => ("seconds" in estimate ? [estimate] : []));
	const taken: { readonly protocol: string; readonly seconds: number }[] = [];
	for (const { protocol } of possible) {
		const effort = efforts.get(protocol) ?? (await one.run(protocol));
		efforts.set(protocol, effort);
		taken.push({ protocol, seconds: secondsOf(effort, link) });
	}
	const [quickest] = taken.toSorted((a, b) => a.seconds - b.seconds);
	const seconds = taken.map(({ protocol, seconds: real }, i) => [
		protocol,
		`${real.toPrecision(2)} (${possible[i]!.seconds.toPrecision(2)})`,
	]);
	return {
		job: one.name,
		"round trip ms": link.roundTripMs,
		planned: possible[0]!.protocol,
		quickest: quickest!.protocol,
		"seconds (planned)": seconds.map((pair) => pair.join(" ")).join(", "),
	};
}

function comparedKeys(records: number): Case {
	return {
		name: `${records} keys`,
		job: { name: "keys", technique: "psi", data: { set: "keys" }, privacy: { mechanism: "none" } },
		participants: 2,
		records,
		run: async (protocol) => {
			const hashes = randomBytes(32 * records);
			const job = { spec: { protocol } } as LocalJob<PsiJob, PsiPlan>;
			return protocol === "x25519" ? blinded(job, hashes) : proven(job, hashes);
		},
	};
}

function* chunksOf(hashes: Uint8Array): Generator<Uint8Array> {
	for (let at = 0; at < hashes.length; at += 32 * CHUNK_KEYS) yield hashes.slice(at, at + 32 * CHUNK_KEYS);
}

/** Measures one organization's work. The other does the same work concurrently. */
async function blinded(job: LocalJob<PsiJob, PsiPlan>, hashes: Uint8Array): Promise<Effort> {
	const blind = randomBytes(32);
	let bytes = 0;
	const { cpuSeconds } = await cpuSecondsOf(async () => {
		for (const chunk of chunksOf(hashes)) {
			const { result: points } = await psiWorkerTasks.blind(job, { blind, hashes: chunk });
			const { result: tags } = await psiWorkerTasks.blindAgain(job, { blind, points });
			bytes += points.length + tags.length;
		}
	});
	return { cpuSeconds, bytes, rounds: 4 };
}

async function proven(job: LocalJob<PsiJob, PsiPlan>, hashes: Uint8Array): Promise<Effort> {
	const blind = randomBytes(32);
	let bytes = 0;
	const { cpuSeconds } = await cpuSecondsOf(async () => {
		const { result: key } = await psiWorkerTasks.keyOf(job, { blind });
		const chunks: Uint8Array[] = [];
		for (const chunk of chunksOf(hashes))
			chunks.push((await psiWorkerTasks.blind(job, { blind, hashes: chunk })).result);
		const tree = merkleTree(chunks);
		const theirs = { root: tree.root, chunks: chunks.length };
		for (const [chunk, points] of chunks.entries()) {
			const about = { exchange: new Uint8Array(32), prover: "other", chunk };
			const task = { blind, points, path: tree.proof(chunk), theirs, about };
			const { elements, proof } = (await psiWorkerTasks.answer(job, task)).result;
			await psiWorkerTasks.confirm(job, { points, elements, proof, key, about });
			bytes += points.length + elements.length + proof.length;
		}
	});
	return { cpuSeconds, bytes, rounds: 5 };
}

async function programs(groups: readonly number[]): Promise<Case[]> {
	const dataset = await loadCatalogDataset(SET, DATA);
	const edges = (count: number) => Array.from({ length: count + 1 }, (_, i) => 100 + (i * 2400) / count);
	const asked = [
		{ title: "largest organization", program: { name: "largest_site" } },
		...groups.map((count) => ({
			title: `largest of ${count} groups`,
			program: { name: "largest_groups", by: [{ column: "area_mean", edges: edges(count) }], top: 3 },
		})),
	];
	return [2, 3].flatMap((participants) =>
		asked.map(({ title, program }): Case => {
			const job = {
				name: "largest",
				technique: "secure_mpc",
				data: { set: SET },
				program,
				privacy: { mechanism: "none" },
			};
			return {
				name: `${title} among ${participants}`,
				job,
				participants,
				records: dataset.rows,
				run: (protocol) => carriedOut({ ...job, protocol }, participants, dataset),
			};
		}),
	);
}

async function carriedOut(
	job: OpenJob,
	participants: number,
	dataset: Awaited<ReturnType<typeof loadCatalogDataset>>,
): Promise<Effort> {
	const spec = resolveSpecification(checkAnyJob(job)) as ResolvedMpcJob;
	const { parties, threshold } = planMpc(spec, {
		participants,
		corruption: 0,
		minimumSurvivors: participants,
	});
	const { description } = spec.data;
	const places = Array.from({ length: participants }, (_, place) => place);
	const inputs = places.map((place) => {
		const rows = Int32Array.from(
			{ length: Math.ceil((dataset.rows - place) / participants) },
			(_, i) => place + i * participants,
		);
		const records = {
			dataset: gather(dataset, rows),
			label: description.label,
			features: columnsOf(description.features),
		};
		return spec.protocol === "garbled_circuits"
			? garbledProgramOf(spec).inputs(spec.program, records)
			: programOf(spec).inputs(spec.program, records, [], description);
	});
	const hosts = await Promise.all(
		places.map((party) => partyHost({ spec, parties, participants, party, threshold })),
	);
	return rehearse(hosts, inputs);
}

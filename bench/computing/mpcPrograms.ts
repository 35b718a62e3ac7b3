/** Measures each MPC program, using the examples in configs/jobs and the bundled datasets. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { parseAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { gather } from "../../src/data/dataset.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import { scheduleOf } from "../../src/techniques/mpc/execution/schedule.ts";
import { garbledProgramOf } from "../../src/techniques/mpc/garbled/plan.ts";
import { type PartyCount, ProgramCircuit } from "../../src/techniques/mpc/garbled/programCircuit.ts";
import { circuitsOf } from "../../src/techniques/mpc/plan.ts";
import { sizedJob } from "../../src/techniques/mpc/recordCaps.ts";
import { programOf, type ResolvedMpcJob } from "../../src/techniques/mpc/specification.ts";
import { NOISE } from "../../src/techniques/mpc/stageCircuit.ts";
import type { QueryRecords } from "../../src/techniques/queries/records.ts";
import type { Bench, Cell } from "../bench.ts";
import { garbleInOneProcess } from "./garbledInOneProcess.ts";
import { computeInOneProcess } from "./partiesInOneProcess.ts";

interface Options {
	readonly [name: string]: readonly number[] | string;
	readonly jobs: string;
	readonly parties: readonly number[];
	readonly delays: readonly number[];
}

const ROOT = join(import.meta.dirname, "../..");
const JOBS = join(ROOT, "configs/jobs");

export const mpcPrograms: Bench<Options> = {
	name: "mpc-programs",
	summary: "rounds, traffic and time of the example MPC and garbled-circuit jobs",
	options: {
		jobs: { description: "regular expression for the names of the job files", default: "." },
		parties: { description: "number of parties, each with its own part of the dataset", default: [3] },
		delays: { description: "one-way latency in milliseconds", default: [0] },
	},
	libraries: [],
	notes: [
		"Rounds are messages one after another, preparation included; MB is what one party sends. Products are the random bits and the elements of products that are prepared before the inputs. All parties run in one process: CPU is that of all, divided by them.",
	],
	async run({ jobs, parties, delays }) {
		const rows: Readonly<Record<string, Cell>>[] = [];
		// No shipped dataset has the columns of the job on joined records.
		const files = readdirSync(JOBS).filter((name) => /^(mpc|garbled)-(?!joined)/.test(name));
		for (const file of files.filter((name) => new RegExp(jobs).test(name)))
			for (const count of parties)
				for (const delayMs of delays) rows.push(await costOf(file, count, delayMs));
		return [{ title: "example jobs", rows }];
	},
};

async function costOf(
	file: string,
	parties: number,
	delayMs: number,
): Promise<Readonly<Record<string, Cell>>> {
	const agreed = resolveSpecification(
		parseAnyJob(readFileSync(join(JOBS, file), "utf8"), file),
	) as ResolvedMpcJob;
	const { description } = agreed.data;
	const dataset = await loadCatalogDataset(agreed.data.set, join(ROOT, "data"));
	const sites = Array.from({ length: parties }, (_, site) => ({
		dataset: gather(
			dataset,
			Int32Array.from({ length: Math.ceil((dataset.rows - site) / parties) }, (_, i) => site + i * parties),
		),
		label: description.label,
		features: columnsOf(description.features),
	}));
	const spec = sizedJob(agreed, { largestSize: Math.ceil(dataset.rows / parties) });
	if (spec.protocol === "garbled_circuits") return garbledCostOf(file, spec, sites, delayMs);
	const totals = { rounds: 0, bytes: 0, cpuSeconds: 0, wallSeconds: 0 };
	let products = 0;
	let kept: Parameters<typeof computeInOneProcess>[3];
	for (const { circuit } of circuitsOf(spec, { parties, contributors: parties })) {
		const inputs = sites.map((records, place) => {
			const asked = circuit.instructions.flatMap((instruction, register) =>
				instruction.op === "input" && instruction.party === place
					? [{ name: instruction.name, length: circuit.lengths[register] as number }]
					: [],
			);
			const own = asked.filter(({ name }) => !name.startsWith(NOISE)).map(({ name }) => name);
			const noise = asked.filter(({ name }) => name.startsWith(NOISE));
			return {
				...programOf(spec).inputs(spec.program, records, own, description),
				...Object.fromEntries(noise.map(({ name, length }) => [name, new Float64Array(length)])),
			};
		});
		const { computed, prepared, cost } = await computeInOneProcess(circuit, inputs, delayMs, kept);
		for (const register of scheduleOf(circuit).preparations.flat())
			products += circuit.lengths[register] as number;
		kept = computed.map((one) => one.kept);
		for (const part of [prepared, cost])
			for (const key of Object.keys(totals) as (keyof typeof totals)[]) totals[key] += part[key];
	}
	return {
		job: file.replace(/\.yaml$/, ""),
		parties,
		"delay ms": delayMs,
		rounds: totals.rounds,
		products,
		MB: totals.bytes / 1e6,
		"CPU s": totals.cpuSeconds / parties,
		seconds: totals.wallSeconds,
	};
}

async function garbledCostOf(
	file: string,
	spec: ResolvedMpcJob,
	sites: readonly QueryRecords[],
	delayMs: number,
): Promise<Readonly<Record<string, Cell>>> {
	const program = garbledProgramOf(spec);
	// A median covers the records of two organizations. Any others only compute.
	const contributors = program.name === "median" ? 2 : sites.length;
	const circuit = new ProgramCircuit(contributors, sites.length as PartyCount);
	program.write(spec.program, circuit);
	const inputs = sites.map((records) => program.inputs(spec.program, records));
	const cost = await garbleInOneProcess(circuit.written(), inputs, delayMs);
	const { turns, bytes, cpuSeconds, wallSeconds } = cost;
	return {
		job: file.replace(/\.yaml$/, ""),
		parties: sites.length,
		"delay ms": delayMs,
		rounds: turns,
		products: "",
		MB: bytes / 1e6,
		"CPU s": cpuSeconds,
		seconds: wallSeconds,
	};
}

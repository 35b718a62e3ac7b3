/** Measures passes over a generated folder: on one core, on all, and on two Ray workers. */
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { canRunRay, LocalRay } from "../../testnet/ray/localRay.ts";
import type { Bench } from "../bench.ts";
import { amount, type Cells, describeRun, record } from "../results/results.ts";
import { type GeneratedFolder, generated } from "./folderFiles.ts";
import { type FolderFigures, measured } from "./folderMeter.ts";
import type { FolderOrder } from "./folderPass.ts";

const PASSES = ["registration", "query", "evaluation"] as const;
const MODES = ["one", "all", "ray", "killed"] as const;
const MODE_NAMES = { one: "one thread", all: "all cores", ray: "two Ray workers", killed: "Ray, one killed" };
const PROGRAM = join(import.meta.dirname, "../../bin/althing.mjs");

type Pass = FolderOrder["pass"];
type Mode = (typeof MODES)[number];
type Options = Record<"size-gb" | "files", readonly number[]> &
	Record<"folder" | "passes" | "modes" | "keep" | "record", string>;

interface Measurement {
	readonly pass: Pass;
	readonly mode: Mode;
	readonly whole: FolderFigures;
	readonly sample: FolderFigures | undefined;
}

export const folders: Bench<Options> = {
	name: "folders",
	summary: "passes over a folder of Parquet files, on one core, on all, and on Ray",
	options: {
		"size-gb": { description: "size of the generated folder, GB (10^9 bytes)", default: [0.05] },
		files: { description: "files in the folder, at least 4", default: [20] },
		folder: { description: "where the files are written", default: tmpdir() },
		passes: { description: "the passes to run", default: PASSES.join() },
		modes: { description: `of ${MODES.join()}; Ray needs root and ALTHING_RAY_PACKAGES`, default: "one,all" },
		keep: { description: "yes to leave the files for the next run", default: "no", choices: ["yes", "no"] },
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: ["@duckdb/node-api"],
	notes: [
		"Each pass runs in a new process. CPU time includes all of Ray's processes. Overhead compares it with all cores.",
		"Start is the CPU time to load the code, connect and start the map processes. Only the overhead includes it.",
		"Peak memory is given for a tenth of the files, then for all.",
	],
	async run(options) {
		const [[sizeGb = 0], [files = 0]] = [options["size-gb"], options.files];
		const [passes, modes] = [chosen(options.passes, PASSES), chosen(options.modes, MODES)];
		if (sizeGb === 0 || files < 4)
			throw new AlthingError("bench.bad_option", "Give a size, and at least 4 files.");
		if (modes.some(usesRay) && !canRunRay())
			throw new AlthingError(
				"bench.bad_option",
				"Ray needs root and ALTHING_RAY_PACKAGES: see CONTRIBUTING.md.",
			);
		const run = describeRun();
		const setting = `${sizeGb} GB in ${files} files`;
		const path = join(options.folder, `althing-folders-${sizeGb}-${files}`);
		const done: Measurement[] = [];
		const rowsOf = (of: Pass) =>
			done.filter(({ pass }) => pass === of).map((one) => rowOf(one, done, sizeGb));
		try {
			for await (const one of measurements(await generated(path, sizeGb, files), passes, modes)) {
				done.push(one);
				console.error(JSON.stringify(rowOf(one, done, sizeGb)));
				if (options.record === "yes") await record(one.pass, { run, setting, rows: rowsOf(one.pass) });
			}
		} finally {
			if (options.keep === "no") await rm(path, { recursive: true, force: true });
		}
		return [{ title: setting, rows: passes.flatMap(rowsOf) }];
	},
};

function usesRay(mode: Mode): boolean {
	return mode === "ray" || mode === "killed";
}

function chosen<Name extends string>(list: string, names: readonly Name[]): Name[] {
	const found = names.filter((name) => list.split(",").includes(name));
	if (found.length === list.split(",").length) return found;
	throw new AlthingError("bench.bad_option", `"${list}" is no selection from ${names.join()}.`);
}

function orderOf(folder: GeneratedFolder, pass: Pass, mode: Mode, ray?: LocalRay): FolderOrder {
	const cores = mode === "one" ? 1 : availableParallelism();
	return { ...folder, registered: join(folder.path, "_registered.json"), pass, cores, ray: ray?.config };
}

async function* measurements(
	data: Awaited<ReturnType<typeof generated>>,
	passes: readonly Pass[],
	modes: readonly Mode[],
): AsyncIterable<Measurement> {
	for (const order of Object.values(data).map((folder) => orderOf(folder, "registration", "all")))
		if (!passes.includes("registration") && !existsSync(order.registered)) await measured(order);
	let ray: LocalRay | undefined;
	const workers: number[] = [];
	try {
		// Ray's modes come last, so that it does not idle beside the others.
		for (const mode of modes)
			for (const pass of passes) {
				if (usesRay(mode) && ray === undefined) {
					ray = new LocalRay();
					await ray.start(PROGRAM);
				}
				while (ray !== undefined && workers.length < 2) workers.push(await ray.addWorker());
				const victim = mode === "killed" ? workers.pop() : undefined;
				const over = (folder: GeneratedFolder) => measured(orderOf(folder, pass, mode, ray), ray, victim);
				const sample = victim === undefined ? await over(data.sample) : undefined;
				yield { pass, mode, sample, whole: await over(data.whole) };
			}
	} finally {
		await ray?.end();
	}
}

function rowOf(
	{ pass, mode, whole, sample }: Measurement,
	all: readonly Measurement[],
	sizeGb: number,
): Cells {
	const alike = all.filter((other) => other.pass === pass);
	const local = usesRay(mode) ? alike.find((other) => other.mode === "all")?.whole : undefined;
	// Local threads start during the pass, and map processes before it.
	const withStart = (figures: FolderFigures) => figures.cpuSeconds + figures.startCpuSeconds;
	const peaks = (key: "nodePeakMiB" | "workerPeakMiB") =>
		whole[key] === 0 ? "-" : `${amount(sample?.[key])} / ${amount(whole[key])}`;
	return {
		Pass: pass,
		"Read by": MODE_NAMES[mode],
		Result: whole.result === alike[0]!.whole.result ? whole.result.slice(0, 8) : "DIFFERS",
		Time: amount(whole.seconds, "s"),
		"CPU per GB": amount(whole.cpuSeconds / sizeGb, "s"),
		Overhead: amount(local && Math.round(100 * (withStart(whole) / withStart(local) - 1)), "%"),
		Start: amount(whole.startCpuSeconds, "s"),
		"Node, MiB": peaks("nodePeakMiB"),
		"Map process, MiB": peaks("workerPeakMiB"),
		"CPU per TB, extrapolated": amount((1000 * whole.cpuSeconds) / sizeGb / 3600, "h"),
	};
}

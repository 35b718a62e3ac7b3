/** How long an analyst waits for one exact fit, early and late in a project, beside R on the pooled file. */
import { execFile } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import buildPackage from "#scripts/builtPackage.ts";
import { type Bench, median } from "../../bench.ts";
import { inSandbox, requireSandbox } from "../../peers/sandbox.ts";
import { amount, type Cells, describeRun, record } from "../../results/results.ts";
import type { ExploringSetting, TimedFit } from "./analyst.ts";
import { drawModels, HEADER, SITES, simulateSites, TERMS } from "./cohort.ts";

type Options = {
	rows: readonly number[];
	studies: readonly number[];
	delays: readonly number[];
	record: string;
};
type PooledFit = Pick<TimedFit, "seconds" | "firstEstimate">;

const FOLDER = join(import.meta.dirname, "../../../reports/exploring");
const TIMEOUT_MS = 1_800_000;
/** The early and the late figure are medians of this many fits of a kind. */
const WINDOW = 5;
const TOLERANCE = 1e-6;

export const exploring: Bench<Options> = {
	name: "exploring",
	summary: "the wait for each of 100 exact fits under a standing approval, beside R on the pooled file",
	options: {
		rows: { description: "records of all sites together", default: [20_000] },
		studies: { description: "fits, logistic and Cox in turn", default: [100] },
		delays: { description: "round trips in ms, at 100 Mbit/s; 0 is loopback", default: [0, 80] },
		record: { description: "update the benchmarks page", default: "no", choices: ["no", "yes"] },
	},
	libraries: ["libp2p"],
	notes: [
		"Requires Linux, and R with the package survival. Three daemons at default settings share this machine's cores.",
		"A fit is timed from its check to its result, through the RPC. R reads the file and fits, in a running process.",
	],
	async run(options) {
		const [rows, studies] = [options.rows[0]!, options.studies[0]!];
		await requireSandbox();
		await buildPackage();
		await mkdir(FOLDER, { recursive: true });
		const run = describeRun();

		const pooled = await fitInR(rows, studies);
		const table: Cells[] = [];
		for (const delayMs of options.delays) {
			const fits = await fitOnDaemons({ rows, studies, isDistant: delayMs > 0 }, delayMs);
			if (!fits.every((fit, at) => Math.abs(fit.firstEstimate - pooled[at]!.firstEstimate) < TOLERANCE))
				throw new AlthingError("bench.wrong_result", "A coefficient differs from R's.");
			table.push(...summarize(fits, pooled, delayMs));
		}

		const setting = `${studies} studies of ${rows.toLocaleString("en")} records and ${TERMS} terms, on ${SITES} nodes`;
		if (options.record === "yes") await record("exploring", { run, setting, rows: table });
		return [{ title: setting, rows: table }];
	},
};

async function fitInR(rows: number, studies: number): Promise<PooledFit[]> {
	const file = join(FOLDER, "pooled.csv");
	await writeFile(file, [HEADER, ...simulateSites(rows).flat(), ""].join("\n"));

	const formulas = drawModels(studies).map(({ formula }) => formula);
	const { stdout } = await promisify(execFile)("Rscript", [
		join(import.meta.dirname, "pooled.R"),
		file,
		...formulas,
	]);
	const lines = stdout
		.trim()
		.split("\n")
		.map((line) => line.split(" "));
	return lines.map(([seconds, estimate]) => ({ seconds: Number(seconds), firstEstimate: Number(estimate) }));
}

function fitOnDaemons(setting: ExploringSetting, roundTripMs: number): Promise<TimedFit[]> {
	const links = setting.isDistant ? { sites: SITES, roundTripMs, megabitsPerSecond: 100 } : undefined;
	return inSandbox(
		{ command: [process.execPath, join(import.meta.dirname, "analyst.ts")], setting, links },
		{ logFile: join(FOLDER, `${roundTripMs}ms.log`), timeoutMs: TIMEOUT_MS },
		async ({ next }) => {
			const fits: TimedFit[] = [];
			while (fits.length < setting.studies) fits.push((await next("result")) as unknown as TimedFit);
			return fits;
		},
	);
}

function summarize(fits: readonly TimedFit[], pooled: readonly PooledFit[], delayMs: number): Cells[] {
	const medianSeconds = (some: readonly PooledFit[]) => median(some.map(({ seconds }) => seconds));
	return ["Logistic", "Cox"].map((model, turn) => {
		const isOwn = (_: unknown, at: number) => at % 2 === turn;
		const [cold, ...warm] = fits.filter(isOwn);
		const secondsInR = medianSeconds(pooled.filter(isOwn));
		return {
			Fit: `${model}, ${delayMs > 0 ? `${delayMs} ms` : "loopback"}`,
			Rounds: amount(median(warm.map(({ rounds }) => rounds))),
			First: amount(cold?.seconds, "s"),
			"Next five": amount(medianSeconds(warm.slice(0, WINDOW)), "s"),
			"Last five": amount(medianSeconds(warm.slice(-WINDOW)), "s"),
			Median: amount(medianSeconds(warm), "s"),
			"Slowest after the first": amount(Math.max(...warm.map(({ seconds }) => seconds)), "s"),
			"CPU of all nodes": amount(median(warm.map(({ cpuSeconds }) => cpuSeconds)), "s"),
			R: amount(secondsInR, "s"),
			"Median / R": amount(medianSeconds(warm) / secondsInR),
		};
	});
}

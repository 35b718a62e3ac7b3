/** What a node's finished jobs cost it: start-up, idle memory and everyday commands, beside a new node's. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import buildPackage, { builtProgram } from "../../scripts/builtPackage.ts";
import type { Organization } from "../../testnet/organizations.ts";
import type { Bench } from "../bench.ts";
import { amount, describeRun, record } from "../results/results.ts";
import { copyDirectories, historyOf } from "./histories.ts";
import { MIX } from "./jobMix.ts";
import { type Measurement, measure, settle } from "./measurements.ts";

type Options = {
	readonly jobs: readonly number[];
	readonly directory: string;
	readonly repeats: readonly number[];
	readonly idle: readonly number[];
	readonly record: string;
};

export const history: Bench<Options> = {
	name: "history",
	summary: "start-up, idle memory and everyday commands after thousands of finished jobs",
	options: {
		jobs: { description: "finished jobs, ascending; ratios are to the first", default: [0, 200, 2000] },
		directory: {
			description: "where to keep the generated nodes, and reuse them; a short path",
			default: "",
		},
		repeats: { description: "repetitions of each timing", default: [5] },
		idle: { description: "seconds to wait before reading idle memory", default: [30] },
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: ["libp2p", "level"],
	notes: [
		`Requires Linux. Two daemons of a federation really run the jobs: ${MIX}. Generating 2,000 takes about ten minutes of CPU.`,
		"Each history is then left alone until its ended jobs are closed and its audits are done, as on a node that has been running. The sizes take turns, and times are medians.",
		"Start-up ends when the admin socket exists, and excludes passphrase stretching. Admission lasts from `job.submit` until the node has accepted its own query. `job ls` writes to a pipe, so it lists every job. The first page is the overview's RPC calls, without a browser.",
	],
	async run({ jobs, directory, repeats: [repeats = 0], idle: [idleSeconds = 0], record: records }) {
		if (repeats < 1 || jobs.some((size, at) => !Number.isInteger(size) || size <= (jobs[at - 1] ?? -1)))
			throw new AlthingError(
				"bench.bad_option",
				"--jobs must be ascending integers, and --repeats at least 1.",
			);
		await buildPackage();
		// Without a handler, SIGTERM would skip the exit hook that kills the daemons.
		process.once("SIGTERM", () => process.exit(1));

		const run = describeRun();
		const scratch = await mkdtemp(join(tmpdir(), "althing-history-"));
		const root = directory === "" ? join(scratch, "kept") : resolve(directory);
		const measurements = await measureSizes(jobs, { root, scratch, repeats, idleSeconds }).finally(() =>
			rm(scratch, { recursive: true, force: true }),
		);

		const rows = measurements.map(({ name, unit, values }) => ({
			Measurement: name,
			...Object.fromEntries(
				jobs.map((size, at) => [`${size.toLocaleString("en")} jobs`, amount(values[at], unit)]),
			),
			"Last / first": (values.at(-1)! / values[0]!).toFixed(2),
		}));
		if (records === "yes") await record("history", { run, setting: `a federation of two; ${MIX}`, rows });
		return [{ title: "finished jobs", rows }];
	},
};

async function measureSizes(
	sizes: readonly number[],
	{ root, scratch, ...setting }: { root: string; scratch: string; repeats: number; idleSeconds: number },
): Promise<Measurement[]> {
	const program = builtProgram("althing.mjs");
	const kept: Organization[][] = [];
	for (const size of sizes) kept.push(await historyOf(root, size, program));
	await settle(kept, program);

	// Measuring adds jobs, which must not enter the kept histories.
	const copies = await Promise.all(
		kept.map((partners, at) => copyDirectories(partners, join(scratch, `${at}`))),
	);
	return measure(copies, { program, ...setting });
}

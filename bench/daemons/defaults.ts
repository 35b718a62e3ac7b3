/** Start-up, idle memory, and sustained training on built daemons at default settings, optionally next to another build. */
import { execFileSync } from "node:child_process";
import { existsSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../../crypto/error.ts";
import buildPackage, { builtProgram } from "../../scripts/builtPackage.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { type Bench, median } from "../bench.ts";
import { cpuSecondsOf, memoryOf } from "../processes.ts";
import { amount, describeRun, record } from "../results/results.ts";
import { withDaemons } from "./builtDaemons.ts";
import {
	addExampleData,
	type DefaultFleet,
	federate,
	peakMBOf,
	pidsOf,
	trainExample,
} from "./defaultFleet.ts";

type Options = {
	readonly package: string;
	readonly nodes: readonly number[];
	readonly rounds: readonly number[];
	readonly idle: readonly number[];
	readonly starts: readonly number[];
	readonly record: string;
};

/** The example jobs in configs/jobs, which are named after their datasets. */
const SMALL = { dataset: "digits-8x8", label: "650 parameters" };
const LARGE = { dataset: "mnist10k", label: "100,000 parameters" };

/** The daemons of one build. */
interface Fleet extends DefaultFleet {
	readonly program: string;
}

interface Measurement {
	readonly name: string;
	readonly unit: string;
	/** One value per build. */
	readonly values: readonly number[];
}

export const defaults: Bench<Options> = {
	name: "defaults",
	summary: "start-up, idle memory, and sustained round time and memory at default settings",
	options: {
		package: { description: "another built checkout or installed package to compare with", default: "" },
		nodes: { description: "daemons per build, 3 to 20", default: [5] },
		rounds: { description: "rounds per job, at least 2; the second half is timed", default: [40] },
		idle: { description: "seconds to wait before reading idle memory", default: [35] },
		starts: { description: "repetitions of each start-up", default: [5] },
		record: { description: "yes to update the benchmarks page", default: "no", choices: ["yes", "no"] },
	},
	libraries: ["libp2p", "onnxruntime-node"],
	notes: [
		"Requires Linux. All daemons share this machine's cores. With --package, the builds take turns, and one idles while the other is timed.",
		"Memory is the resident set of one daemon, averaged over the daemons. The large job runs after the small one.",
		"Start-up times are medians with a warm compile cache. A daemon is restarted after both jobs, and its time excludes passphrase stretching.",
	],
	async run(options) {
		const [nodes, rounds, idle, starts] = [options.nodes, options.rounds, options.idle, options.starts].map(
			([value]) => value!,
		) as [number, number, number, number];
		if (rounds < 2 || starts < 1)
			throw new AlthingError("bench.bad_option", "--rounds must be at least 2, and --starts at least 1.");
		const others = options.package === "" ? [] : [programIn(options.package)];
		await buildPackage();
		const run = describeRun();
		// Without a handler, SIGTERM would skip the exit hook that kills the daemons.
		process.once("SIGTERM", () => process.exit(1));
		const measurements = await withFleets([builtProgram("althing.mjs"), ...others], nodes, async (fleets) => {
			for (const fleet of fleets) await federate(fleet);
			const idleMemory = await measureIdle(fleets, idle);
			const small = await measureJob(fleets, SMALL, rounds);
			// Reversed, so that neither build always goes first.
			const large = (await measureJob(fleets.toReversed(), LARGE, rounds)).map((one) => ({
				...one,
				values: one.values.toReversed(),
			}));
			return [...(await measureStarts(fleets, starts)), idleMemory, ...small, ...large];
		});
		if (options.record === "yes")
			await record("defaults", {
				run,
				setting: `${nodes} nodes, ${rounds} rounds per job`,
				rows: measurements.map(({ name, unit, values }) => ({
					Measurement: name,
					Result: amount(values[0], unit),
				})),
			});
		const rows = measurements.map(({ name, unit, values: [own, other] }) => ({
			measurement: name,
			"this build": amount(own, unit),
			...(other === undefined ? {} : { other: amount(other, unit), "this / other": own! / other }),
		}));
		return [{ title: "default settings", rows }];
	},
};

/** @throws AlthingError `bench.bad_option` if the folder has no build */
function programIn(folder: string): string {
	// A checkout's own bin/ runs the sources, so use the package that its tests run.
	const root = resolve(folder, existsSync(join(folder, "node")) ? "reports/package" : ".");
	if (existsSync(join(root, "dist/althing.js"))) return join(root, "bin/althing.mjs");
	throw new AlthingError(
		"bench.bad_option",
		`${root} has no build. In a checkout, \`npm run testnet -- --help\` creates one.`,
	);
}

function withFleets<Result>(
	[program, ...rest]: readonly string[],
	nodes: number,
	use: (fleets: readonly Fleet[]) => Promise<Result>,
): Promise<Result> {
	if (program === undefined) return use([]);
	const withRest = (daemons: readonly Daemon[], signal: AbortSignal) =>
		withFleets(rest, nodes, (fleets) => use([{ program, daemons, signal }, ...fleets]));
	return withDaemons("defaults", SMALL.dataset, nodes, withRest, program);
}

async function measureIdle(fleets: readonly Fleet[], seconds: number): Promise<Measurement> {
	await sleep(seconds * 1000);
	const values = fleets.map(({ daemons }) => memoryOf(pidsOf(daemons)).rssMB / daemons.length);
	return { name: "Idle memory per node", unit: "MB", values };
}

async function measureJob(
	fleets: readonly Fleet[],
	job: typeof SMALL,
	rounds: number,
): Promise<Measurement[]> {
	const results: Training[] = [];
	for (const fleet of fleets) results.push(await train(fleet, job.dataset, rounds));
	return [
		{ name: `Round time, ${job.label}`, unit: "s", values: results.map(({ seconds }) => seconds) },
		{ name: `CPU per node and round, ${job.label}`, unit: "s", values: results.map(({ cpu }) => cpu) },
		{ name: `Peak memory per node, ${job.label}`, unit: "MB", values: results.map(({ peakMB }) => peakMB) },
	];
}

interface Training {
	/** Mean duration of a round in the second half of the job. */
	readonly seconds: number;
	/** CPU seconds per node and round, over the same rounds. */
	readonly cpu: number;
	readonly peakMB: number;
}

/** @throws AlthingError `bench.failed` as {@link trainExample} */
async function train(fleet: Fleet, dataset: string, rounds: number): Promise<Training> {
	await addExampleData(fleet, dataset);
	const pids = pidsOf(fleet.daemons);
	// Resets the kernel's peak resident set size (proc_pid_clear_refs(5)).
	for (const pid of pids) writeFileSync(`/proc/${pid}/clear_refs`, "5");

	const half = Math.floor(rounds / 2);
	const marks: { readonly seconds: number; readonly cpu: number }[] = [];
	await trainExample(fleet, dataset, rounds, (round) => {
		if (round === half || round === rounds)
			marks.push({ seconds: performance.now() / 1000, cpu: cpuSecondsOf(pids) });
	});
	const [from, to] = marks;
	if (from === undefined || to === undefined)
		throw new AlthingError(
			"bench.failed",
			`Round ${half} of job ${dataset} was not observed. Raise --rounds.`,
		);
	return {
		seconds: (to.seconds - from.seconds) / (rounds - half),
		cpu: (to.cpu - from.cpu) / (rounds - half) / pids.length,
		peakMB: pids.reduce((sum, pid) => sum + peakMBOf(pid), 0) / pids.length,
	};
}

async function measureStarts(fleets: readonly Fleet[], starts: number): Promise<Measurement[]> {
	await Promise.all(fleets.flatMap(({ daemons }) => daemons.map((daemon) => daemon.stop())));
	const inTurns = async (name: string, time: (fleet: Fleet) => number | Promise<number>) => {
		const seconds = fleets.map((): number[] => []);
		for (let start = 0; start < starts; start++)
			for (const [index, fleet] of fleets.entries()) seconds[index]!.push(await time(fleet));
		return { name, unit: "s", values: seconds.map(median) };
	};
	return [
		await inTurns("CLI start-up (`althing --version`)", timeCommand),
		await inTurns("Daemon start-up", timeDaemon),
	];
}

function timeCommand({ program }: Fleet): number {
	const startedMs = performance.now();
	execFileSync(process.execPath, [program, "--version"]);
	return (performance.now() - startedMs) / 1000;
}

/** Returns the seconds until the daemon creates its admin socket, which is more precise than polling it. */
async function timeDaemon({ daemons, signal }: Fleet): Promise<number> {
	const daemon = daemons[0]!;
	const startedMs = Date.now();
	await daemon.start(signal);
	const { mtimeMs } = statSync(join(daemon.organization.dataDirectory, "rpc.sock"));
	await daemon.stop();
	return (mtimeMs - startedMs) / 1000;
}

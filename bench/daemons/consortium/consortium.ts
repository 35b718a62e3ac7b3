/** Real daemons at default settings found a federation, train a model and run a study. */
import { appendFileSync } from "node:fs";
import { copyFile, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import { AlthingError } from "#crypto/error.ts";
import type { Daemon } from "#testnet/daemon.ts";
import { EventFeed } from "#testnet/eventFeed.ts";
import { approveFlaggedStudies } from "#testnet/flaggedStudies.ts";
import { createReporter } from "#testnet/reporter.ts";
import type { Bench, Table } from "../../bench.ts";
import { withDaemonsOf } from "../builtDaemons.ts";
import { type DefaultFleet, peakMBOf, pidsOf } from "../defaultFleet.ts";
import { NO_RECORDS } from "../federated.ts";
import { addRecords, admitMembers, ROWS, startMembers } from "./members.ts";
import { type Mark, markOf, runJob, type WatchedJob } from "./watchedJob.ts";

type Options = {
	readonly nodes: readonly number[];
	readonly rounds: readonly number[];
	readonly out: string;
};
type Row = Table["rows"][number];

/** The first rounds exchange keys and load code, and the last one exports the result. */
const WARM_UP_ROUNDS = 2;
const MIN_ROUNDS = WARM_UP_ROUNDS + 2;
const ANALYSES = ["table_one", "glm"];

export const consortium: Bench<Options> = {
	name: "consortium",
	summary:
		"time, CPU, failed attempts and penalties as up to 32 daemons found a federation, train and run a study",
	options: {
		nodes: { description: "sizes of the consortium", default: [8, 16, 32] },
		rounds: { description: `rounds of training, at least ${MIN_ROUNDS}`, default: [20] },
		out: { description: "folder for the daemons' logs and events", default: "reports/consortium" },
	},
	libraries: ["libp2p"],
	notes: [
		`Requires Linux, and 450 MiB for each daemon. The jobs are configs/jobs/digits-8x8.yaml and the Table 1 and regression of study.yaml, without a timeout of their own. Each member has ${ROWS} records for each.`,
		"All daemons share this machine's cores, so a step takes at least the CPU of all daemons divided by the cores. With a machine each, it would take about one daemon's CPU and the links' delays.",
		`CPU is that of the mean daemon, with all its threads. Steady rounds are those after round ${WARM_UP_ROUNDS}, except the last.`,
		"A setback is a failed attempt, a round without some member, or a replaced coordinator. A penalty is a fault that one member logs against another. All members are honest, so the benchmark fails on either.",
	],
	async run({ nodes, rounds: [rounds = 0], out }) {
		if (rounds < MIN_ROUNDS)
			throw new AlthingError("bench.bad_option", `--rounds must be at least ${MIN_ROUNDS}.`);
		// Without a handler, SIGTERM would skip the exit hook that kills the daemons.
		process.once("SIGTERM", () => process.exit(1));

		const tables: Table[] = [];
		for (const size of nodes) {
			const folder = join(out, String(size));
			await mkdir(folder, { recursive: true });
			const rows = await withDaemonsOf("consortium", new Array(size).fill(NO_RECORDS), (daemons, signal) =>
				measure({ daemons, signal }, rounds, folder).finally(() => keepLogs(daemons, folder)),
			);
			tables.push({ title: `${size} daemons, without a setback or a penalty`, rows });
		}
		return tables;
	},
};

async function measure(fleet: DefaultFleet, rounds: number, folder: string): Promise<Row[]> {
	const { daemons } = fleet;
	const rows: Row[] = [];
	const note = (step: string, from: Mark, to: Mark, count = 1) => {
		const seconds = (to.seconds - from.seconds) / count;
		const cpuSeconds = (to.cpuSeconds - from.cpuSeconds) / count;
		const peakMiB = (Math.max(...pidsOf(daemons).map(peakMBOf)) * 1e6) / 2 ** 20;
		rows.push({ step, seconds, cpuSecondsPerNode: cpuSeconds, peakMiB });
		process.stderr.write(
			`${daemons.length} daemons, ${step}: ${seconds.toFixed(2)} s, ${cpuSeconds.toFixed(3)} s of CPU each\n`,
		);
	};
	const noteJob = (name: string, { submitted, rounds: marks }: WatchedJob) => {
		const steady = marks.slice(WARM_UP_ROUNDS - 1, -1);
		note(`${name}: submission to first round`, submitted, marks[0]!);
		note(`${name}: a steady round`, steady[0]!, steady.at(-1)!, steady.length - 1);
		note(`${name}: in all, with ${marks.length} rounds`, submitted, markOf(fleet));
	};

	await startMembers(fleet);
	const feed = await followEvents(fleet, join(folder, "events.jsonl"));
	const started = markOf(fleet);
	await admitMembers(fleet);
	const founded = markOf(fleet);
	note("founding", started, founded);
	await addRecords(fleet);
	note("adding two datasets", founded, markOf(fleet));

	const training = await runJob(fleet, feed, await trainingJob(daemons.length, rounds));
	noteJob("training", training);
	const job = training.views[0]!.id;
	requireSame(
		"models",
		await Promise.all(daemons.map(async (one) => (await one.client.call("model.show", { job })).hash)),
	);

	const study = await runJob(fleet, feed, await studyJob());
	noteJob("study", study);
	requireSame(
		"answers",
		study.views.map(({ answer }) => answer),
	);

	const troubles = [...training.setbacks, ...study.setbacks, ...(await penaltiesOf(daemons))];
	if (troubles.length === 0) return rows;
	throw new AlthingError(
		"bench.failed",
		`${daemons.length} honest daemons had setbacks or penalties. Their logs are in ${folder}.\n${troubles.join("\n")}`,
	);
}

/** Writes every member's events to a file, and stands in for the officers who approve flagged studies. */
async function followEvents({ daemons, signal }: DefaultFleet, file: string): Promise<EventFeed> {
	await writeFile(file, "");
	const feed = new EventFeed(daemons, signal);
	feed.listen(({ name }, event) => appendFileSync(file, `${JSON.stringify({ member: name, ...event })}\n`));
	approveFlaggedStudies(feed, createReporter(true, { write: () => true }));
	return feed;
}

async function exampleJob(name: string) {
	const file = new URL(`../../../configs/jobs/${name}.yaml`, import.meta.url);
	const { aggregation: _, ...spec } = parse(await readFile(file, "utf8"));
	return spec;
}

async function trainingJob(members: number, rounds: number) {
	const spec = await exampleJob("digits-8x8");
	const expectedBatch = Math.round(members * ROWS * 0.8 * spec.privacy.samplingRate);
	return { ...spec, training: { ...spec.training, rounds, expectedBatch } };
}

async function studyJob() {
	const spec = await exampleJob("study");
	return { ...spec, analyses: spec.analyses.filter(({ kind }: { kind: string }) => ANALYSES.includes(kind)) };
}

function requireSame(what: string, results: readonly unknown[]): void {
	if (results.some((one) => one === undefined || !isDeepStrictEqual(one, results[0])))
		throw new AlthingError("bench.wrong_result", `The members' ${what} differ.`);
}

/** Counts the faults in the daemons' logs by code. */
async function penaltiesOf(daemons: readonly Daemon[]): Promise<string[]> {
	const logs = await Promise.all(daemons.map(({ logFile }) => readFile(logFile, "utf8")));
	const faults = logs
		.flatMap((log) => log.split("\n").filter((line) => line.startsWith('{"level":"warn"')))
		.map((line) => JSON.parse(line) as { peer?: string; code?: string })
		// A dial that fails blames nobody.
		.filter(({ peer, code }) => peer !== undefined && code !== undefined && code !== "network.unreachable");
	return [...Map.groupBy(faults, ({ code }) => code)].map(([code, { length }]) => `${length} x ${code}`);
}

async function keepLogs(daemons: readonly Daemon[], folder: string): Promise<void> {
	const started = daemons.filter(({ pid }) => pid !== undefined);
	await Promise.all(
		started.map(({ logFile, organization }) => copyFile(logFile, join(folder, `${organization.slug}.log`))),
	);
}

/** Measures the first partner of several histories. They run side by side and take turns, so that all meet the same noise. */
import { execFile } from "node:child_process";
import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { linkedUp } from "../../testnet/founding.ts";
import type { Organization } from "../../testnet/organizations.ts";
import { median } from "../bench.ts";
import { memoryOf } from "../processes.ts";
import { assignPorts, type Partners, untilCompleted, withPartners } from "./histories.ts";
import { query } from "./jobMix.ts";

/** A little longer than a node waits before it summarizes a journal that has stopped growing. */
const SETTLED_MS = 24_000;
/** Calls that take milliseconds are repeated this many times more. */
const SHORT_REPEATS = 10;

export interface Measurement {
	readonly name: string;
	readonly unit: string;
	/** One value per history. */
	readonly values: readonly number[];
}

interface Fleet {
	readonly daemons: Partners;
	readonly signal: AbortSignal;
}

type Histories = readonly (readonly Organization[])[];

async function withFleets<Result>(
	[first, ...rest]: Histories,
	program: string,
	use: (fleets: readonly Fleet[]) => Promise<Result>,
): Promise<Result> {
	if (first === undefined) return use([]);
	await assignPorts(first);
	return withPartners(first, program, (daemons, signal) =>
		withFleets(rest, program, (fleets) => use([{ daemons, signal }, ...fleets])),
	);
}

/** Lets each node finish what it does once after new jobs or an upgrade. */
export function settle(histories: Histories, program: string): Promise<unknown> {
	async function settleNode(daemon: Daemon, signal: AbortSignal): Promise<void> {
		await daemon.start(signal);
		const startedMs = Date.now();
		await daemon.client.call("budget.audit", {});
		await daemon.client.call("compliance.status", {});

		const archive = join(daemon.organization.dataDirectory, "store/journal.archive");
		while (Date.now() - Math.max(startedMs, statSync(archive).mtimeMs) < SETTLED_MS)
			await sleep(1000, undefined, { signal });
	}
	return withFleets(histories, program, (fleets) =>
		Promise.all(fleets.flatMap(({ daemons, signal }) => daemons.map((daemon) => settleNode(daemon, signal)))),
	);
}

export function measure(
	histories: Histories,
	{ program, repeats, idleSeconds }: { program: string; repeats: number; idleSeconds: number },
): Promise<Measurement[]> {
	return withFleets(histories, program, async (fleets) => {
		async function inTurns(name: string, times: number, timeMs: (fleet: Fleet) => Promise<number>) {
			const samples = fleets.map((): number[] => []);
			for (let turn = 0; turn < times; turn++)
				for (const [at, fleet] of fleets.entries()) samples[at]!.push(await timeMs(fleet));
			return { name, unit: "ms", values: samples.map(median) };
		}

		const start = await inTurns("Start-up", repeats, timeStart);
		await Promise.all(fleets.flatMap(({ daemons, signal }) => daemons.map((daemon) => daemon.start(signal))));
		await Promise.all([
			sleep(idleSeconds * 1000),
			...fleets.map(({ daemons, signal }) => linkedUp(daemons, signal)),
		]);
		const resident = fleets.map(({ daemons }) => memoryOf([daemons[0].pid!]).rssMB);

		return [
			start,
			{ name: "Idle memory", unit: "MB", values: resident },
			await inTurns("`althing job ls`", repeats, (fleet) => timeListing(fleet, program)),
			await inTurns("The dashboard's first page", repeats * SHORT_REPEATS, timeFirstPage),
			await inTurns("Admission of the first job after a start", 1, timeAdmission),
			await inTurns("Admission of a later job", repeats, timeAdmission),
		];
	});
}

const PAGE_PAUSE_MS = 150;

async function elapsedMs(work: () => Promise<unknown>): Promise<number> {
	const startedMs = performance.now();
	await work();
	return performance.now() - startedMs;
}

/** The socket's time is more precise than polling it. */
async function timeStart({ daemons: [daemon], signal }: Fleet): Promise<number> {
	const startedMs = Date.now();
	await daemon.start(signal);
	const { mtimeMs } = statSync(join(daemon.organization.dataDirectory, "rpc.sock"));
	await daemon.stop();
	return mtimeMs - startedMs;
}

function timeListing({ daemons: [{ organization }] }: Fleet, program: string): Promise<number> {
	const command = [program, "--data-dir", organization.dataDirectory, "job", "ls"];
	return elapsedMs(() => promisify(execFile)(process.execPath, command));
}

/** The calls of web/pages/overview. */
async function timeFirstPage({ daemons: [{ client }], signal }: Fleet): Promise<number> {
	// Pages in quick succession would meet the RPC's rate limit.
	await sleep(PAGE_PAUSE_MS, undefined, { signal });
	return elapsedMs(() =>
		Promise.all([
			client.call("node.status", {}),
			client.call("federation.show", {}),
			client.call("job.list", { endedLimit: 5 }),
			client.call("inbox.list", {}),
			client.call("request.list", {}),
			client.call("alert.list", {}),
			client.call("budget.tree", {}),
		]),
	);
}

/** @throws AlthingError `bench.failed` unless the job is accepted and completes */
async function timeAdmission({ daemons, signal }: Fleet): Promise<number> {
	const { client } = daemons[0];
	const startedMs = performance.now();
	let job = await client.call("job.submit", { spec: query(0) });
	while (job.decision === "pending") {
		await sleep(5, undefined, { signal });
		job = await client.call("job.status", { job: job.id });
	}
	const admittedMs = performance.now();
	if (job.decision !== "accepted")
		throw new AlthingError("bench.failed", `A query was refused: ${job.reason}`);

	for (const daemon of daemons) await untilCompleted(daemon, job.id, signal);
	return admittedMs - startedMs;
}

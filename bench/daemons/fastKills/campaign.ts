/** Runs private training jobs one after another, and kills nodes while they are in fast sessions. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Daemon } from "#testnet/daemon.ts";
import { until } from "#testnet/deadline.ts";
import { linkedUp } from "#testnet/founding.ts";
import { endOf } from "../crashes.ts";
import { type FleetSetting, fleetJob } from "../fleetOfJobs.ts";
import { resumeHalted } from "../resumeHalted.ts";

const JOB_TIMEOUT_MS = 30 * 60_000;

export interface EndedJob {
	readonly isCompleted: boolean;
	/** The number of different models that the nodes hold. */
	readonly models: number;
	readonly isPipelined: boolean;
}

export async function runCampaign(
	daemons: readonly Daemon[],
	setting: FleetSetting,
	kills: number,
	random: () => number,
	signal: AbortSignal,
): Promise<EndedJob[]> {
	const pick = () => daemons[Math.floor(random() * daemons.length)] as Daemon;
	const ended: EndedJob[] = [];
	for (let killed = 0; killed < kills;) {
		const { id: job } = await pick().client.call("job.submit", { spec: fleetJob(setting, ended.length) });
		while (killed < kills) {
			const victim = pick();
			const roundMs = await untilFast(victim, job, signal);
			if (roundMs === undefined) break;
			await sleep(roundMs * random(), undefined, { signal });
			await victim.kill();
			console.error(`kill ${++killed} of ${kills}: ${victim.name}`);
			await victim.start(signal);
			await resumeHalted(victim.client);
			await linkedUp(daemons, signal);
		}
		const details = await Promise.all(daemons.map((daemon) => untilEnded(daemon, job, signal)));
		const models = await Promise.all(daemons.map(({ client }) => client.call("model.show", { job })));
		ended.push({
			isCompleted: details.every(({ state }) => state === "completed"),
			models: new Set(models.map(({ hash }) => hash)).size,
			isPipelined: details.every(({ spec }) => (spec.aggregation as { pipelined?: true }).pipelined),
		});
	}
	return ended;
}

function untilEnded({ client, name }: Daemon, job: string, signal: AbortSignal) {
	return until(() => endOf(client, job), {
		what: `job ${job} to end at ${name}`,
		timeoutMs: JOB_TIMEOUT_MS,
		signal,
	});
}

/**
 * Waits until a node begins a fast session right after it completed one.
 * @returns the duration of the completed one, or undefined if the job ends first
 */
async function untilFast(daemon: Daemon, job: string, stopping: AbortSignal): Promise<number | undefined> {
	const done = new AbortController();
	const signal = AbortSignal.any([stopping, done.signal]);
	try {
		return await Promise.race([
			fastRoundMs(daemon, job, signal),
			untilEnded(daemon, job, signal).then(() => undefined),
		]);
	} finally {
		done.abort();
	}
}

/** A fast session goes from the previous round's last stage straight to `input`, without exchanging keys. */
async function fastRoundMs(
	{ client }: Daemon,
	job: string,
	signal: AbortSignal,
): Promise<number | undefined> {
	let previous: unknown;
	let begunMs: number | undefined;
	for await (const { type, data } of client.events({ job, signal })) {
		if (type !== "job.stage") continue;
		const { stage } = data;
		if (stage === "input" && previous === "release") {
			if (begunMs !== undefined) return performance.now() - begunMs;
			begunMs = performance.now();
		} else if (!["vote", "reveal", "release"].includes(String(stage))) begunMs = undefined;
		previous = stage;
	}
	return undefined;
}

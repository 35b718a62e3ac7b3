/** Progress: a job ends if enough members can reach each other, and every connected member takes part. */
import type { Check, Violation } from "../scenarios/history.ts";
import { findLeftOut } from "./attendance.ts";
import { describeStatus, type OpenJob, type Survey, surveyJobs } from "./observe/survey.ts";
import { findWitness, nameJob, type Witness } from "./observe/witness.ts";
import { findReasonToEnd, mayLackBudget } from "./outlook.ts";

/** The time for one round, besides its computation. A lost sum is given up after ten minutes (RND-6). */
const ROUND_MS = 20 * 60_000;
/** A round can be computed again after a change of leader or a restart. */
const COMPUTATIONS_PER_ROUND = 4;
const LONGEST_POLL_MS = 60_000;
/** A job fails at a node that has died this often while running it. */
const DEATHS_TO_HALT = 3;
/** A fault of this length can lose a decided sum, which ends a private job with a fixed set (RND-9). */
const LOST_SUM_MS = 10 * 60_000;

export const progress: Check = {
	name: "progress",
	attach(run) {
		const witness = findWitness(run);
		return async () => {
			const { survey, stalled } = await awaitJobs(witness);
			return [
				...stalled.map((job) => ({
					code: "progress.stalled",
					message: `${describeStatus(job)}, although ${findReasonToEnd(witness, job)}.`,
				})),
				...findBaselessEnds(witness, survey),
				...findOvercommitments(witness, survey),
				...(await findLeftOut(witness, survey)),
			];
		};
	},
};

/** Waits while a job that must end keeps advancing. Returns those that have stopped, and marks them as stuck. */
export async function awaitJobs(witness: Witness): Promise<{ survey: Survey; stalled: OpenJob[] }> {
	const { run, world, traffic, stuck } = witness;
	const { simulation } = run;
	const patienceMs =
		ROUND_MS + COMPUTATIONS_PER_ROUND * Math.max(...world.sites.map((site) => site.contributionMs));
	const stalled: OpenJob[] = [];
	const dueSinceMs = new Map<string, number>();
	for (let pauseMs = 3000; ; pauseMs = Math.min(3 * pauseMs, LONGEST_POLL_MS)) {
		const survey = await surveyJobs(witness);
		const due = survey.open.filter((job) => findReasonToEnd(witness, job) !== undefined);
		if (due.length === 0) return { survey, stalled };

		for (const job of due) {
			const sinceMs = Math.max(
				dueSinceMs.get(job.id) ?? simulation.nowMs,
				traffic.jobs.get(job.id)!.advancedAtMs,
			);
			dueSinceMs.set(job.id, sinceMs);
			if (simulation.nowMs - sinceMs < patienceMs || stuck.has(job.id)) continue;
			stuck.add(job.id);
			stalled.push(job);
		}
		await simulation.sleep(pauseMs);
	}
}

/**
 * A node that accepts a job reserves its cost. It may run out only if its limit changes afterward, or if a fault makes it
 * pay for a round twice.
 */
function findOvercommitments({ run, world, traffic }: Witness, { open }: Survey): Violation[] {
	const rounds = [...traffic.jobs.values()]
		.flatMap((job) => [...job.rounds.values()])
		.map(({ vectors }) => [...vectors.values()]);
	return open.flatMap((job) => {
		const { site, id, now } = job;
		if (now.cause.code !== "no_contribution" || !now.cause.members.includes(site.peer)) return [];
		const beganAtMs = traffic.jobs.get(id)?.beganAtMs ?? 0;
		const hasNewLimit = world
			.listActions(site, "limit")
			.some(({ endedAtMs = Infinity }) => endedAtMs > beganAtMs);
		const mayHavePaidTwice =
			site.exits.length > 0 ||
			world.listFaults(site, "fullDisk", "ioError", "flipBit").length > 0 ||
			rounds.some((vectors) => vectors.filter((vector) => vector.site === site).length > 1) ||
			// A fault can keep a vector that was paid for from leaving its node.
			(run.history.faults.length > 0 && rounds.flat().some(({ iteration }) => iteration > 0));
		if (hasNewLimit || mayHavePaidTwice) return [];
		const message = `${describeStatus(job)} It accepted the job under its present limit, and has repeated no round.`;
		return { code: "progress.overcommitted", message };
	});
}

/** An end without a result is no progress, unless the scenario has caused it. */
export function findBaselessEnds(witness: Witness, { views }: Survey): Violation[] {
	const { world, run } = witness;
	const hasCause =
		world.listActions(undefined, "leave", "remove", "restore").length > 0 ||
		world.sites.some(
			(site) =>
				mayLackBudget(witness, site) ||
				site.exits.length >= DEATHS_TO_HALT ||
				world.listFaults(site, "flipBit", "ioError", "loseDisk").length > 0,
		);
	const isLong = run.history.faults.some(
		({ atMs, endedAtMs = run.simulation.nowMs }) => endedAtMs - atMs > LOST_SUM_MS,
	);
	// Members that free space cannot ask an absent one whether it still needs their result.
	const mayBeStranded =
		world.sites.some((site) => world.mayHaveFreed(site)) &&
		run.history.faults.some(({ step }) => step.kind !== "fullDisk");
	if (hasCause) return [];

	return [...views].flatMap(([id, ofJob]) => {
		const record = run.history.jobs.find((job) => job.id === id);
		if (record === undefined || record.decisions.some(({ kind }) => kind === "abort")) return [];
		if (isLong && record.step.kind !== "train" && record.step.kind !== "query") return [];
		// A job of `althing train` is aborted by its command.
		if (record.step.kind === "trainFile") return [];

		// A site without a view of the job may have completed it.
		const mayHaveResult = world.sites.some((site) => (ofJob.get(site)?.state ?? "completed") === "completed");
		if (mayBeStranded && mayHaveResult) return [];

		const ended = [...ofJob].find(([, { state }]) => state === "failed" || state === "aborted");
		if (ended === undefined) return [];
		const [site, { state, reason }] = ended;
		const message = `At ${site.name}, ${nameJob(id)} is ${state}, for which the scenario gives no cause: "${reason}"`;
		return { code: "progress.baseless_end", message };
	});
}

/** Explanation: every status of a job that cannot end names a true cause, and its remedy works. */
import type { Check, Violation } from "../scenarios/history.ts";
import { judgeCause } from "./causes.ts";
import { judgeHealth } from "./health.ts";
import { describeStatus, type OpenJob, surveyJobs } from "./observe/survey.ts";
import { awaitNone, findWitness, nameJob, type Witness } from "./observe/witness.ts";
import { ask } from "./observe/world.ts";
import { awaitJobs } from "./progress.ts";
import { Operator } from "./remedies.ts";

/** The time that nodes get to notice a fault and tell each other. */
const NOTICE_MS = 5 * 60_000;
/** A link that has broken often stays relayed, and is named as broken, for up to 15 minutes. */
const LINK_HOLD_MS = 20 * 60_000;
/** A status must be true at two looks this far apart. It also covers the longest pause between two dials. */
const SECOND_LOOK_MS = 65_000;

export const explanation: Check = {
	name: "explanation",
	attach(run) {
		const witness = findWitness(run);
		return async () => {
			const violations: Violation[] = [];
			const operator = new Operator(witness);
			let open = await judgeStatuses(witness, violations);
			const surveyHealth = async () =>
				judgeHealth(witness, open.length > 0 ? (await surveyJobs(witness)).open : []);
			const unhealthy = await awaitNone(witness, surveyHealth, NOTICE_MS);
			const isHeld = unhealthy.some(({ code }) => code === "explanation.false_pair");
			violations.push(...(isHeld ? await awaitNone(witness, surveyHealth, LINK_HOLD_MS) : unhealthy));

			for (let isPatient = false; open.length > 0;) {
				let hasActed = false;
				for (const job of open) hasActed = (await operator.follow(job)) || hasActed;
				if (!hasActed && isPatient) break;
				isPatient = !hasActed;
				if (isPatient) await run.simulation.sleep(NOTICE_MS + findSlowestMs(witness));

				const { stalled } = await awaitJobs(witness);
				violations.push(...stalled.map(reportFailedRemedy));
				open = await judgeStatuses(witness, violations);
			}
			for (const job of open) witness.stuck.add(job.id);
			return [
				...violations,
				...operator.violations,
				...open.map(reportFailedRemedy),
				...(await findRemovedJobs(witness)),
			];
		};
	},
};

function findSlowestMs({ world }: Witness): number {
	return Math.max(...world.sites.map(({ contributionMs }) => contributionMs));
}

function reportFailedRemedy(job: OpenJob): Violation {
	return { code: "explanation.remedy_fails", message: `After its remedies, ${describeStatus(job)}` };
}

/** Waits until every open job's status is true, and returns those jobs. Jobs that still advance get their time. */
async function judgeStatuses(witness: Witness, violations: Violation[]): Promise<readonly OpenJob[]> {
	const { run, traffic, stuck } = witness;
	const { simulation } = run;
	const beganAtMs = simulation.nowMs;
	let trueSinceMs = Infinity;
	for (let pauseMs = 5000; ; pauseMs = Math.min(3 * pauseMs, SECOND_LOOK_MS)) {
		const { open } = await surveyJobs(witness);
		const wrong = open.filter((job) => judgeCause(witness, job).length > 0);
		trueSinceMs = wrong.length > 0 ? Infinity : Math.min(trueSinceMs, simulation.nowMs);
		if (open.length === 0 || simulation.nowMs - trueSinceMs > SECOND_LOOK_MS / 2) return open;

		for (const job of wrong) {
			const quietMs = simulation.nowMs - Math.max(beganAtMs, traffic.jobs.get(job.id)?.advancedAtMs ?? 0);
			if (quietMs < NOTICE_MS + 2 * findSlowestMs(witness) || stuck.has(job.id)) continue;
			stuck.add(job.id);
			violations.push(...judgeCause(witness, job));
		}
		await simulation.sleep(wrong.length > 0 ? pauseMs : SECOND_LOOK_MS);
	}
}

/** Freeing space must spare a job that is under way, and one that has failed but can be resumed. */
async function findRemovedJobs({ world, run }: Witness): Promise<Violation[]> {
	const violations: Violation[] = [];
	const mayLackMember = world.listActions(undefined, "leave", "remove", "restore", "abort").length > 0;
	for (const site of world.sites) {
		if (world.listActions(site, "freeDisk").length + world.listFaults(site, "fullDisk").length === 0)
			continue;
		const { entries = [] } = (await ask(site, "audit.entries", { types: ["job.data_removed"] })) ?? {};
		for (const { job = "" } of entries) {
			const { state, reason } = (await ask(site, "job.status", { job })) ?? {};
			const isAborted = run.history.jobs.some(
				({ id, decisions }) => id === job && decisions.some(({ kind }) => kind === "abort"),
			);
			const isFinal = ["completed", "aborted", "rejected", "expired", "missed", undefined].includes(state);
			if (isFinal || (state === "failed" && (mayLackMember || isAborted))) continue;
			const message = `${site.name} has removed the data of ${nameJob(job)}, which is ${state}: "${reason}"`;
			violations.push({ code: "explanation.freed_resumable_job", message });
		}
	}
	return violations;
}
